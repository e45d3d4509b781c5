"""Reads OTLP requests from stdin, one a line, with the protocol's own schema. Unknown fields fail."""

import base64
import json
import sys

from google.protobuf import json_format
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest


def with_base64_ids(fields):
    """OTLP writes ids in hex, where the JSON of protobuf has base64."""
    for key in ('traceId', 'spanId', 'parentSpanId'):
        if key in fields:
            fields[key] = base64.b64encode(bytes.fromhex(fields[key])).decode()
    return fields


for line in sys.stdin:
    fields = json.loads(line, object_hook=with_base64_ids)
    request = json_format.ParseDict(fields, ExportTraceServiceRequest())
    for span in request.resource_spans[0].scope_spans[0].spans:
        assert (len(span.trace_id), len(span.span_id)) == (16, 8), span
        assert span.kind != 0 and 0 < span.start_time_unix_nano <= span.end_time_unix_nano, span

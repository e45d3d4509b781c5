"""The part of OTLP's JSON encoding of traces that a node may use. Unknown fields and wrong types fail."""

import re

TEXT, NANOSECONDS, SPAN_ID = '(?s).*', '[1-9][0-9]{0,18}', '[0-9a-f]{16}'
ATTRIBUTES = [{'key': TEXT, 'value': {'stringValue': TEXT, 'intValue': '[0-9]+'}}]
SPAN = {'traceId': '[0-9a-f]{32}', 'spanId': SPAN_ID, 'parentSpanId': SPAN_ID, 'name': TEXT,
        'kind': range(1, 6), 'startTimeUnixNano': NANOSECONDS, 'endTimeUnixNano': NANOSECONDS,
        'traceState': TEXT, 'attributes': ATTRIBUTES, 'status': {'code': range(3), 'message': TEXT}}
REQUEST = {'resourceSpans': [{'resource': {'attributes': ATTRIBUTES},
                              'scopeSpans': [{'scope': {'name': TEXT, 'version': TEXT}, 'spans': [SPAN]}]}]}
OPTIONAL = {'parentSpanId', 'status', 'traceState', 'stringValue', 'intValue'}


def check(value, schema=REQUEST):
    assert type(value) is (int if isinstance(schema, range) else type(schema)), (value, schema)
    if isinstance(schema, dict):
        assert schema.keys() - OPTIONAL <= value.keys() <= schema.keys(), value
        for key, field in value.items():
            check(field, schema[key])
    elif isinstance(schema, list):
        for element in value:
            check(element, schema[0])
    else:
        assert value in schema if isinstance(schema, range) else re.fullmatch(schema, value), (value, schema)
    if schema is SPAN:
        assert int(value['startTimeUnixNano']) <= int(value['endTimeUnixNano']), value

"""A mock of an OpenTelemetry collector."""

import http.server
import json
import threading

from nodes import NodesTest

TRACE, CALLER = '0af7651916cd43dd8448eb211c80319c', 'b7ad6b7169203331'
TRACED = {'traceparent': f'00-{TRACE}-{CALLER}-01', 'tracestate': 'shop=a:1, ,other@vendor=x y'}


class Collector(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers['Content-Length']))
        if (self.path, self.headers['Content-Type']) == (self.server.path, 'application/json'):
            self.server.headers = self.headers
            self.server.requests.append(body)
        status, headers, answer = self.server.answers.pop(0) if self.server.answers else (200, {}, {})
        if status is None:
            return
        self.send_response(status)
        answer = json.dumps(answer).encode()
        for header in {**headers, 'Content-Length': len(answer)}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, *_):
        pass


class CollectorTest(NodesTest):
    def start_collector(self, *answers, path='/v1/traces', tls=None):
        """Each answer is (status, headers, body); the status None disconnects. Later requests succeed."""
        self.collector = server = self.enterContext(http.server.HTTPServer(('127.0.0.1', 0), Collector))
        server.requests, server.answers, server.path = [], list(answers), path
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.shutdown)
        return f'{"https" if tls else "http"}://127.0.0.1:{server.server_port}'

    def spans(self):
        resources = (json.loads(body)['resourceSpans'][0] for body in self.collector.requests)
        return [span for one in resources for span in one['scopeSpans'][0]['spans']]

    def tree(self, parent=CALLER):
        return {span['name']: self.tree(span['spanId']) for span in self.spans()
                if span.get('parentSpanId') == parent and span['traceId'] == TRACE}

"""TLS, the audit log of tokens, and refusals during a stop."""

import contextlib
import signal
import socket
import ssl
import subprocess
import urllib.error

from nodes import NodesTest, eventually, plugin


class SecurityTest(NodesTest):
    def test_a_token_over_tls_is_audited_and_never_logged(self):
        key, certificate, tokens = (self.folder / name for name in ('key.pem', 'cert.pem', 'tokens'))
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256',
                        '-nodes', '-subj', '/CN=test', '-addext', 'subjectAltName=IP:127.0.0.1',
                        '-keyout', key, '-out', certificate], check=True, capture_output=True)
        tokens.write_text('[shop]\ntoken = 0123456789abcdef\nrights = call\n')
        tokens.chmod(0o600)
        self.start('a', plugin('counter'), f'--gateway_tokens={tokens}', f'--gateway_key={key}',
                   f'--gateway_certificate={certificate}')
        self.hubctl('start', 'c', '--type', 'counter')
        trust = ssl.create_default_context(cafile=certificate)
        for total in (1, 2, 3):
            answer = self.post('a', 'call/c/add', {'by': 1}, {'Authorization': 'Bearer 0123456789abcdef'},
                               context=trust)
            self.assertEqual(answer, {'total': total})
        with self.assertRaisesRegex(urllib.error.HTTPError, '401'):
            self.post('a', 'call/c/get', context=trust)
        self.processes['a'].terminate()
        self.assertEqual(self.processes['a'].wait(20), 0)
        for line in ('shop (127.0.0.1): call: /v1/call/c/add', 'shop (127.0.0.1): call: 2 more',
                     'refused a request of 127.0.0.1 with status 401'):
            eventually(lambda: line in self.log('a'))
        self.assertNotIn('0123456789abcdef', self.log('a'))

    def test_a_stopping_node_carries_out_no_request_that_it_refuses(self):
        tokens = self.folder / 'tokens'
        tokens.write_text('[shop]\ntoken = 0123456789abcdef\n')
        tokens.chmod(0o600)
        for header, flags in 3 * [('Authorization: Bearer unknown', [f'--gateway_tokens={tokens}']),
                                  ('Origin: https://other.example', [])]:
            self.start('a', plugin('counter'), *flags)
            self.hubctl('ensure', 'c', '--type', 'counter', '--durable')
            self.stop_during(f'POST /v1/call/c/add HTTP/1.1\r\nHost: 127.0.0.1\r\n{header}\r\n'
                             'Content-Length: 8\r\n\r\n{"by":1}')
        self.start('a', plugin('counter'))
        self.assertEqual(self.hubctl('call', 'c', 'get'), {'total': 0})

    def stop_during(self, request):
        node, address = self.processes['a'], ('127.0.0.1', int(self.urls['a'].rpartition(':')[2]))
        with contextlib.ExitStack() as stack:
            *pool, last = (stack.enter_context(socket.create_connection(address, 20)) for _ in range(800))
            last.sendall(request.encode())  # its response shows that all have been accepted
            self.assertRegex(last.recv(12), rb'HTTP/1.1 40[13]')
            node.send_signal(signal.SIGSTOP)  # so that the requests and the signal arrive together
            for connection in pool:
                connection.sendall(request.encode())
            node.terminate()
            node.send_signal(signal.SIGCONT)
            self.assertEqual(node.wait(20), 0)

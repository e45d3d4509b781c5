"""TLS, the audit log of tokens, the texts of exceptions, and refusals during a stop."""

import contextlib
import re
import signal
import socket
import ssl
import subprocess
import urllib.error

from certificates import write_certificate
from nodes import BUILD, eventually, plugin
from orders import OrdersTest


class SecurityTest(OrdersTest):
    def test_a_token_over_tls_is_audited_and_never_logged(self):
        tokens = self.folder / 'tokens'
        tokens.write_text('[shop]\ntoken = 0123456789abcdef\nrights = call\n')
        tokens.chmod(0o600)
        self.start('a', plugin('counter'), f'--gateway_tokens={tokens}', *write_certificate(self.folder))
        self.hubctl('start', 'c', '--type', 'counter')
        trust = ssl.create_default_context(cafile=self.folder / 'certificate.pem')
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

    def test_only_an_operator_sees_the_text_of_an_exception(self):
        self.start_orders(self.tokens(x='rights = call', o='rights = call, operate'))
        self.hubctl('start', 'c', '--type', 'counter')
        self.assertIn('told to crash', self.http('POST', 'call/c/crash', token='o').value['detail'])
        self.assertIn('bye', self.http('POST', 'call/c/add', {'bye': 1}, token='x').value['detail'])

        def crash():
            problem = self.http('POST', 'call/c/crash', token='x').value
            self.assertNotIn('told to crash', str(problem))
            reference = problem['detail'].split()[-1]
            eventually(lambda: re.search(f'reference {reference}: .*told to crash', self.log('a')))
            return problem

        self.assertEqual(crash()['code'], 'worker_crashed')
        eventually(lambda: crash()['code'] == 'stopped')  # the child has failed, and names its last crash
        self.assertEqual(crash(), crash())

    def test_a_check_and_a_start_refuse_a_token_without_rights(self):
        node = [BUILD / 'hubd', '--listen=tcp://127.0.0.1:0', '--gateway=127.0.0.1:0', self.tokens(x='')]
        for command in node, [*node, '--check']:
            done = subprocess.run(command, capture_output=True, text=True, timeout=20)
            self.assertEqual(done.returncode, 2)
            self.assertRegex(done.stderr, 'tokens:1: .*`rights = call`')

    def test_a_stopping_node_carries_out_no_request_that_it_refuses(self):
        tokens = self.folder / 'tokens'
        tokens.write_text('[shop]\ntoken = 0123456789abcdef\nrights = call\n')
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

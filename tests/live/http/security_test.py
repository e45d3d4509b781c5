"""TLS, and the audit log of tokens."""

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

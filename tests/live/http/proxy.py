"""The nginx configuration of the manual, with TLS in front of three nodes."""

import contextlib
import http.client
import os
import re
import shutil
import ssl
import subprocess
import unittest

from certificates import write_certificate
from nodes import SOURCE, eventually
from orders import OrdersTest

NGINX = shutil.which('nginx', path=f"{os.environ['PATH']}:/usr/sbin")
MANUAL = (SOURCE / 'docs/operations/reverse-proxy.md').read_text()
SITE, SIGN_IN = re.findall(r'```nginx\n(.*?)```', MANUAL, re.S)


@unittest.skipUnless(NGINX, 'there is no nginx; tools/dev test gets it')
class BehindNginx(OrdersTest):
    def setUp(self):
        super().setUp()
        self.ports = {name: self.reserve_port() for name in ('a', 'b', 'c', 'nginx')}

    def start_site(self, site, *flags):
        self.flags = flags
        for name in 'abc':
            self.start(name, *flags, port=self.ports[name])
        self.start_nginx(site)

    def restart(self, name):
        self.processes[name].terminate()
        self.assertEqual(self.processes[name].wait(40), 0)
        self.start(name, *self.flags, port=self.ports[name])

    def start_nginx(self, site):
        write_certificate(self.folder)
        self.trust = ssl.create_default_context(cafile=self.folder / 'certificate.pem')
        ports = iter(self.ports.values())
        site, count = re.subn(r'(?m)^ +(server|listen) \S+',
                              lambda line: f'{line[1]} 127.0.0.1:{next(ports)}', site)
        self.assertEqual(count, len(self.ports))
        site = re.sub('/etc/nginx|/var/log/nginx|/var/www', str(self.folder), site)
        paths = ''.join(f'{kind}_temp_path {kind};\n'
                        for kind in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
        (self.folder / 'nginx.conf').write_text(
            'daemon off; master_process off; pid nginx.pid; events {}\n'
            f'http {{ access_log off; {paths}{site} }}')
        nginx = self.enterContext(
            subprocess.Popen([NGINX, '-p', self.folder, '-c', 'nginx.conf', '-e', self.folder / 'nginx.log']))
        self.addCleanup(nginx.kill)
        eventually((self.folder / 'nginx.pid').exists)

    def connect(self):
        return contextlib.closing(
            http.client.HTTPSConnection('127.0.0.1', self.ports['nginx'], timeout=70, context=self.trust))

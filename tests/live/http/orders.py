"""Nodes with the plugin `orders`, on either store."""

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import tempfile
import unittest
import uuid
from pathlib import Path
from unittest import mock

from nodes import BUILD, SOURCE, NodesTest, eventually, plugin


class OrdersTest(NodesTest):
    def setUp(self):
        super().setUp()
        self.store = self.new_store()

    def new_store(self):
        return f'sqlite:{self.folder}/{uuid.uuid4().hex}'

    def read_dump(self, name):
        """Of tests/compat, with the hub id of this test."""
        dump = (SOURCE / f'tests/compat/{name}.sql').read_text()
        return re.sub(r"^(INSERT INTO \S*about .*)'(default|probe)'", rf"\1'{self.folder.name}'", dump,
                      flags=re.MULTILINE)

    def run_script(self, script):
        with contextlib.closing(sqlite3.connect(self.store.removeprefix('sqlite:'))) as database:
            database.executescript(script)

    def fill_with_format(self, number):
        self.run_script(self.read_dump(f'format-{number}'))

    def start_orders(self, *flags, name='a', view=''):
        with mock.patch.dict(os.environ, ORDERS_VIEW=view):
            self.start(name, plugin('orders'), plugin('counter'), *flags)

    def stop_all(self):
        while self.processes:
            _, process = self.processes.popitem()
            process.terminate()
            process.wait(20)
        self.addresses.clear()

    def tokens(self, **lines):
        """Returns the option. Each token's secret is made of its name."""
        file = self.folder / 'tokens'
        file.write_text(''.join(f'[{name}]\ntoken = {name * 16}\n{more}\n' for name, more in lines.items()))
        file.chmod(0o600)
        return f'--gateway_tokens={file}'

    def http(self, method, path, body=None, key=None, token=None, node='a', **headers):
        """The response, with its JSON as `value`."""
        if key is not None:
            headers['Idempotency-Key'] = key
        if token:
            headers['Authorization'] = f'Bearer {token * 16}'
        address = self.urls[node].removeprefix('http://')
        with contextlib.closing(http.client.HTTPConnection(address, timeout=20)) as connection:
            connection.request(method, f'/v1/{path}', body and json.dumps(body), headers)
            response = connection.getresponse()
            response.value = json.loads(response.read() or 'null')
            return response

    def put(self, id, token=None, **fields):
        self.assertIsNone(self.http('POST', f'call/{id}/put', fields, token=token).value)

    def add(self, cents, key=None, verb='call', id='order/1', **options):
        return self.http('POST', f'{verb}/{id}/add', {'cents': cents}, key, **options)

    def views(self, query='', **options):
        response = self.http('GET', f'views/order?{query}', **options)
        self.assertEqual(response.status, 200, response.value)
        return {row['id']: row.get('view') for row in response.value['rows']}

    def command(self, *words):
        return [BUILD / 'hubctl', '--connect', list(self.addresses.values())[-1], *words]

    def assert_fails(self, exit_code, error, *words):
        done = subprocess.run(self.command(*words), capture_output=True, text=True, timeout=60)
        self.assertRegex(done.stderr, error)
        self.assertEqual(done.returncode, exit_code, done.stderr)
        return done.stdout

    def rebuild(self, *flags):
        return self.hubctl('views', 'rebuild', 'order', *flags)['rebuilt']

    def file_of(self, lines):
        file = self.folder / 'export'
        file.write_text(''.join(json.dumps(line) + '\n' for line in lines))
        return file


class OnPostgresql:
    """Runs the tests of an OrdersTest on a private server, which listens only on a Unix socket."""

    @classmethod
    def setUpClass(cls):
        initdb = shutil.which('initdb') or max(Path('/usr/lib/postgresql').glob('*/bin/initdb'), default=None)
        if not initdb:
            raise unittest.SkipTest('PostgreSQL is not installed')
        cls.programs = Path(initdb).resolve().parent
        cls.server = cls.enterClassContext(tempfile.TemporaryDirectory())
        options = {'cwd': '/', 'stdout': subprocess.DEVNULL, 'stderr': subprocess.DEVNULL}
        if os.geteuid() == 0:  # the server refuses to run as root
            shutil.chown(cls.server, 'nobody')
            options['user'] = 'nobody'
        subprocess.run([initdb, '-D', cls.server, '-U', 'hub', '--auth=trust', '--no-sync', '-E', 'UTF8',
                        '--locale=C.UTF-8'], check=True, **options)
        server = subprocess.Popen([cls.programs / 'postgres', '-D', cls.server, '-k', cls.server, '-h', ''],
                                  **options)
        cls.enterClassContext(server)
        cls.addClassCleanup(server.send_signal, signal.SIGQUIT)
        eventually(lambda: subprocess.call([cls.programs / 'pg_isready', '-qh', cls.server]) == 0)

    def sql(self, database, script):
        subprocess.run([self.programs / 'psql', '-X', '-v', 'ON_ERROR_STOP=1', database], input=script,
                       text=True, check=True, stdout=subprocess.DEVNULL)

    def new_store(self):
        name = f'hub_{uuid.uuid4().hex}'
        self.sql(f'postgresql://hub@/postgres?host={self.server}', f'CREATE DATABASE {name}')
        return f'postgresql://hub@/{name}?host={self.server}'

    def run_script(self, script):
        self.sql(self.store, script)

    def fill_with_format(self, number):
        self.run_script(self.read_dump(f'postgresql-{number}'))

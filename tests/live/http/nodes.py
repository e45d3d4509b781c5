"""Real nodes with gateways, for the tests of this folder. PH_BUILD names the build folder."""

import json
import os
import re
import socket
import subprocess
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3]
BUILD = Path(os.environ['PH_BUILD'])


def eventually(condition, limit=20):
    """Returns the first value of `condition()` that is true."""
    end = time.monotonic() + limit
    while not (value := condition()):
        assert time.monotonic() < end, f'not within {limit} s'
        time.sleep(0.02)
    return value


class NodesTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.processes, self.addresses, self.urls = {}, {}, {}
        self.store = f'sqlite:{self.folder}/db'

    def start(self, name, *flags, port=0):
        seeds = [f'--seed={address}' for other, address in self.addresses.items() if other != name]
        store = ['--store', self.store] if self.store else []
        with open(self.folder / f'{name}.log', 'w') as log:
            process = subprocess.Popen(
                [BUILD / 'hubd', '--name', name, '--listen', 'tcp://127.0.0.1:0',
                 '--hub.id', self.folder.name,
                 '--gateway', f'127.0.0.1:{port}', *store, *seeds, *flags],
                stdout=subprocess.PIPE, stderr=log, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        self.processes[name], self.addresses[name] = process, process.stdout.readline().strip()
        self.assertTrue(self.addresses[name], self.log(name))
        self.urls[name] = eventually(lambda: re.search(r'gateway: (http\S+)\n', self.log(name)))[1]
        self.run_tool('hubctl', 'wait', '--stable')

    def reserve_port(self):
        """No other test gets the port, also while its server restarts."""
        holder = self.enterContext(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(('127.0.0.1', 0))
        return holder.getsockname()[1]

    def log(self, name):
        return (self.folder / f'{name}.log').read_text()

    def doctor(self, *flags):
        return self.run_tool('zmq-monitor', *flags, 'doctor', check=False)

    def run_tool(self, program, *words, check=True):
        done = subprocess.run([BUILD / program, '--connect', list(self.addresses.values())[-1], *words],
                              capture_output=True, text=True, timeout=30)
        self.assertTrue(done.returncode == 0 or not check, done.stderr)
        return done.stdout

    def hubctl(self, *words):
        return json.loads(self.run_tool('hubctl', '--json', *words))

    def monitor(self, *words):
        return json.loads(self.run_tool('zmq-monitor', '--json', *words))

    def post(self, node, path, body=None, headers=None, **options):
        request = urllib.request.Request(f'{self.urls[node]}/v1/{path}', json.dumps(body or {}).encode(),
                                         headers or {})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(**options))
        with opener.open(request, timeout=20) as response:
            return json.loads(response.read() or 'null')


def plugin(name):
    return f'--plugin={BUILD}/lib{name}.so'


def python_host(file):
    return (f"--host_command=env PYTHONPATH='{SOURCE}/tools/python' /usr/bin/python3 -B -m processhub.host "
            f"'{SOURCE}/{file}'")

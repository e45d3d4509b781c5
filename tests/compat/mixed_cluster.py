"""Nodes of any version on loopback, for compat.py."""

import json
import signal
import socket
import subprocess
import time
from pathlib import Path

NAMES = ('a', 'b', 'c')


def check(what, good):
    if not good:
        raise SystemExit(f'wrong: {what}')


def free_port():
    with socket.socket() as probe:
        probe.bind(('127.0.0.1', 0))
        return probe.getsockname()[1]


class Cluster:
    def __init__(self, folder, *options, has_names=True):
        self.folder, self.options, self.has_names = Path(folder), options, has_names
        self.endpoints = {name: f'tcp://127.0.0.1:{free_port()}' for name in NAMES}
        self.nodes = {}

    def start(self, name, programs, *more):
        self.launch(name, programs, *more)
        self.wait_until_all(programs, name)

    def launch(self, name, programs, *more):
        naming = ('--name', name) if self.has_names else ()
        words = [programs / 'hubd', *naming, '--listen', self.endpoints[name],
                 '--plugin', programs / 'libcounter.so', '--plugin', programs / 'libledger.so',
                 *self.options, *more]
        for seed in self.endpoints.values():
            words += ['--seed', seed]
        with open(self.folder / f'{name}.log', 'a', encoding='utf-8') as log:
            self.nodes[name] = subprocess.Popen(words, stdout=log, stderr=log)

    def wait_until_all(self, programs, name):
        """Every running node sees every other."""
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            if all(self.sees_all(programs, node) for node in self.nodes):
                at_rest = ask(programs, self.endpoints[name], ['wait', '--stable'])
                check('nothing is on its way', at_rest is not None)
                return
            time.sleep(0.1)
        raise SystemExit(f'wrong: the nodes do not come together; their logs are in {self.folder}')

    def sees_all(self, programs, name):
        nodes = ask(programs, self.endpoints[name], ['nodes'])
        return len([node for node in nodes or [] if node['state'] == 'up']) == len(self.nodes)

    def stop(self, name):
        node = self.nodes.pop(name)
        node.send_signal(signal.SIGTERM)
        check(f'{name} ends in order', node.wait(60) == 0)

    def roll(self, programs):
        for name in list(self.nodes):
            self.stop(name)
            self.start(name, programs)

    def end(self):
        for node in self.nodes.values():
            node.kill()
            node.wait()


def run(programs, endpoint, *words):
    words = [programs / 'hubctl', '--connect', endpoint, *words]
    return subprocess.run(words, capture_output=True, text=True, check=False)


def ask(programs, endpoint, words):
    told = run(programs, endpoint, '--json', *words)
    return json.loads(told.stdout) if told.returncode == 0 else None


def sources_of(programs):
    return programs.parents[1]

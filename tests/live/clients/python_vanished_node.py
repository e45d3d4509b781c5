"""python_vanished_node.py BUILD: the machine of the only node vanishes without closing its connections,
and the node returns under its name at another address. Runs in a network namespace of its own."""
import contextlib
import os
import socket
import subprocess
import sys
import time
from unittest import mock

import processhub

ENDPOINT = 'tcp://hub.test:7001'


def ip(*arguments):
    subprocess.run(['ip', *arguments], check=True)


@contextlib.contextmanager
def machine(build, address):
    ip('address', 'add', f'{address}/32', 'dev', 'lo')
    command = [f'{build}/hubd', '--insecure', 'true', '--listen', f'tcp://{address}:7001',
               '--advertise', ENDPOINT]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as node:
        try:
            node.stdout.readline()
            with mock.patch('socket.getaddrinfo', return_value=[(socket.AF_INET, 0, 0, '', (address, 0))]):
                yield
            ip('address', 'delete', f'{address}/32', 'dev', 'lo')
        finally:
            node.kill()


def outcome_of_call(client):
    try:
        return client.call('nobody', 'get', timeout=1)
    except processhub.Error as error:
        return error.code


def main(build):
    ip('link', 'set', 'lo', 'up')
    with machine(build, '10.9.0.2'):
        client = processhub.Client(ENDPOINT)
        assert outcome_of_call(client) == 'no_such_child'
    with client, machine(build, '10.9.0.3'):
        assert outcome_of_call(client) == 'timeout', 'the old connection was closed'
        deadline = time.monotonic() + 60
        while (outcome := outcome_of_call(client)) != 'no_such_child':
            assert time.monotonic() < deadline, outcome


if __name__ == '__main__':
    OWN_NETWORK = ['unshare', '--net', '--map-root-user']
    if sys.argv[-1] == 'inside':
        main(sys.argv[1])
    elif subprocess.run([*OWN_NETWORK, 'true']).returncode == 0:
        os.execvp('unshare', [*OWN_NETWORK, sys.executable, '-B', *sys.argv, 'inside'])
    else:
        print('skipped: this machine allows no network namespaces')
        sys.exit(77)

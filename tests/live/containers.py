#!/usr/bin/env python3
"""containers.py BUILD_DIR FILE: runs the containers that a file of docs/operations/containers describes, as
far as a machine without an image can. Each has a network namespace with its own address and host name, one
name stands for all of them, and command, environment, probes and time to stop are those of the file. Exit
code 77: not allowed here."""
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import yaml

BUILD, FILE = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve()
LAB = f'phlive-{os.getpid()}-pods'  # tests/live/support/net_lab.cpp removes what is left of a dead process
NET = '10.79.0.'


def run(*words, **more):
    return subprocess.run(words, text=True, capture_output=True, check=False, **more)


def ip(*words):
    done = run('ip', *words)
    if done.returncode != 0:
        raise OSError(f'ip {" ".join(words)}: {done.stderr}')


def eventually(what, condition, limit=60):
    end = time.monotonic() + limit
    while not condition():
        assert time.monotonic() < end, f'not in time: {what}'
        time.sleep(0.05)


class Container:
    """What the file says of one of them."""

    def __init__(self, image, number):
        self.number, self.address, self.space = number, f'{NET}{number}', f'{LAB}-{number}'
        if FILE.name == 'compose.yaml':
            self.name = f'c0ffee{number}'
            self.command, self.grace = image['command'], int(image['stop_grace_period'][:-1])
            self.environment = {**image['environment'], 'HOSTNAME': self.name}
            self.ready = image['healthcheck']['test'][-1]
            self.live = self.ready.replace('/ready', '/live')
        else:
            pod = image['spec']['template']['spec']
            box = pod['containers'][0]
            self.name = f'{image["metadata"]["name"]}-{number}'
            self.command, self.grace = box['command'], pod['terminationGracePeriodSeconds']
            fields = {'metadata.name': self.name, 'status.podIP': self.address}
            self.environment = {}
            for one in box['env']:
                value = one.get('value') or fields[one['valueFrom']['fieldRef']['fieldPath']]
                for known, text in self.environment.items():
                    value = value.replace(f'$({known})', text)
                self.environment[one['name']] = value
            # As for every service with an address of its own whose name begins so.
            self.environment |= {'PROCESSHUB_WEB_SERVICE_HOST': '10.0.0.9',
                                 'PROCESSHUB_WEB_PORT_80_TCP_PROTO': 'tcp'}
            ports = {port['name']: port['containerPort'] for port in box['ports']}
            self.live, self.ready = (
                f'http://127.0.0.1:{ports[box[probe]["httpGet"]["port"]]}{box[probe]["httpGet"]["path"]}'
                for probe in ('livenessProbe', 'readinessProbe'))

    def start(self, work):
        """Files of the image and its volumes lie in `work`."""
        def here(text):
            for there, path in (('/keys/', f'{work}/keys/'), ('/etc/processhub/', f'{work}/'),
                                ('/usr/lib/processhub/libcounter.so', f'{BUILD}/libcounter.so')):
                text = text.replace(there, path)
            return text
        command = [here(word) for word in self.command]
        command[0] = str(BUILD / command[0])
        script = 'mount --bind "$0" /etc/hosts && hostname "$1" && shift && exec nsenter "$@"'
        self.log = open(f'{work}/{self.name}.log', 'a', encoding='utf-8')
        self.process = subprocess.Popen(
            ['unshare', '-m', '-u', 'sh', '-c', script, f'{work}/hosts', self.name,
             f'--net=/run/netns/{self.space}', *command],
            env={'PATH': os.environ['PATH']} | {k: here(v) for k, v in self.environment.items()},
            stdout=subprocess.DEVNULL, stderr=self.log)

    def probe(self, url):
        code = ('import sys,urllib.request,urllib.error\n'
                'try: print(urllib.request.urlopen(sys.argv[1], timeout=1).status)\n'
                'except urllib.error.HTTPError as e: print(e.code)\n'
                'except OSError: print(0)')
        said = run('nsenter', f'--net=/run/netns/{self.space}', sys.executable, '-c', code, url)
        return int(said.stdout or 0)

    def is_ready(self):
        assert self.process.poll() is None, f'{self.name} has ended: {Path(self.log.name).read_text()}'
        return self.probe(self.ready) == 200

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        assert self.process.wait(self.grace) == 0, f'{self.name}: {Path(self.log.name).read_text()}'


def described():
    documents = list(yaml.safe_load_all(FILE.read_text()))
    if FILE.name == 'compose.yaml':
        service = documents[0]['services']['hub']
        return service, service['deploy']['replicas'], 'hub'
    by_kind = {one['kind']: one for one in documents}
    assert by_kind['Service']['spec']['clusterIP'] == 'None'
    pods = by_kind['StatefulSet']
    return pods, pods['spec']['replicas'], by_kind['Service']['metadata']['name']


def main(work):
    image, count, service = described()
    containers = [Container(image, number) for number in range(1, count + 1)]
    assert run(BUILD / 'hubctl', 'keygen', 'cluster', '--dir', f'{work}/keys').returncode == 0
    shared = (FILE.parent / 'hub.ini').read_text().replace('/keys/', f'{work}/keys/')
    Path(f'{work}/hub.ini').write_text(shared)
    hosts = ['127.0.0.1 localhost'] + [f'{c.address} {service} {c.name}' for c in containers]
    Path(f'{work}/hosts').write_text('\n'.join(hosts) + '\n')
    for c in containers:
        ip('netns', 'add', c.space)
        port = f'port{c.number}'
        ip('-n', f'{LAB}-0', 'link', 'add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', c.space)
        ip('-n', f'{LAB}-0', 'link', 'set', port, 'master', 'bridge0', 'up')
        ip('-n', c.space, 'addr', 'add', f'{c.address}/24', 'dev', 'eth0')
        for link in ('eth0', 'lo'):
            ip('-n', c.space, 'link', 'set', link, 'up')

    def hubctl(*words):
        keys = ('--key', f'{work}/keys/cluster.key', '--server-key', f'{work}/keys/cluster.pub')
        at = ','.join(f'tcp://{c.address}:7001' for c in containers)
        return run('nsenter', f'--net=/run/netns/{LAB}-0', BUILD / 'hubctl', '--connect', at, *keys, '--json',
                   *words)

    try:
        containers[0].start(work)
        eventually('the first one lives', lambda: containers[0].probe(containers[0].live) == 200)
        assert containers[0].probe(containers[0].ready) == 503, 'it is ready without the others'
        for c in containers[1:]:
            c.start(work)
        for c in containers:
            eventually(f'{c.name} is ready', c.is_ready)
        started = hubctl('start', 'c', '--count', '30', '--type', 'counter')
        assert started.returncode == 0, started.stderr
        for c in containers:  # as an update does it
            c.stop()
            c.start(work)
            eventually(f'{c.name} is ready again', c.is_ready)
        eventually('all nodes are up', lambda: hubctl('nodes').stdout.count('"up"') == count)
        stable = hubctl('--timeout', '30s', 'wait', '--stable')
        assert stable.returncode == 0, stable.stderr
        assert hubctl('status').stdout.count('"children_total":30') == 1
        names = hubctl('nodes').stdout
        assert all(f'"{c.name}"' in names for c in containers), names
    finally:
        for c in containers:
            if hasattr(c, 'process') and c.process.poll() is None:
                c.process.kill()
                c.process.wait()


if __name__ == '__main__':
    if os.geteuid() != 0:
        print('skipped: this machine allows network namespaces only to root')
        sys.exit(77)
    try:
        ip('netns', 'add', f'{LAB}-0')
        ip('-n', f'{LAB}-0', 'link', 'add', 'bridge0', 'type', 'bridge')
        ip('-n', f'{LAB}-0', 'addr', 'add', f'{NET}254/24', 'dev', 'bridge0')
        ip('-n', f'{LAB}-0', 'link', 'set', 'bridge0', 'up')
    except OSError as error:
        print(f'skipped: this machine allows no network namespaces: {error}')
        run('ip', 'netns', 'del', f'{LAB}-0')
        sys.exit(77)
    try:
        with tempfile.TemporaryDirectory() as directory:
            main(directory)
    finally:
        for i in range(10):
            run('ip', 'netns', 'del', f'{LAB}-{i}')

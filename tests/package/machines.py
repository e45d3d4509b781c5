"""Machines for a test: copies of one Debian root that boot their own systemd, on a network of their own.

Needs root, systemd-nspawn, and namespaces for mounts, network and processes that end with the caller."""
import os
import subprocess
import time
from pathlib import Path

NET = '10.80.0.'
CGROUPS = Path('/sys/fs/cgroup')


def eventually(what, condition, limit=90):
    end = time.monotonic() + limit
    while not condition():
        assert time.monotonic() < end, f'not in time: {what}'
        time.sleep(0.1)


def must(*words):
    subprocess.run([str(word) for word in words], check=True)


class Machine:
    def __init__(self, name, number, lab):
        self.name, self.address = name, f'{NET}{number}'
        self.folder = lab.work / name
        self.root, self.cgroup = self.folder / 'root', lab.cgroup / name
        self.process = self.init = None
        for part in ('root', 'changes', 'work'):
            (self.folder / part).mkdir(parents=True)
        layers = f'lowerdir={lab.debian},upperdir={self.folder}/changes,workdir={self.folder}/work'
        must('mount', '-t', 'overlay', '-o', layers, 'overlay', self.root)
        self.write('/etc/hostname', f'{name}\n')

    def boot(self):
        self.cgroup.mkdir()
        command = ['systemd-nspawn', '--quiet', '--boot', '--register=no', '--keep-unit', '--console=pipe',
                   '--link-journal=no', '--network-bridge=bridge0', '--rlimit=NOFILE=1024:524288',
                   f'--machine={self.name}', f'--directory={self.root}']
        with open(self.folder / 'console', 'w', encoding='utf-8') as console:
            self.process = subprocess.Popen(
                ['sh', '-c', f'echo $$ >{self.cgroup}/cgroup.procs && exec "$@"', 'sh', *command],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console)
        eventually(f'{self.name} boots', self.has_booted)
        for words in (('addr', 'add', f'{self.address}/24', 'dev', 'host0'), ('link', 'set', 'host0', 'up')):
            must('nsenter', '-t', self.init, '-n', 'ip', *words)

    def has_booted(self):
        assert self.process.poll() is None, (self.folder / 'console').read_text()
        for init in self.cgroup.glob('payload/init.scope/cgroup.procs'):
            self.init = next(iter(init.read_text().split()), None)
        if self.init is None:
            return False
        return self.attempt('systemctl is-system-running').stdout.strip() in ('running', 'degraded')

    def attempt(self, script):
        """As root, in its home."""
        environment = {'PATH': '/usr/sbin:/usr/bin', 'HOME': '/root', 'DEBIAN_FRONTEND': 'noninteractive'}
        return subprocess.run(['nsenter', '-t', self.init, '-a', 'bash', '-ec', f'cd\n{script}'],
                              env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=300, check=False)

    def run(self, script):
        done = self.attempt(script)
        assert done.returncode == 0, f'{self.name}: {script}\nended with {done.returncode}: {done.stdout}'
        return done.stdout

    def path(self, there):
        return self.root / there.lstrip('/')

    def write(self, there, text):
        self.path(there).parent.mkdir(parents=True, exist_ok=True)
        self.path(there).write_text(text, encoding='utf-8')

    def halt(self):
        if self.process is not None:
            self.process.terminate()
            self.process.wait(120)
        must('umount', self.root)


class Lab:
    """Machines that know each other by name."""

    def __init__(self, debian, work, names):
        assert os.getpid() == 1, 'it mounts over /run and /sys: run it in namespaces of its own'
        self.debian, self.work = debian, work
        must('mount', '-t', 'tmpfs', 'tmpfs', '/run')  # this machine's own systemd is not asked
        must('mount', '-t', 'sysfs', 'sysfs', '/sys')
        must('mount', '-t', 'cgroup2', 'cgroup2', CGROUPS)
        own = Path('/proc/self/cgroup').read_text().partition('0::/')[2].strip()
        self.cgroup = CGROUPS / own / work.name
        self.cgroup.mkdir()
        must('ip', 'link', 'add', 'bridge0', 'up', 'type', 'bridge')
        self.machines = [Machine(name, number, self) for number, name in enumerate(names, 1)]

    def __enter__(self):
        hosts = '127.0.0.1 localhost\n' + ''.join(f'{one.address} {one.name}\n' for one in self.machines)
        for machine in self.machines:
            machine.write('/etc/hosts', hosts)
        return self.machines

    def __exit__(self, *error):
        for machine in self.machines:
            machine.halt()
        for folder, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(folder)

"""Real nodes that run model.py in hosts."""

import contextlib
import os
import shutil
from pathlib import Path

import processhub
from nodes import SOURCE, NodesTest, eventually

PATIENCE = 20


def runs(pid):
    """A zombie has ended; the machine's init may be slow to reap it."""
    with contextlib.suppress(OSError):
        return Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()[0] != 'Z'
    return False


class HostsTest(NodesTest):
    def setUp(self):
        super().setUp()
        shutil.copy(Path(__file__).with_name('model.py'), self.folder)

    def host_command(self, node, wrapper=''):
        return (f"cd '{self.folder}' && NODE={node} PYTHONPATH='{SOURCE}/tools/python' {wrapper} "
                '/usr/bin/python3 -B -m processhub.host model.py')

    def start_node(self, name, *flags, command=None):
        self.start(name, f'--host_command={command or self.host_command(name)}', *flags)
        if name == 'a':
            self.client = self.enterContext(processhub.Client([self.addresses['a']]))

    def start_children(self, ids, **spec):
        self.client.start(*({'id': one, 'type': 'model', **spec} for one in ids), timeout=PATIENCE)
        return ids

    def call(self, child, message, **body):
        return self.client.call(child, message, body, timeout=PATIENCE)

    def hosts_on(self, node):
        return [host['pid'] for host in self.monitor('hosts') if host['node'] == node and host['pid']]

    def fifo(self, name):
        os.mkfifo(self.folder / name)
        return name

    def await_reader(self, name):
        """Returns when a host blocks on this FIFO. It continues when the result is closed."""
        def writer():
            with contextlib.suppress(OSError):
                return open(os.open(self.folder / name, os.O_WRONLY | os.O_NONBLOCK), 'wb')
        return self.enterContext(eventually(writer))

    def await_doctor(self, text):
        def report():
            found = self.run_tool('zmq-monitor', 'doctor', check=False)
            return text in found and found
        return eventually(report)

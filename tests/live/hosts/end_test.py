"""What becomes of hosts when their node ends."""

import os
import signal

from lab import PATIENCE, HostsTest, runs
from nodes import eventually


class EndTest(HostsTest):
    def test_nothing_outlives_a_killed_node(self):
        for wrapper in '', 'timeout 1h':
            with self.subTest(wrapper):
                self.addresses.clear()
                self.start_node('a', command=self.host_command('a', wrapper) + '; exit $?')
                self.start_children(['m'])
                processes = [self.call('m', 'where')['pid'], self.call('m', 'pool')]
                self.assertEqual(self.hosts_on('a'), processes[:1])
                self.client.cast('m', 'add', {'by': 1, 'after': self.fifo(f'handler{wrapper}')})
                with self.await_reader(f'handler{wrapper}'):
                    self.processes['a'].kill()
                    eventually(lambda: not any(map(runs, processes)))

    def test_children_keep_their_state_if_sigterm_reaches_all_processes_of_a_node(self):
        self.start_node('a', '--migration=hot_swap')
        self.start_node('b', '--migration=hot_swap', command=self.host_command('b') + '; exit $?')
        ids = self.start_children([f'm{i}' for i in range(12)])
        for one in ids:
            self.call(one, 'add', by=7)
        os.killpg(os.getpgid(*self.hosts_on('b')), signal.SIGTERM)
        self.processes['b'].terminate()
        self.assertEqual(self.processes['b'].wait(PATIENCE), 0)
        self.assertEqual({self.call(one, 'add', by=0) for one in ids}, {7})

    def test_a_worker_can_terminate_its_subprocess(self):
        self.start_node('a')
        self.start_children(['m'])
        self.assertEqual(self.call('m', 'terminate_subprocess'), -signal.SIGTERM)

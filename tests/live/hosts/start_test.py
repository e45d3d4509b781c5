"""The start of a host is its node's problem, and never that of a child."""

import concurrent.futures
import os
import shutil
import signal

from lab import HostsTest
from nodes import BUILD, eventually

IDS = [f'm{i}' for i in range(12)]


class StartTest(HostsTest):
    def nodes_of(self, ids):
        return {self.call(one, 'where')['node'] for one in ids}

    def test_a_node_joins_only_with_its_hosts_ready_and_keeps_the_first(self):
        self.start_node('a')
        self.start_children(IDS, durable=True)
        self.assertEqual((self.folder / 'imports').read_text(), '.')
        self.fifo('import-b')
        with concurrent.futures.ThreadPoolExecutor() as threads:
            joining = threads.submit(self.start_node, 'b', '--hosts_per_type=2')
            first = self.await_reader('import-b')
            os.unlink(self.folder / 'import-b')
            self.fifo('import-b')
            first.close()
            with self.await_reader('import-b'):
                self.assertEqual(self.nodes_of(IDS), {'a'})
                self.assertEqual(len(self.hubctl('nodes')), 1)
            joining.result()
        self.assertEqual(self.nodes_of(IDS), {'a', 'b'})
        self.assertEqual((self.folder / 'imports').read_text(), '...')

    def test_children_and_entities_leave_a_node_whose_host_does_not_start_and_return(self):
        (self.folder / 'node.ini').write_text('migration = hot_swap\n[entity.model]\ndurable = true\n')
        for name in 'ab':
            self.start_node(name, f'--config={self.folder}/node.ini')
        durable = self.start_children(IDS, durable=True, max_restarts=0) + [f'model/{one}' for one in IDS]
        ids = durable + self.start_children([f'plain-{one}' for one in IDS], max_restarts=0)
        for one in ids:
            self.call(one, 'add', by=7)
        (self.folder / 'broken-b').touch()
        os.kill(*self.hosts_on('b'), signal.SIGKILL)
        self.assertIn('the weights are missing', self.await_doctor('host_start'))
        self.assertEqual(self.nodes_of(ids), {'a'})
        (self.folder / 'broken-b').unlink()
        eventually(lambda: self.nodes_of(IDS) == {'a', 'b'})
        self.assertEqual({self.call(one, 'add', by=0) for one in durable}, {7})

    def test_children_wait_for_the_only_host_and_can_be_stopped_meanwhile(self):
        self.start_node('a')
        self.start_children(['waits', 'stops'], durable=True, max_restarts=0)
        self.call('waits', 'add', by=7)
        (self.folder / 'broken-a').touch()
        os.kill(*self.hosts_on('a'), signal.SIGKILL)
        self.await_doctor('host_start')
        self.client.stop('stops')
        (self.folder / 'broken-a').unlink()
        self.assertEqual(self.call('waits', 'add', by=0), 7)

    def test_the_workers_of_a_host_that_restarts_slowly_go_to_another_one(self):
        self.start_node('a', '--hosts_per_type=model=2')
        self.start_children(IDS, durable=True)
        lost, other = self.hosts_on('a')
        self.fifo('import-a')
        os.kill(lost, signal.SIGKILL)
        with self.await_reader('import-a'):
            self.assertEqual({self.call(one, 'where')['pid'] for one in IDS}, {other})

    def test_a_host_that_loads_a_replaced_file_is_reported(self):
        plugin = shutil.copy(BUILD / 'libfaulty.so', self.folder)
        self.start_node('a', f'--plugin={plugin}', '--hosts_per_type=faulty=1')
        self.assertNotIn('another version', self.log('a'))
        os.rename(shutil.copy(plugin, self.folder / 'new'), plugin)
        with open(self.folder / 'model.py', 'a') as source:
            source.write('VERSION = 2\n')
        for host in self.hosts_on('a'):
            os.kill(host, signal.SIGKILL)
        for file in 'model', 'libfaulty.so':
            self.await_doctor(f"another version of '{file}'")
            self.assertIn(f"another version of '{file}'", self.log('a'))

"""The start of a host is its node's problem, and never that of a child."""

import concurrent.futures
import os
import shutil
import signal
import subprocess

from lab import PATIENCE, HostsTest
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

    def test_entities_that_wait_for_a_host_leave_when_its_start_fails(self):
        for durable in 'true', 'false':
            with self.subTest(durable=durable):
                self.setUp()
                (self.folder / 'node.ini').write_text(f'[entity.model]\ndurable = {durable}\n')
                for name in 'ab':
                    self.start_node(name, f'--config={self.folder}/node.ini')
                (self.folder / 'broken-b').touch()
                self.fifo('import-b')
                os.kill(*self.hosts_on('b'), signal.SIGKILL)
                with self.await_reader('import-b'):
                    for one in IDS:
                        self.client.cast(f'model/{one}', 'add', {'by': 7})
                    eventually(lambda: any(one['workers'] for one in self.monitor('hosts') if not one['pid']))
                self.assertEqual({self.call(f'model/{one}', 'add', by=0) for one in IDS}, {7})

    def test_a_slow_restart_moves_no_child(self):
        for name in 'ab':
            self.start_node(name)
        places = {one: self.call(one, 'where')['node'] for one in self.start_children(IDS)}
        self.fifo('import-b')
        os.kill(*self.hosts_on('b'), signal.SIGKILL)
        with self.await_reader('import-b'):
            self.await_doctor('is still restarting')
            on_a, = (host['workers'] for host in self.monitor('hosts') if host['node'] == 'a')
            self.assertEqual(on_a, list(places.values()).count('a'))

    def test_a_child_whose_own_host_does_not_start_returns_to_the_shared_one(self):
        self.start_node('a')
        self.start_children(['bad', 'good'])
        self.client.cast('bad', 'segfault_aside', {'after': 'nothing'})
        own = eventually(lambda: [one['pid'] for one in self.monitor('hosts') if one['child'] and one['pid']])
        shared = self.call('good', 'where')['pid']
        (self.folder / 'broken-a').touch()
        os.kill(*own, signal.SIGKILL)
        self.await_doctor('host_start')
        self.assertEqual(self.call('bad', 'where')['pid'], shared)

    def test_sigterm_ends_a_node_whose_host_is_loading(self):
        self.fifo('import-a')
        node = self.enterContext(subprocess.Popen(
            [BUILD / 'hubd', '--listen=tcp://127.0.0.1:0', f'--host_command={self.host_command("a")}']))
        with self.await_reader('import-a'):
            node.terminate()
            self.assertEqual(node.wait(PATIENCE), 0)

    def test_a_file_that_is_replaced_during_the_first_import_is_reported(self):
        self.fifo('import-a')
        with concurrent.futures.ThreadPoolExecutor() as threads:
            starting = threads.submit(self.start_node, 'a', '--hosts_per_type=2')
            with self.await_reader('import-a'):
                os.unlink(self.folder / 'import-a')
                began = os.stat(self.folder).st_ctime
                source = self.folder / 'model.py'
                text = source.read_text() + 'VERSION = 2\n'
                # The clock of files is coarse.
                eventually(lambda: source.write_text(text) and source.stat().st_ctime > began)
            starting.result()
        self.await_doctor("another version of 'model'")

    def test_children_wait_for_the_only_host_and_can_be_stopped_meanwhile(self):
        self.start_node('a')
        self.start_children(['waits', 'stops'], durable=True, max_restarts=0)
        self.call('waits', 'add', by=7)
        (self.folder / 'broken-a').touch()
        os.kill(*self.hosts_on('a'), signal.SIGKILL)
        self.await_doctor('host_start')
        self.client.erase('stops')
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

"""The log and `doctor` name the child that harms its neighbours in a host."""

import concurrent.futures

from lab import HostsTest


class BlameTest(HostsTest):
    def test_a_segfault_in_a_blocking_function_spares_the_neighbour_that_is_in_a_handler(self):
        self.start_node('a', command=self.host_command('a') + '; exit $?')
        self.start_children(['bad', 'good'])
        self.start_children(['durable'], durable=True)
        self.client.cast('bad', 'segfault_aside', {'after': self.fifo('bug')})
        bug = self.await_reader('bug')
        with concurrent.futures.ThreadPoolExecutor() as threads:
            innocent = threads.submit(self.call, 'durable', 'add', by=1, after=self.fifo('handler'))
            self.await_reader('handler')
            (self.folder / 'handler').unlink()
            bug.close()
            self.assertEqual(innocent.result(), 1)
        self.assertIn("died of SIGSEGV in child 'bad'", self.log('a'))

    def test_doctor_names_the_handler_that_holds_up_a_host(self):
        self.start_node('a')
        self.start_children(['culprit', 'victim'])
        self.client.cast('culprit', 'add', {'by': 1, 'after': self.fifo('handler')})
        with self.await_reader('handler'):
            self.client.cast('victim', 'add', {'by': 1})
            self.assertNotIn('victim', self.await_doctor("child 'culprit' has been in one handler"))
        self.assertEqual(self.call('victim', 'add', by=0), 1)
        self.assertNotIn('host_busy', self.run_tool('zmq-monitor', 'doctor', check=False))

    def test_doctor_names_who_uses_the_blocking_threads_and_a_stop_frees_them(self):
        self.start_node('a', '--blocking_threads=2')
        self.start_children(['hung', 'other'])
        for name in 'one', 'two':
            self.client.cast('hung', 'fetch', {'after': self.fifo(name)})
            self.await_reader(name)
        self.client.cast('other', 'fetch')
        self.await_doctor("child 'hung' uses 2 of the threads")
        self.client.stop('hung')
        self.call('other', 'fetch')
        self.assertNotIn('host_blocking_threads', self.run_tool('zmq-monitor', 'doctor', check=False))

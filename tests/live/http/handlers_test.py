"""The contract of durable handlers, for Python workers on real nodes."""

from concurrent.futures import ThreadPoolExecutor

import processhub
from nodes import NodesTest, eventually, python_host


class HandlersTest(NodesTest):
    def setUp(self):
        super().setUp()
        self.threads = self.enterContext(ThreadPoolExecutor())
        self.journal = self.folder / 'journal'
        self.journal.touch()
        (self.folder / 'config').write_text('[entity.till]\ndurable = true\n'
                                            '[entity.checkout]\ndurable = true\n')
        self.add_node('a')

    def add_node(self, name):
        self.start(name, python_host('tests/python/contract_workers.py'), f'--config={self.folder}/config')
        self.entry = name

    def client(self):
        return processhub.Client(self.addresses[self.entry])

    def call(self, child, message, *fields):
        with self.client() as client:
            return client.call(child, message, list(fields), timeout=40)

    def total(self, child):
        return self.call(child, 'get')['total']

    def choose_victim(self, child):
        """Returns the entity's node in a cluster of three. Later calls enter through another node."""
        self.add_node('b')
        self.add_node('c')
        victim = self.call(child, 'where')
        self.entry = min(self.addresses.keys() - {victim})
        return victim

    def test_an_error_or_an_exception_undoes_a_transaction(self):
        self.assertEqual(self.call('checkout/1', 'pay'), 11)
        for outcome, text in ('error', 'declined'), ('throw', 'worker_crashed'):
            with self.subTest(outcome):
                self.assertRaisesRegex(processhub.Error, text, self.call, 'checkout/1', 'pay', outcome)
                self.assertEqual(self.total('checkout/1'), 11)

    def test_a_transaction_runs_again_after_the_death_of_its_node(self):
        victim = self.choose_victim('checkout/1')
        answer = self.threads.submit(self.call, 'checkout/1', 'pay', f'hang on {victim}', str(self.journal))
        eventually(self.journal.read_text)
        self.processes[victim].kill()
        self.assertEqual(answer.result(), 11)
        first, second = self.journal.read_text().splitlines()
        self.assertTrue(first)
        self.assertEqual(first, second)

    def test_a_worker_that_is_not_durable_refuses_a_transaction(self):
        self.hubctl('start', 'plain', '--type', 'checkout')
        self.assertRaisesRegex(processhub.Error, '^refused', self.call, 'plain', 'pay')

    def test_the_call_id_is_the_same_after_blocking(self):
        before, after = self.call('till/1', 'call_ids')
        self.assertTrue(before)
        self.assertEqual(before, after)

    def test_a_sent_handler_calls_after_blocking(self):
        self.call('till/2', 'add', 7)
        with self.client() as client:
            client.send('till/1', 'copy', ['till/2'])
        self.assertEqual(eventually(lambda: self.total('till/1')), 7)

    def test_a_change_before_saved_survives_the_death_of_the_node(self):
        victim = self.choose_victim('till/1')
        with self.client() as client:
            client.cast('till/1', 'save', [str(self.journal)])
            eventually(self.journal.read_text)
        self.processes[victim].kill()
        self.assertEqual(self.total('till/1'), 1)

    def test_a_reentrant_waiter_survives_the_error_of_another_message(self):
        waiter = self.threads.submit(self.call, 'checkout/1', 'until_paid')
        eventually(lambda: self.call('checkout/1', 'get')['waiters'])
        self.assertRaisesRegex(processhub.Error, 'declined', self.call, 'checkout/1', 'pay', 'error')
        self.call('checkout/1', 'pay')
        self.assertEqual(waiter.result(), {'total': 11, 'waiters': 1})

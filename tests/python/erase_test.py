"""Only erase deletes a stored state: in the test node, in a host's frames and in the clients."""

import asyncio
import unittest
from unittest import mock

from msgpack import unpackb

from support import FakeNode
import processhub
from processhub.testing import Crash, Node
from processhub_shared import SharedClient


@processhub.worker('purse')
class Purse:
    is_broken = False

    def __init__(self):
        self.state = {'cents': 0, 'stops': 0}

    def on_start(self, reason):
        assert not self.is_broken

    def on_stop(self, reason):
        self.state['stops'] += 1

    @processhub.handler
    def add(self, cents: int, then: str = ''):
        self.state['cents'] += cents
        if then:
            getattr(self.ctx, then)()
        return self.state


class HarnessTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(Purse)

    def start(self, **options):
        self.node.start('p', 'purse', **options)
        self.assertEqual(self.node.call('p', 'add', [5])['cents'], 5)

    def assert_error(self, text, function, *arguments):
        self.assertRaisesRegex(processhub.Error, text, function, 'p', *arguments)

    def test_a_stop_of_a_durable_child_is_refused(self):
        self.start(durable=True)
        self.assert_error('^refused: .* erase ', self.node.stop)
        self.assertEqual(self.node.call('p', 'add', [0]), {'cents': 5, 'stops': 0})
        self.node.erase('p')
        self.start(durable=True)

    def test_a_durable_worker_that_ends_is_failed_with_its_state(self):
        for ending, restart in ('stop_self', 'permanent'), ('finish', 'transient'):
            with self.subTest(ending):
                self.start(durable=True, restart=restart)
                self.node.call('p', 'add', [1, ending])
                self.assert_error(f'^stopped: .*{ending}.* erase_self', self.node.call, 'add', [100])
                self.assert_error('erase_self', self.node.move)
                self.node.cast('p', 'add', [100])
                self.node.send('p', 'add', [10])
                self.node.restart('p')
                self.assertEqual(self.node.worker('p').state, {'cents': 16, 'stops': 1})
                self.node.call('p', 'add', [1, ending])
                self.node.erase('p')

    def test_what_removes_a_child(self):
        for ending, options in [('erase_self', {'durable': True}), ('erase_self', {}), ('stop_self', {}),
                                ('finish', {'restart': 'transient'})]:
            with self.subTest(ending, **options):
                self.start(**options)
                self.node.call('p', 'add', [1, ending])
                self.assert_error('^no_such_child', self.node.call, 'add', [0])

    def test_a_failed_restart_keeps_the_stored_state(self):
        self.start(durable=True)
        with mock.patch.object(Purse, 'is_broken', True):
            self.assertRaises(Crash, self.node.restart, 'p')
        self.assert_error('^stopped: .*AssertionError', self.node.call, 'add', [0])
        self.node.restart('p')
        self.assertEqual(self.node.worker('p').state['cents'], 5)

    def test_an_unknown_restart_kind_is_refused(self):
        self.assertRaisesRegex(processhub.Error, 'invalid', self.node.start, 'p', 'purse', restart='often')


class HostTest(unittest.TestCase):
    def test_erase_self_is_stop_self_with_a_flag(self):
        node = FakeNode(__file__)
        self.addCleanup(node.close)
        node.greet()
        node.step('create', 1, 'p', 'purse', b'', False, True)
        for ending, request in ('stop_self', ['stop_self']), ('erase_self', ['stop_self', True]):
            frames = node.message(1, 'add', [1, ending])
            self.assertEqual(frames[0], request)
            self.assertTrue(frames[-1][1] & 8)


class ClientTest(unittest.TestCase):
    def verbs_of(self, erase, error=None):
        """The verbs that reach a node which answers `erase` with this error."""
        verbs = []

        def ask(client, lane, timeout, make):
            client._session = mock.Mock(on_their_clock=lambda deadline: 0)
            _, verb, arguments, _ = unpackb(make(1), raw=True)
            client._session = None
            self.assertEqual(unpackb(arguments)['ids'], ['a', 'b'])
            verbs.append(verb.decode())
            if error and verb == b'erase':
                raise error
            return 'answer'

        with mock.patch.multiple(processhub.Client, _connected=mock.Mock(), _ask=ask):
            try:
                self.assertEqual(erase(), 'answer')
            except processhub.Error as raised:
                verbs.append(raised)
        return verbs

    def test_only_an_unknown_verb_falls_back_to_stop(self):
        def blocking():
            with processhub.Client('tcp://127.0.0.1:1') as client:
                return client.erase('a', 'b')

        async def shared():
            async with SharedClient('tcp://127.0.0.1:1') as client:
                return await client.erase('a', 'b')

        unknown = processhub.Error('invalid', "there is no verb 'erase'; there are nodes, list")
        for erase in blocking, lambda: asyncio.run(shared()):
            self.assertEqual(self.verbs_of(erase), ['erase'])
            self.assertEqual(self.verbs_of(erase, unknown), ['erase', 'stop'])
            for code in 'invalid', 'refused', 'timeout':
                error = processhub.Error(code, 'another cause')
                self.assertEqual(self.verbs_of(erase, error), ['erase', error])

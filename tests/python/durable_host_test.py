"""The frames of durable objects: the real host process against a fake node."""

import unittest

from msgpack import packb, unpackb

from support import HERE, FakeNode

NIL = packb(None)


class DurableHostTest(unittest.TestCase):
    def setUp(self):
        self.node = FakeNode(HERE / 'contract_workers.py')
        self.addCleanup(self.node.close)
        self.types = self.node.greet()[2]

    def create(self, *durable, type='till'):
        return self.node.step('create', 7, 't', type, b'', False, *durable)

    def begin(self, name):
        self.node.begin('messages', 7, [[name, b'', True]])
        return self.node.number

    def answer_saved(self, waits, for_blocking=True):
        kind, callback, flag = self.node.receive()
        self.assertEqual((kind, flag), ('saved', for_blocking))
        self.node.send('result', None, packb(waits))
        return callback

    def read_step_and_wake(self):
        frames = self.node.read_step()
        self.assertEqual(frames[0] if len(frames) == 2 else self.node.receive(), ['wake', 7])

    def resumed(self, *elements):
        return [frame[1] for frame in self.node.step('resume', 7, *elements) if frame[0] == 'handler']

    def test_hello_has_the_marks(self):
        marks = {handler[0]: handler[6:] for handler in self.types[1][1] if any(handler[6:])}
        self.assertEqual(marks, {'pay': [True, False], 'until_paid': [False, True]})

    def test_an_old_node_gets_no_new_frames(self):
        self.assertIn("'pay' of 'checkout' is transactional", self.create(type='checkout')[0][1])
        self.create()
        self.assertEqual(len(self.node.message(7, 'decline', wants_answer=False)), 1)
        self.assertIn('saved() needs a node newer', self.node.message(7, 'save')[0][1])

    def test_outcomes_without_a_caller(self):
        self.create(False)
        self.assertEqual(self.node.message(7, 'decline', wants_answer=False)[0],
                         ['refuse', [1, '', True, 'declined']])
        for wants_answer in False, True:
            reply, _ = self.node.step('messages', 7, [['unencodable', b'', wants_answer, False, True]])
            self.assertEqual(reply, ['reply', self.node.number, None, NIL])

    def test_saved_does_not_suspend_a_worker_that_is_not_durable(self):
        self.create(False)
        self.assertEqual(self.node.message(7, 'save')[0][0], 'reply')

    def test_saved_resumes_as_its_handler(self):
        self.create(True)
        step, callback = self.begin('save'), self.answer_saved(True, for_blocking=False)
        self.node.read_step()
        self.assertEqual(self.node.step('answer', 7, callback),
                         [['handler', step], ['reply', step, None, NIL], ['done', 0, b'']])

    def test_blocking_starts_after_the_save(self):
        self.create(True)
        step, callback = self.begin('block'), self.answer_saved(True)
        self.assertEqual((len(self.node.read_step()), self.resumed()), (1, []))
        self.node.begin('answer', 7, callback)
        self.read_step_and_wake()
        self.assertEqual(self.resumed(), [step])

    def test_a_transaction_resumes_only_its_own_outcomes(self):
        self.create(True)
        timer, earlier = self.node.message(7, 'block_later')[0][1], self.node.number
        for kind, element in ('timer', timer), ('role', 'active'):
            self.node.begin(kind, 7, element)
            self.answer_saved(False)
            self.read_step_and_wake()
            self.assertEqual(self.resumed(999, False), [])
        step = self.begin('block')
        self.answer_saved(False)
        self.read_step_and_wake()
        self.assertEqual([self.resumed(step, False), self.resumed(step, True), self.resumed()],
                         [[step], [0], [earlier]])

    def test_restore_reaches_a_suspended_handler(self):
        self.create(True, type='checkout')
        timer, state = self.node.message(7, 'until_paid')[0][1], {'total': 5}
        self.node.message(7, 'pay', [1])
        self.assertEqual(self.node.step('restore', 7, packb(state), False), [['done', 1, b'']])
        self.assertEqual(unpackb(self.node.step('timer', 7, timer)[1][3]), state)

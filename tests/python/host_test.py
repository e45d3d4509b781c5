"""The real host process against a fake node."""

import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from msgpack import packb, unpackb

from support import ENVIRONMENT, HERE, PATIENCE, ROOT, FakeNode, encode_frame

HAS_MAY_MOVE = 32
ADD = ['add', packb([1]), True, False]


class WithNode(unittest.TestCase):
    def spawn(self, *sources, **options):
        node = FakeNode(*sources, **options)
        self.addCleanup(node.close)
        return node

    def with_probe(self, **options):
        node = self.spawn(HERE / 'hosted_workers.py', **options)
        node.greet()
        self.assertEqual(node.step('create', 7, 'p1', 'probe', b''), [['done', HAS_MAY_MOVE]])
        node.step('start', 7, 'first')
        return node


class StartTest(WithNode):
    def write(self, name, text):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        Path(folder.name, name).write_text(text)
        return Path(folder.name, name)

    def test_hello_describes_files_and_modules(self):
        node = self.spawn(ROOT / 'examples/tally/tally.py', 'hosted_workers', cwd=HERE)
        kind, version, (tally, probe), files = node.receive()
        self.assertLessEqual({'tally', 'hosted_workers'}, dict(files).keys())
        self.assertEqual((kind, version), ('hello', 1))
        schemas = [unpackb(handler.pop(5)) for handler in tally[1]]
        self.assertEqual(schemas[0]['schema'], {'type': 'object', 'properties': {'by': {'type': 'integer'}}})
        self.assertEqual(schemas[0]['answer']['additionalProperties'], {'type': 'integer'})
        handlers = [['add', False, *[False] * 5], ['get', True, *[False] * 5]]
        self.assertEqual(tally, ['tally', handlers, True, False, False, True])
        self.assertIn(['ask', False, True, True], [handler[:4] for handler in probe[1]])
        self.assertTrue(probe[3])
        node.hang_up()
        self.assertEqual(node.process.wait(PATIENCE), 0)

    def test_an_unusable_file_leaves_the_reason(self):
        for name, text, reason in [('broken.py', 'import missing_module', "No module named 'missing_module'"),
                                   ('syntax.py', 'def f(:', 'SyntaxError'),
                                   ('quits.py', 'raise SystemExit(0)', 'SystemExit'),
                                   ('empty.py', '', 'has no class with @processhub.worker'),
                                   ('types.py', '', "another module is already called 'types'")]:
            with self.subTest(name):
                node = self.spawn(self.write(name, text))
                self.assertIsNone(node.receive())
                self.assertIn(reason, node.last_words())
                self.assertEqual(node.process.returncode, 1)

    def test_started_by_hand_it_explains_itself(self):
        done = subprocess.run([sys.executable, '-m', 'processhub.host', 'tally.py'], env=ENVIRONMENT,
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 2)
        self.assertIn('hubd --host_command', done.stderr)


class StepTest(WithNode):
    def setUp(self):
        self.node = self.with_probe()

    def batch(self, *messages):
        """The frames of each step that the host ran."""
        self.node.begin('messages', 7, messages)
        steps = [self.node.read_step()]
        while len(steps) < len(messages) and steps[-1][-1][0] == 'done' and not steps[-1][-1][1] & 8:
            steps.append(self.node.read_step())
        return steps

    def test_each_message_of_a_list_is_a_numbered_step(self):
        answers = []
        while len(answers) < 50:  # a busy machine may end a list early
            first = self.node.number + 1
            steps = self.batch(*[ADD] * (50 - len(answers)))
            self.assertEqual([reply[1] for reply, _ in steps], list(range(first, first + len(steps))))
            self.assertEqual(self.node.current_step(), first + len(steps) - 1)
            answers += [unpackb(reply[3])['total'] for reply, _ in steps]
        self.assertEqual(answers, list(range(1, 51)))

    def test_the_rest_of_a_list_is_skipped(self):
        for name in 'finish', 'exceed_batch_time', 'ask':
            with self.subTest(name):
                (step,) = self.batch([name, b'', False, False], ADD)
                self.assertTrue(step[-1][1] & 8)
        (step,) = self.batch(['throw', packb(['value']), True, False], ADD)
        self.assertEqual(step[-1][0], 'threw')
        self.assertEqual(unpackb(self.node.step('save', 7)[0][2]), {'total': 0})

    def test_a_misfit_is_replied_to_or_refused(self):
        error = [13, "message 'add': field 'by': expected int, not str", False, '']
        self.assertEqual(self.node.message(7, 'add', ['x'])[0], ['reply', self.node.number, error, b''])
        self.assertEqual(self.node.message(7, 'add', ['x'], wants_answer=False)[0], ['refuse', error])
        self.assertEqual(self.node.message(7, 'ask', {'x': 1}, wants_answer=False)[0][0], 'reply')

    def test_state_steps(self):
        self.node.step('load', 7, packb({'total': 6}))
        self.assertFalse(self.node.step('may_move', 7)[0][1] & 16)
        self.node.step('merge', 7, packb({'total': 7}))
        self.assertTrue(self.node.step('may_move', 7)[0][1] & 16)
        self.assertEqual(self.node.step('save', 7, True, False, False),
                         [['done', HAS_MAY_MOVE, packb({'total': 13})]])
        self.assertEqual(self.node.step('role', 7, 'active')[0],
                         ['cast', 'log', 'role', packb({'role': 'active'}), None])

    def test_a_coroutine_replies_in_the_step_of_its_answer(self):
        call, done = self.node.message(7, 'ask', wants_answer=False)
        asked = self.node.number
        self.assertEqual(call, ['call', call[1], 'other', 'get', packb({}), 300, True, False, None])
        self.assertTrue(done[1] & 1)
        reply, done = self.node.step('answer', 7, call[1], [4, 'late'])
        self.assertEqual(reply, ['reply', asked, [4, 'late', True, ''], b''])
        self.assertFalse(done[1] & 1)

    def test_blocking_work_wakes_the_object(self):
        self.assertEqual(self.node.message(7, 'wait_at_gate')[0][1] & 5, 5)
        asked = self.node.number
        frames = self.node.message(7, 'open_gate', wants_answer=False)
        self.assertEqual(frames[0] if len(frames) == 2 else self.node.receive(), ['wake', 7])
        reply, done = self.node.step('resume', 7)
        self.assertEqual((reply, done[1]), (['reply', asked, None, packb(True)], HAS_MAY_MOVE))

    def test_blocking_work_does_not_delay_the_exit(self):
        self.node.message(7, 'wait_at_gate')
        self.node.hang_up()
        self.assertEqual(self.node.process.wait(PATIENCE), 0)

    def test_a_refused_send_is_a_crash(self):
        self.node.begin('messages', 7, [['pay', b'', True]])
        self.assertEqual(self.node.receive(), ['send', 'bob', 'deposit', packb({'cents': 5}), 2000])
        self.node.send('trace', 1)
        self.node.send('result', [17, 'there is no store'])
        self.assertEqual(self.node.receive()[:2], ['threw', 'RuntimeError: send: there is no store'])

    def test_context(self):
        self.node.begin('messages', 7, [['describe', b'', True]])
        while (frame := self.node.receive()) == ['context']:
            self.node.send('result', None, packb(['passive', 3, 1, False, '', ['k', 'v']]))
        self.assertEqual(unpackb(frame[3]), ['a', 'passive', [3, 1], {'k': 'v'}])

    def test_every_exception_is_a_crash_of_the_worker_only(self):
        for what, text in [('value', 'ValueError: bad'), ('exit', 'SystemExit: 3'), ('long', 'ValueError'),
                           ('interrupt', 'KeyboardInterrupt')]:
            with self.subTest(what):
                (frame,) = self.node.message(7, 'throw', [what])
                self.assertEqual(frame[0], 'threw')
                self.assertTrue(frame[1].startswith(text))
                self.assertIn('in throw', frame[2])
                self.assertLess(len(packb(frame)), 64 * 1024)

    def test_bad_args_fail_the_constructor(self):
        self.assertEqual(self.node.step('create', 8, 'p2', 'probe', packb({'total': 'x'}))[0][:2],
                         ['threw', "ValueError: args: field 'total': expected int, not str"])
        self.assertEqual(self.node.step('destroy', 8), [['done', 0]])

    def test_large_and_fragmented_frames(self):
        data = bytes(range(256)) * 20_000
        self.assertEqual(unpackb(self.node.message(7, 'echo', [data])[0][3]), data)
        for byte in encode_frame('messages', 99, 7, [ADD], 'from a later version'):
            self.node.socket.sendall(bytes([byte]))
        self.assertEqual(self.node.receive(), ['reply', 99, None, packb({'total': 1})])

    def test_ctrl_c_is_left_to_the_node(self):
        self.node.process.send_signal(signal.SIGINT)
        self.assertEqual(self.node.message(7, 'add', [1])[0][0], 'reply')

    def test_descriptors_and_imports(self):
        self.assertEqual(unpackb(self.node.message(7, 'inspect_process')[0][3]),
                         {'exec inherits': False, 'fork inherits': False, 'slow imports': []})


class DeathTest(WithNode):
    def test_a_segfault_leaves_the_stack_and_the_step(self):
        node = self.with_probe()
        node.begin('messages', 7, [['segfault', b'', True]])
        self.assertRegex(node.last_words(), r'(?s)Segmentation fault.*in segfault')
        self.assertEqual((node.process.returncode, node.current_step()), (-signal.SIGSEGV, node.number))

    def test_sigabrt_leaves_the_stack_of_a_hanging_handler(self):
        node = self.with_probe()
        node.begin('messages', 7, [['hang', b'', True]])
        self.assertEqual(node.receive(), ['subscribe', 'hanging'])
        node.send('result')
        node.process.send_signal(signal.SIGABRT)
        self.assertIn('in hang', node.last_words())

    def test_out_of_memory_ends_the_host(self):
        node = self.with_probe(data_limit_kib=100_000)
        node.begin('messages', 7, [['hoard', b'', True]])
        self.assertRegex(node.last_words(), r'(?s)^out of memory\n.*MemoryError')
        self.assertEqual(node.process.returncode, 1)

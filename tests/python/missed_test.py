"""Reports of lost publications: in a worker, and in a client's queue."""

import itertools
import sys
import unittest
from unittest import mock

import msgpack

import support  # noqa: F401
import processhub
from processhub import Missed, subscriptions
from processhub.testing import Node
from processhub.topics import PatternTree, matches
from processhub.worker_type import WorkerType

A, B = ('a', 1), ('b', 2)


@processhub.worker('plain')
class Plain:
    def on_start(self, reason):
        self.seen = []
        self.ctx.subscribe('prices.*')

    @processhub.handler
    def missed(self, count: int) -> None:
        self.seen.append(count)


@processhub.worker('board')
class Board(Plain):
    @processhub.handler
    def lost(self, report: 'processhub.Missed') -> None:
        self.seen.append(report)


class WorkerTest(unittest.TestCase):
    def test_only_a_handler_that_takes_missed_gets_reports(self):
        node = Node(Plain, Board)
        node.start('p', 'plain')
        node.start('b', 'board')
        exact, inexact = Missed('prices.tin', A, 3, True, True), Missed()
        for missed in exact, Missed('other', A, 1, exact=True), inexact:
            node.report_missed(missed)
        self.assertEqual((node.worker('b').seen, node.worker('p').seen, node.refusals),
                         ([exact, inexact], [], []))

    def test_the_host_lists_the_handler_and_reads_the_array_of_a_node(self):
        board = WorkerType(Board)
        self.assertEqual([one[0] for one in board.describe()[1]], ['missed', 'ph.missed'])
        body = msgpack.packb(['t', 'a', 1, 2, False, True, 'a later field'])
        self.assertEqual(board.handlers['ph.missed'].bind(body), {'report': Missed('t', A, 2, False, True)})


class QueueTest(unittest.TestCase):
    def setUp(self):
        self.topics, self.seen = subscriptions.Subscriptions(), []
        self.topics.on_new_session(True)
        self.topics.want({'t.*', 't.x'}, 0, dict.fromkeys(['t.*', 't.x'], self.seen.append))

    def news(self, topic, number, order, missed=0, reports_losses=True, content=b''):
        body = msgpack.packb([topic, 'm', content, number, order, True, A, missed], use_bin_type=False)
        self.topics.on_news(body, reports_losses)

    def lose(self, *gaps):
        self.topics.on_replay(msgpack.packb([0, False, [], gaps]))

    def read(self):
        while message := self.topics.take():
            self.seen.append((message.topic, message.number, message.missed))
        seen, self.seen[:] = [*self.seen], []
        return seen

    def test_a_gap_is_reported_once_and_repeated_in_missed(self):
        self.news('t.x', 1, 1)
        self.lose([A, True, 1, 3, [['t.x', 2]]])
        self.assertEqual(self.read(), [('t.x', 1, 0), Missed('t.x', A, 2, True, True)])
        self.news('t.x', 3, 3)
        self.news('t.x', 4, 4, missed=2)
        self.assertEqual(self.read(), [('t.x', 4, 2)])

    def test_a_topic_need_not_be_utf8(self):
        self.news(b't.\xff', 1, 1)
        self.assertEqual(self.read(), [('t.\udcff', 1, 0)])

    def test_gaps_name_each_node_once(self):
        self.lose([A, True, 0, 1, [['t.x', 1]]], [B, True, 0, 2, [['', 2]]], [0, False, 0, 3, [['t.y', 3]]],
                  [None, True, 0, 0, [['', 0]]])
        self.assertEqual(self.read(), [Missed('t.x', A, 1, True, True), Missed('', B, 2, True),
                                       Missed('t.y', A, 3, False, True), Missed(reliable=True)])

    def test_the_next_node_reports_only_the_rest_of_a_gap(self):
        self.lose([A, True, 0, 3, [['t.x', 3]]])
        self.read()
        self.assertEqual(self.topics.resume_arguments(0)[4], [[*A, 3]])
        self.topics.on_new_session(True)
        self.lose([A, True, 0, 3, [['t.x', 3]]], [0, True, 1, 5, [['t.x', 4]]])
        self.assertEqual(self.read(), [Missed(), Missed('', A, 2, True)])

    def test_the_losses_of_an_older_node_come_from_missed(self):
        self.news('t.x', 1, 1)
        self.lose([A, True, 1, 3, [['t.x', 2]]])
        self.read()
        self.topics.on_new_session(False)
        self.news('t.x', 5, 5, reports_losses=False)
        self.assertEqual(self.read(), [Missed(), Missed(reliable=True), Missed('t.x', A, 1, True, True),
                                       ('t.x', 5, 3)])

    @mock.patch.object(subscriptions, 'MOST_QUEUED_BYTES', 1)
    def test_a_full_queue_reports_its_drops_and_repeats_them_by_topic(self):
        for number in 1, 2, 3:
            self.news('t.x', number, number)
        self.assertEqual(self.read(), [('t.x', 1, 0), Missed('t.x', A, 2, True, True)])
        self.news('t.y', 1, 4)
        self.assertEqual(self.read(), [('t.y', 1, 0)])
        self.news('t.x', 4, 5)
        self.assertEqual((self.read(), self.topics.drops), ([('t.x', 4, 2)], 2))

    @mock.patch.object(subscriptions, 'MOST_QUEUED_BYTES', 0)
    @mock.patch.object(subscriptions, 'MOST_LOSS_BYTES', 100)
    def test_too_many_topics_share_an_inexact_report(self):
        for order in 1, 2, 3:
            self.news(f't.{order}', 1, order)
        self.assertEqual(self.read(), [Missed('t.1', A, 1, True, True), Missed('', A, 2, True)])

    def test_a_function_that_raises_loses_nothing(self):
        self.topics.want({'t.*', 't.x'}, 0, {'t.*': mock.Mock(side_effect=[KeyError, None])})
        self.lose([A, True, 0, 2, [['t.x', 1], ['t.y', 1]]])
        self.news('t.x', 2, 3)
        self.assertRaises(KeyError, self.read)
        self.assertEqual(self.read(), [Missed('t.x', A, 1, True, True), ('t.x', 2, 0)])

    def test_a_body_that_is_not_msgpack_is_an_error_and_a_loss(self):
        bodies = [b'\xc1', b'\x92\x01', b'\x01' + b'x' * 100_000, b'\x91' * 5_000 + b'\x01',
                  b'\xd5\xff\x00\x00', b'\x81' + b'\x91' * 1_000 + b'\x01\x01']
        for number, content in enumerate(bodies, 1):
            self.news('t.x', number, number, content=content)
        self.news('t.x', 7, 7)
        self.news('t.x', 8, 8)
        for _ in bodies:
            with self.assertRaises(processhub.Error) as raised:
                self.read()
            self.assertEqual(raised.exception.code, 'no_such_message')
            self.assertRegex(raised.exception.text,
                             "^the body of 'm' on the topic 't.x' from node a .{30,99}$")
        self.assertEqual(self.read(), [Missed('t.x', A, 1, True, True)] * 6 + [('t.x', 7, 6), ('t.x', 8, 0)])
        self.assertEqual(self.topics.drops, 6)

    def calls_to_report(self, count):
        """With that many patterns, each of which has a function of its own and loses a publication."""
        self.setUp()
        functions = {f't.{i}' + '.*' * (i % 2): lambda missed: self.seen.append(missed) for i in range(count)}
        self.topics.want(set(functions), 0, functions)
        self.lose([A, True, 0, count, [[pattern.replace('*', 'x'), 1] for pattern in functions]])
        calls = itertools.count()
        sys.setprofile(lambda *_: next(calls))
        try:
            self.assertEqual(len(self.read()), count)
        finally:
            sys.setprofile(None)
        return next(calls)

    def test_a_report_costs_the_same_with_ten_times_the_patterns(self):
        self.assertLess(self.calls_to_report(1_000), 11 * self.calls_to_report(100))


class PatternTest(unittest.TestCase):
    def test_wildcards(self):
        topics = 'a', 'a.b', 'a.b.c', 'b.b', 'a+b'
        for pattern, expected in [('a', ['a']), ('*', ['a', 'a+b']), ('a.>', ['a.b', 'a.b.c']),
                                  ('*.b', ['a.b', 'b.b']), ('>', [*topics]), ('a.b.c.>', [])]:
            self.assertEqual([topic for topic in topics if matches(pattern, topic)], expected, pattern)

    def test_the_tree_finds_exactly_the_patterns_that_match(self):
        def joined(tokens):
            return ['.'.join(one) for size in (1, 2, 3) for one in itertools.product(tokens, repeat=size)]

        patterns = [one for one in joined('ab*>') if '>.' not in one]
        tree = PatternTree(patterns)
        for topic in joined('abc'):
            self.assertCountEqual(tree.matching(topic), [one for one in patterns if matches(one, topic)])

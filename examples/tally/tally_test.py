"""Tests the worker without a cluster: python3 tally_test.py"""

import unittest

import processhub
from processhub.testing import Node

from tally import Tally


class TallyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(Tally)
        self.node.start('t1', 'tally', durable=True)

    def test_the_total_survives_a_move_and_a_restart(self) -> None:
        self.assertEqual(self.node.call('t1', 'add', {'by': 2}), {'total': 2})
        self.assertTrue(self.node.move('t1'))
        self.node.cast('t1', 'add', {'by': 3})
        self.node.restart('t1')
        self.assertEqual(self.node.call('t1', 'get'), {'total': 5})

    def test_text_is_refused(self) -> None:
        with self.assertRaisesRegex(processhub.Error, "field 'by': expected int, not str"):
            self.node.call('t1', 'add', {'by': 'two'})


if __name__ == '__main__':
    unittest.main()

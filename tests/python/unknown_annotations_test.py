"""An annotation may name what is imported only for type checkers. Since Python 3.14 it needs no quotes."""

import sys
import unittest

import support  # noqa: F401
import processhub
from processhub.testing import Node

SPELLINGS = ["'Connection'"] + ['Connection'] * (sys.version_info >= (3, 14))

TALLY = """
@processhub.worker('tally')
class Tally:
    db: {attribute}
    state: dict[str, int]

    def __init__(self) -> None:
        self.state = dict(total=0)

    @processhub.handler
    def add(self, by: {parameter}) -> int:
        self.state['total'] += by
        return self.state['total']
"""


def tally(attribute='int', parameter='int'):
    names = {'processhub': processhub, '__name__': __name__}
    exec(TALLY.format(attribute=attribute, parameter=parameter), names)
    return names['Tally']


class UnknownAnnotationsTest(unittest.TestCase):
    def test_an_attribute_may_have_one(self):
        for spelling in SPELLINGS:
            with self.subTest(spelling):
                node = Node(tally(attribute=spelling))
                node.start('t', 'tally', durable=True)
                self.assertEqual(node.call('t', 'add', {'by': 2}), 2)

    def test_a_field_of_a_message_is_refused_with_its_handler(self):
        for spelling in SPELLINGS:
            with self.subTest(spelling), self.assertRaisesRegex(TypeError, 'Tally.add.*Connection'):
                Node(tally(parameter=spelling))

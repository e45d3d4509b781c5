"""An undo also takes back the attributes of a state that are no fields."""

import unittest
from dataclasses import dataclass, field

import support  # noqa: F401
import processhub
from processhub.restoring import assign
from processhub.testing import Node


@dataclass
class Seats:
    sold: list[int] = field(default_factory=list)

    def __post_init__(self):
        self.index = set(self.sold)


@processhub.worker('hall', transactional=True)
class Hall:
    def __init__(self):
        self.state = Seats()

    @processhub.handler
    def open(self):
        self.ctx.every(3600, lambda: None)

    @processhub.handler
    def book(self):
        self.state.index.add(1)
        self.state.note = 'new'
        raise processhub.Error.of('declined')


class UnsavedAttributesTest(unittest.TestCase):
    def test_a_worker_with_a_timer_gets_them_back(self):
        node = Node(Hall)
        node.start('h', 'hall', durable=True)
        node.call('h', 'open')
        with self.assertRaises(processhub.Error):
            node.call('h', 'book')
        self.assertEqual(vars(node.worker('h').state), {'sold': [], 'index': set()})

    def test_a_stored_state_cannot_restore_them(self):
        with self.assertRaisesRegex(ValueError, 'Seats.index is not saved'):
            assign(Seats([1]), Seats(), set())

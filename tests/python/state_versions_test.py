"""States between versions: of ProcessHub, and of the worker's classes."""

import json
import unittest
from dataclasses import dataclass, field, make_dataclass, replace
from typing import NamedTuple, TypedDict

from msgpack import packb, unpackb

from state_support import Keeper, saved, typed, wrapper
from support import HERE
from processhub import register_codec
from processhub.binding import Readers
from processhub.encoding import decode
from processhub.restoring import Snapshot
from processhub.state import State
from released_states import FAULTY, TAGGED, UNTAGGED, Dog

RELEASED = {name: bytes.fromhex(text)
            for name, text in json.loads((HERE / 'released_states.json').read_text()).items()}


class ReleaseTest(unittest.TestCase):
    def test_what_the_release_stored_is_loaded(self):
        for name, (hint, value) in {**UNTAGGED, **TAGGED, 'key': FAULTY['key']}.items():
            with self.subTest(name):
                self.assertEqual(typed(Keeper(hint).load(RELEASED[name])), typed(value))
        self.assertEqual(Keeper(list[Dog]).load(RELEASED['subclass']), [Dog([])])

    def test_a_state_without_tags_has_the_bytes_of_the_release(self):
        for name, (hint, value) in UNTAGGED.items():
            with self.subTest(name):
                self.assertEqual(saved(hint, value), RELEASED[name])

    def test_a_reader_that_knows_no_tags_skips_them(self):
        """The release reads the alternatives of a union with the readers of messages."""
        for hint, value, expected in [(*TAGGED['classes'], TAGGED['classes'][1]),
                                      (*FAULTY['subclass'], [Dog([])])]:
            self.assertEqual(Readers().of(hint)(decode(saved(hint, value))), expected)


@dataclass(frozen=True)
class Line:
    sku: str
    count: int = 1


@dataclass
class Refund:
    sku: str


@dataclass
class Order:
    lines: list[Line] = field(default_factory=list)
    by_name: dict[str, Line] = field(default_factory=dict)
    paid: int = 0


NewLine = make_dataclass('Line', [('sku', str), ('count', int), ('note', str, '')], frozen=True)


def line(sku, count=1, **newer):
    return {'sku': sku, 'count': count, **newer}


class UnknownFieldsTest(unittest.TestCase):
    def setUp(self):
        self.stored = {'lines': [line('a', note='A'), line('b', note='B'), line('c', note='C')],
                       'by_name': {'d': line('d', note='D')}, 'paid': 0, 'coupon': {'code': [1]}}
        self.keeper = Keeper(initial=Order())
        self.order = self.keeper.load(packb(self.stored))

    def check(self, **changed):
        self.assertEqual(unpackb(self.keeper.save()), {**self.stored, **changed})

    def test_they_survive_changes(self):
        self.check()
        self.order.lines[1] = replace(self.order.lines[1], count=2)
        self.order.by_name = {'e': Line('e'), 'd': Line('d', 3)}
        self.keeper.state = replace(self.order, paid=5)
        self.check(paid=5, lines=[line('a', note='A'), line('b', 2, note='B'), line('c', note='C')],
                   by_name={'e': line('e'), 'd': line('d', 3, note='D')})

    def test_they_follow_their_element(self):
        self.order.lines[:] = self.order.lines[2], self.order.lines[1], Line('new')
        self.check(lines=[line('c', note='C'), line('b', note='B'), line('new')])
        self.order.lines[0] = Line('c', 2)
        self.check(lines=[line('c', 2, note='C'), line('b', note='B'), line('new')])

    def test_they_are_not_given_to_another_element(self):
        self.order.lines[:] = Line('b', 2), self.order.lines[2]
        del self.order.by_name['d']
        self.check(lines=[line('b', 2), line('c', note='C')], by_name={})
        self.order.by_name['d'] = Line('d')
        self.check(lines=[line('b', 2), line('c', note='C')], by_name={'d': line('d')})

    def test_they_survive_a_restore(self):
        data = self.keeper.save()
        for takes_snapshot in True, False:
            snapshot = Snapshot(self.order) if takes_snapshot else None
            self.order.lines.clear()
            self.keeper.save()  # as for `hubctl inspect`
            self.keeper.encoding.restore(self.keeper, data, snapshot)
            self.assertIs(self.keeper.state, self.order)
            self.check()

    def test_another_worker_of_the_class_does_not_get_them(self):
        other = Keeper(initial=Order())
        other.encoding = State(self.keeper.type, other)
        other.state = self.order
        self.assertNotIn(b'note', other.save())

    def test_in_sets_keys_and_unions(self):
        def hint(cls):
            return NamedTuple('All', [('members', set[cls]), ('counts', dict[cls, int]),
                                      ('events', list[Refund | cls])])

        lines = [NewLine(sku, 1, sku.upper()) for sku in 'abcdefgh']
        keeper = Keeper(hint(Line))
        newer = hint(NewLine)
        members, counts, events = keeper.load(saved(newer, newer({*lines}, {lines[0]: 1}, lines[:2])))
        members.remove(Line('a'))
        counts[Line('a')] += 1
        events[:] = Refund('a'), Line('b', 2)
        self.assertEqual(Keeper(hint(NewLine)).load(keeper.save()),
                         ({*lines[1:]}, {lines[0]: 2}, [Refund('a'), NewLine('b', 2, 'B')]))

    def test_in_named_tuples_and_typed_dicts(self):
        for cls in NamedTuple('Line', [('sku', str), ('count', int)]), TypedDict('Line', {'sku': str}):
            keeper = Keeper(list[cls])
            keeper.load(packb([line('a', note='A')]))
            self.assertEqual(unpackb(keeper.save()), [line('a', note='A')])

    def test_a_new_field_gets_its_default_or_is_missing(self):
        self.assertEqual(Keeper(Order).load(packb({'lines': [{'sku': 'a'}]})), Order([Line('a', 1)]))
        self.assertRaisesRegex(ValueError, r'cannot load state.lines\[0\].sku: is missing',
                               Keeper(Order).load, packb({'lines': [{}]}))


class ChangedClassTest(unittest.TestCase):
    def test_a_state_with_none_of_the_fields_is_refused(self):
        for stored in {'opera': 5}, 5, 'text':
            self.assertRaisesRegex(ValueError, 'declare ph_bare_value', Keeper(Order).load, packb(stored))
        self.assertEqual(Keeper(Order).load(packb({})), Order())

    def test_a_bare_value_is_loaded_into_its_field_once(self):
        for hint, value in (int, 5), (dict[str, int], {'opera': 5, 'visits': 1}), (list[int], [1, 2]):
            cls = wrapper(hint)
            keeper = Keeper(cls)
            keeper.load(packb(value)).visits = 2
            self.assertEqual(Keeper(cls).load(keeper.save()), cls(value, 2))

    def test_a_bare_map_may_have_the_name_of_its_field_as_a_key(self):
        for item in 1, [1], {'ada': 1}:
            hint = dict[str, dict[str, int] if item == {'ada': 1} else type(item)]
            for value in {'value': item}, {'value': item, 'vote': item}:
                self.assertEqual(Keeper(wrapper(hint)).load(packb(value)).value, value)

    def test_the_class_of_the_bare_value_refuses_the_struct(self):
        cls = wrapper(dict[str, int])
        for state in cls({'hamlet': 5}), make_dataclass('Subclass', [], bases=(cls,))({'hamlet': 5}):
            for old in Keeper(initial={}), Keeper(dict[str, int]):
                self.assertRaisesRegex(ValueError, 'struct of a later version', old.load, saved(cls, state))

    def test_a_dict_may_have_the_mark_as_a_key(self):
        board = make_dataclass('Board', [('pieces', dict)])
        register_codec(board, encode=lambda one: one.pieces, decode=board)
        for item in 'b', None, {'ada': 1}:
            for size in 0, 20:
                value = {'ph.bare_value': 'value', 'value': item} | dict.fromkeys(map(str, range(size)), item)
                for hint in None, dict, dict[str, str], board:
                    state = board(value) if hint is board else value
                    stored = saved(hint, state)
                    self.assertEqual(Keeper(hint).load(stored), state)
                    self.assertEqual(unpackb(stored), value)
                self.assertEqual(Keeper(wrapper(dict)).load(saved(dict, value)).value, value)

    def test_a_dict_of_release_0_4_may_have_the_mark_as_a_key(self):
        value = {'ph.bare_value': 'a', 'a': 'b'}
        for keeper in Keeper(initial={}), Keeper(dict[str, str]), Keeper(dict[str, str] | None):
            self.assertEqual(keeper.load(packb(value)), value)
        cls = wrapper(int)
        self.assertRaisesRegex(ValueError, 'struct of a later version', Keeper(int).load, saved(cls, cls(5)))

    def test_a_later_class_needs_no_declaration_and_an_earlier_one_keeps_its_fields(self):
        later = make_dataclass('Later', [('value', int), ('visits', int), ('note', str, 'a')])
        cls = wrapper(int)
        stored = saved(cls, cls(5, 1))
        for hint in later, later | list[int]:
            self.assertEqual(Keeper(hint).load(stored), later(5, 1))
        keeper = Keeper(cls)
        keeper.state = replace(keeper.load(saved(later, later(5, 1, 'b'))), visits=2)
        self.assertEqual(Keeper(later).load(keeper.save()), later(5, 2, 'b'))

    def test_a_codec_decides_the_form_of_a_whole_state(self):
        for declared in {}, {'ph_dropped': '*'}, {'ph_bare_value': 'pieces'}:
            cls = make_dataclass('Board', [('pieces', dict)], namespace=declared)
            register_codec(cls, encode=lambda board: board.pieces, decode=cls, hint=dict[str, str])
            board = cls({'a2': 'pawn'})
            self.assertEqual(Keeper(initial=cls({})).load(saved(cls, board)), board)

    def test_a_bare_value_that_the_codec_refuses_is_loaded_into_its_field(self):
        cls = wrapper(int)
        register_codec(cls, encode=vars, decode=lambda fields: cls(**fields))
        self.assertEqual(Keeper(cls).load(packb(5)), cls(5))

    def test_dropped_fields_are_not_saved_again(self):
        for dropped, stored in (('*', {'opera': 5}), (('*',), 5), ('a, b', {'total': 7, 'a': 1, 'b': 2}),
                                (('a', 'b'), {'total': 7, 'a': 1, 'b': 2})):
            keeper = Keeper(make_dataclass('State', [('total', int, 7)], namespace={'ph_dropped': dropped}))
            keeper.load(packb(stored))
            self.assertEqual(unpackb(keeper.save()), {'total': 7})

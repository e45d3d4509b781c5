"""A stored state with two plausible readings is refused, and the error names the declaration that cures."""

import enum
import unittest
from dataclasses import dataclass, field, make_dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, Literal, NamedTuple

from msgpack import packb, unpackb

from state_support import Keeper, saved
from support import FakeNode
import processhub

Colour = enum.Enum('Colour', {'RED': 'red'})


def version(*fields, frozen=False, **declared):
    """A dataclass. Each field is a name, a hint and a default."""
    members = [(name, hint, field(default_factory=lambda one=default: one)) for name, hint, default in fields]
    return make_dataclass('Account', members, namespace=declared, frozen=frozen)


OWNER, SUM, CENTS = ('owner', str, ''), ('sum', int, 0), ('cents', int, 0)


class DoubtTest(unittest.TestCase):
    def assert_refused(self, text, hint, stored):
        keeper = Keeper(hint)
        self.assertRaisesRegex(ValueError, text, keeper.load, stored)
        self.assertIsNone(keeper.state)


class RenamedTest(DoubtTest):
    def setUp(self):
        self.old = version(OWNER, SUM)
        self.new = version(OWNER, CENTS, ph_renamed={'sum': 'cents'})
        self.stored = saved(self.old, self.old('ada', 500))

    def test_a_rename_needs_its_declaration(self):
        self.assert_refused("ph_renamed = {'sum': 'cents'}; .* name 'sum' in ph_dropped",
                            version(OWNER, CENTS), self.stored)
        keeper = Keeper(self.new)
        self.assertEqual(keeper.load(self.stored), self.new('ada', 500))
        self.assertEqual(unpackb(keeper.save()), {'owner': 'ada', 'cents': 500})

    def test_the_old_class_refuses_the_new_name_after_a_rollback(self):
        stored = saved(self.new, self.new('ada', 500))
        self.assert_refused("ph_renamed = {'cents': 'sum'}", self.old, stored)
        prepared = version(OWNER, SUM, ph_renamed={'cents': 'sum'})
        self.assertEqual(Keeper(prepared).load(stored).sum, 500)

    def test_a_deletion_followed_by_an_addition(self):
        keeper = Keeper(version(OWNER))
        keeper.load(self.stored)
        stored = keeper.save()
        self.assertEqual(Keeper(version(OWNER, ('note', str, 'new'))).load(stored).note, 'new')
        self.assert_refused("'sum' in ph_dropped", version(OWNER, ('visits', int, 1)), stored)
        keeper = Keeper(version(OWNER, ('visits', int, 1), ph_dropped='sum'))
        keeper.load(stored)
        self.assertEqual(unpackb(keeper.save()), {'owner': 'ada', 'visits': 1})

    def test_only_a_value_of_the_missing_type_is_a_doubt(self):
        line = version(CENTS)
        for hint, fitting, others in [
                (int, [1, 2.0], ['1', 2.5, True, None, [1]]), (float, [1, 2.5], ['a']), (bool, [True], [1]),
                (str | None, ['a', None], [1]), (Any, [1, None, {}], []), (Literal['a'], ['a'], ['b']),
                (Colour, ['red'], ['blue']), (Decimal, ['1.5', 2], ['tea', None]),
                (datetime, [1, '2030-01-01'], ['tea']), (list[int], [[], [1], [2.5, 1]], [['a'], 1, {}]),
                (tuple[str, int], [['a', 1]], [['a']]), (dict[str, int], [{}, {'a': 1}], [{'a': 'b'}, []]),
                (line, [{'cents': 2.5}], [{'other': 1}, 1]), (list[line], [[{'cents': 1}]], [[1]])]:
            cls = version(OWNER, ('added', hint, None))
            for value in fitting:
                with self.subTest(hint=hint, fitting=value):
                    self.assert_refused('ph_renamed', cls, packb({'owner': 'ada', 'gone': value}))
            for value in others:
                with self.subTest(hint=hint, other=value):
                    self.assertEqual(Keeper(cls).load(packb({'owner': 'ada', 'gone': value})), cls('ada'))

    def test_each_unknown_field_is_compared_with_each_missing_one(self):
        self.assert_refused("{'sum': 'cents'}", version(OWNER, ('tags', list, []), CENTS),
                            packb({'owner': 'ada', 'note': 'a', 'sum': 5}))

    def test_at_any_depth(self):
        other = make_dataclass('Other', [('flag', bool)])
        for hint, wrap in [(lambda cls: list[cls], lambda one: [one]),
                           (lambda cls: dict[str, cls | None], lambda one: {'a': one}),
                           (lambda cls: other | cls, lambda one: one),
                           (lambda cls: list[other] | list[cls], lambda one: [one])]:
            with self.subTest(hint(self.old)):
                stored = saved(hint(self.old), wrap(self.old('ada', 500)))
                self.assert_refused('ph_renamed', hint(version(OWNER, CENTS)), stored)
                self.assertEqual(Keeper(hint(self.new)).load(stored), wrap(self.new('ada', 500)))

    def test_a_named_tuple(self):
        class Undeclared(NamedTuple):
            owner: str
            cents: int = 0

        class Declared(Undeclared):
            ph_renamed = {'sum': 'cents'}

        self.assertRaisesRegex(ValueError, 'ph_renamed', Keeper(initial=Undeclared('')).load, self.stored)
        self.assertEqual(Keeper(initial=Declared('')).load(self.stored), ('ada', 500))

    def test_the_only_field_and_one_without_a_default(self):
        stored = packb({'sum': 5})
        self.assert_refused('ph_bare_value or ph_renamed', version(CENTS), stored)
        for declared in {}, {'ph_dropped': '*'}, {'ph_bare_value': 'cents'}:
            cls = version(CENTS, ph_renamed={'sum': 'cents'}, **declared)
            self.assertEqual(Keeper(cls).load(stored), cls(5))
        self.assert_refused("cents: is missing; .* ph_renamed = {'sum': 'cents'}",
                            make_dataclass('Account', [('owner', str), ('cents', int)]), self.stored)

    def test_both_names_need_a_choice(self):
        stored = packb({'owner': 'ada', 'sum': 10, 'cents': 500})
        self.assert_refused("both 'sum' and 'cents'.* ph_dropped", self.new, stored)
        for dropped, cents in ('sum', 500), ('cents', 10):
            keeper = Keeper(version(OWNER, CENTS, ph_renamed={'sum': 'cents'}, ph_dropped=dropped))
            keeper.load(stored)
            self.assertEqual(unpackb(keeper.save()), {'owner': 'ada', 'cents': cents})

    def test_a_mistaken_declaration(self):
        for renamed in 'sum', {'cents': 'sum'}, {'sum': 'cent'}, {'owner': 'cents'}:
            cls = version(OWNER, CENTS, ph_renamed=renamed)
            self.assertRaisesRegex(TypeError, 'ph_renamed of Account', Keeper, cls)

    def test_keys_that_differ_only_in_unknown_fields(self):
        new, old = version(OWNER, SUM, frozen=True), version(OWNER, frozen=True)
        merging = version(OWNER, frozen=True, ph_dropped='sum')
        keys = new('ada', 1), new('ada', 2)
        for hint, value in (lambda cls: set[cls], {*keys}), (lambda cls: dict[cls, int], dict.fromkeys(keys)):
            stored = saved(hint(new), value)
            self.assert_refused("differ only in unknown fields, such as 'sum'", hint(old), stored)
            self.assertEqual(list(Keeper(hint(merging)).load(stored)), [merging('ada')])
        self.assertEqual(Keeper(set[old]).load(packb([{'owner': 'ada'}] * 2)), {old('ada')})


class ListTest(DoubtTest):
    FIELDS = ('visits', int, 0), ('paid', list[int], []), ('note', str, '')

    def test_one_fitting_element_for_each_field_needs_no_declaration(self):
        cls = version(*self.FIELDS)
        for stored in [1, [2], 'a'], [None, [], 'a'], []:
            self.assertEqual(Keeper(cls).load(packb(stored)), cls(*stored))

    def test_another_list_needs_one(self):
        plain, by_position = version(*self.FIELDS), version(*self.FIELDS, ph_by_position=True)
        for stored in [500], [1, [2]], ['a', [2], 3]:
            self.assert_refused('declare ph_bare_value; .* ph_by_position = True', plain, packb(stored))
            self.assertEqual(Keeper(by_position).load(packb(stored)), by_position(*stored))
        for stored in [1, 2], [1, [2], 'a', 4]:
            for cls in plain, by_position:
                self.assert_refused('ph_bare_value', cls, packb(stored))

    def test_with_other_declarations(self):
        cls = version(*self.FIELDS, ph_by_position=True, ph_bare_value='paid')
        self.assertRaisesRegex(TypeError, 'cannot have both', Keeper, cls)
        cls = version(*self.FIELDS, ph_by_position=True, ph_dropped='*')
        self.assertEqual(Keeper(cls).load(packb([500])), cls(500))

    def test_a_named_tuple_of_release_0_2(self):
        class Point(NamedTuple):
            x: int
            y: int = 0

        self.assertEqual(Keeper(initial=Point(0)).load(packb([2.5, 'a'])), Point(2.5, 'a'))
        self.assertRaisesRegex(ValueError, 'ph_by_position', Keeper(initial=Point(0)).load, packb([1]))


class BareValueTest(DoubtTest):
    def customer(self, hint, **declared):
        return version(('seats', hint, {}), ('visits', int, 0), ph_bare_value='seats', **declared)

    def test_a_map_that_fits_both_readings(self):
        for hint, stored in [(dict, {'seats': {'ada': 1}, 'visits': 2, 'opera': 5}),
                             (dict[str, int], {'visits': 2, 'opera': 5})]:
            self.assert_refused("ph_bare_value .* name 'opera' in ph_dropped", self.customer(hint),
                                packb(stored))
            self.assertEqual(Keeper(self.customer(hint, ph_dropped='opera')).load(packb(stored)).visits, 2)
            cured = version(('all_seats', hint, {}), ('visit_count', int, 0), ph_bare_value='all_seats')
            self.assertEqual(Keeper(cured).load(packb(stored)), cured(stored))
        self.assert_refused('remove ph_bare_value', self.customer(dict), packb({'visits': 2}))

    def test_a_map_that_fits_one_reading(self):
        cls = self.customer(dict[str, list[int]])
        self.assertEqual(Keeper(cls).load(packb({'visits': [2]})), cls({'visits': [2]}))
        self.assertEqual(Keeper(cls).load(packb({'visits': 2})), cls({}, 2))

    def test_the_struct_of_release_0_4_needs_no_declaration(self):
        cls = self.customer(dict)
        for visits in 2, None, [1]:
            self.assertEqual(Keeper(cls).load(packb({'seats': {'a': 1}, 'visits': visits})),
                             cls({'a': 1}, visits))


@dataclass
class Limits:
    limit: int = 9000
    cents: int = 0


@processhub.worker('limited')
class Limited:
    def __init__(self):
        self.state = Limits(cents=500)


class MoveTest(unittest.TestCase):
    def test_a_moved_state_has_its_field_names(self):
        node = FakeNode(__file__)
        self.addCleanup(node.close)
        node.greet()
        node.step('create', 1, 'a', 'limited', b'', False, False)
        (_, _, moved), = node.step('save', 1, False, True)
        self.assertEqual(unpackb(moved), {'limit': 9000, 'cents': 500})
        self.assertEqual(Keeper(version(CENTS)).load(moved).cents, 500)

"""A state is restored in place."""

import collections
import copy
import unittest
from dataclasses import dataclass
from typing import Any, NamedTuple

import numpy

from state_support import typed
from processhub.restoring import Snapshot, assign


@dataclass(frozen=True)
class Price:
    cents: int


@dataclass(slots=True)
class Shop:
    orders: dict
    tags: set
    pair: tuple
    price: Price


def make_shop():
    return Shop({'a': [1], 'b': [{'n': 2}], 'c': collections.Counter('xx')}, {'new'}, (1, [2]), Price(1))


def containers(shop):
    return [shop, shop.orders, shop.orders['b'], shop.orders['b'][0], shop.orders['c'], shop.tags,
            shop.pair[1]]


def change(shop):
    del shop.orders['a']
    shop.orders['b'][0]['n'] = 3
    shop.orders['b'].append(4)
    shop.orders['c'].update('xy')
    shop.tags.add('old')
    shop.pair[1].clear()
    shop.price = Price(2)


class Layer(NamedTuple):
    weights: Any
    recent: collections.deque


def make_model():
    return [Layer(numpy.zeros(2), collections.deque([[1]], maxlen=2)), Price(numpy.ones(2))]


class RestoringTest(unittest.TestCase):
    def check(self, shop, before):
        self.assertEqual(repr(shop), repr(make_shop()))  # also the order of keys
        self.assertEqual(list(map(id, containers(shop))), list(map(id, before)))

    def test_assign_keeps_the_containers(self):
        shop = make_shop()
        before = containers(shop)
        change(shop)
        frozen = shop.price
        self.check(assign(shop, make_shop(), set()), before)
        self.assertEqual(frozen, Price(2))

    def test_assign_separates_aliases_and_replaces_other_types(self):
        shared, wanted = [0], [[1], [2], {'a': 1}, None, [3]]
        self.assertEqual(assign([shared, shared, [], {}], copy.deepcopy(wanted), set()), wanted)

    def test_a_snapshot_returns_objects_to_their_places(self):
        shop = make_shop()
        before, snapshot = containers(shop), Snapshot(shop)
        change(shop)
        shop.orders['b'].reverse()
        shop.orders = {}
        self.check(snapshot.roll_back(), before)

    def test_arrays_deques_and_named_tuples(self):
        for takes_snapshot in True, False:
            model = make_model()
            snapshot, (weights, recent) = Snapshot(model), model[0]
            weights += 1
            recent.extend([[2], [3]])
            restored = snapshot.roll_back() if takes_snapshot else assign(model, make_model(), set())
            self.assertEqual(typed(restored), typed(make_model()))
            self.assertIs(restored[0].weights, weights)
            self.assertIs(restored[0].recent, recent)

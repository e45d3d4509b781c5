"""An older class edits nested lists at random. The newer class has marked each element with its serial."""

import copy
import itertools
import random
import unittest
from dataclasses import asdict, dataclass, fields, replace

from msgpack import packb, unpackb

from state_support import Keeper


@dataclass
class Part:
    count: int
    serial: int


@dataclass
class Line:
    sku: str
    count: int
    serial: int
    inner: list[Part]


@dataclass
class Order:
    id: int
    count: int
    serial: int
    inner: list[Line]


@dataclass
class Shop:
    inner: list[Order]


class Editor(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self.serials = itertools.count(1)

    def make(self, cls, *inner):
        serial = next(self.serials)
        values = {'id': serial, 'sku': str(serial), 'count': self.randrange(2), 'serial': serial,
                  'inner': [self.make(*inner) for _ in range(self.randrange(4) if inner else 0)]}
        return cls(*(values[field.name] for field in fields(cls)))

    def edit(self, items, classes):
        kind = self.randrange(12)
        if kind == 0 or not items:
            return items.insert(self.randrange(len(items) + 1), self.make(*classes))
        at = self.randrange(len(items))
        if kind == 1:
            items[at] = self.make(*classes)
        elif kind == 2:
            del items[at]
        elif kind == 3:
            items.sort(key=lambda item: item.count)
        elif kind == 4:
            items.reverse()
        elif kind == 5:
            items[at].count += 1
        elif kind == 6:
            items[at] = replace(items[at], count=items[at].count + 1)
        elif kind == 7:
            items[at] = copy.deepcopy(items[at])
        elif classes[1:]:
            self.edit(items[at].inner, classes[1:])


def elements_of(form):
    for element in form.get('inner', ()):
        yield element
        yield from elements_of(element)


class NewerElementsTest(unittest.TestCase):
    def test_each_new_field_has_its_own_value_or_the_default(self):
        kept = []
        for seed in range(500):
            editor = Editor(seed)
            stored = asdict(editor.make(Shop, Order, Line, Part))
            marked = {one.setdefault('mark', one['serial']) for one in elements_of(stored)}
            data = packb(stored)
            for _ in range(editor.randint(1, 2)):
                keeper = Keeper(Shop)
                shop = keeper.load(data)
                for _ in range(editor.randint(1, 3)):
                    for _ in range(editor.randrange(5)):
                        editor.edit(shop.inner, (Order, Line, Part))
                    data = keeper.save()
                self.assertEqual(Keeper(Shop).load(data), shop, seed)
            for one in elements_of(unpackb(data)):
                self.assertEqual(one.get('mark', one['serial']), one['serial'], seed)
                if one['serial'] in marked:
                    self.assertTrue('mark' in one or 'id' not in one, seed)
                    kept.append('mark' in one)
        self.assertGreater(kept.count(True), 5 * kept.count(False))

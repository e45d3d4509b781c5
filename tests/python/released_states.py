"""Hints and values for state_versions_test.py. With release 0.2 on the path, this prints what it stores:

    git archive 338dcdf5 tools/python | tar -x -C /tmp
    PYTHONPATH=/tmp/tools/python python3 tests/python/released_states.py > tests/python/released_states.json
"""

import enum
import json
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any, Literal, NewType, Optional

import processhub
from processhub.encoding import encoder
from processhub.worker_type import WorkerType


class Colour(enum.Enum):
    RED = 'red'
    BLUE = 'blue'


@dataclass(frozen=True)
class Seat:
    row: int
    place: int


@dataclass
class Cat:
    lives: int


@dataclass
class Dog:
    tricks: list[str]


@dataclass
class Puppy(Dog):
    weeks: int


@dataclass
class Shop:
    price: float = 3
    name: str = None
    colour: Colour = Colour.BLUE
    mode: Literal['a', 'b'] = 'b'
    opened: datetime = datetime(2030, 1, 1, 0, 0, 0, 5, timezone.utc)
    tags: set[int] = field(default_factory=lambda: {1})
    pair: tuple[int, bytes] = (1, b'\xff')
    grid: dict[tuple[int, int], Cat] = field(default_factory=lambda: {(1, 2): Cat(9)})
    facts: Any = field(default_factory=lambda: {'a': [1, None, 2.5]})
    branch: Optional['Shop'] = None
    count: int = field(init=False, default=7)


# Release 0.2 loads these as they were.
UNTAGGED = {
    'dict': (None, {'total': 5, 7: [None, 1.5, b'\xff', 'a\udcff'], (1, 2): True}),
    'dataclass': (Shop, Shop(branch=Shop(2.5, 'tea'))),
    'annotated': (dict[str, list[Cat]], {'a': [Cat(1), None]}),
    'scalar union': (list[float | int | str | None], [1, 1.0, 'a', None]),
    'mixed union': (list[Cat | int | None], [Cat(1), 2, None]),
    'literal': (list[Colour | Literal['auto']], [Colour.RED, 'auto']),
    'new type': (list[Colour | NewType('Name', str)], [Colour.RED, 'ada']),
    'distinct forms': (list[int | Colour | list[int] | dict[str, int]], [1, Colour.RED, [1], {'a': 1}]),
}
TAGGED = {'classes': (list[Cat | Dog], [Dog(['sit']), Cat(9)])}
# Release 0.2 stores the first but cannot load it, and loads the second as a Dog.
FAULTY = {'key': (dict[Seat, str], {Seat(1, 2): 'ada'}), 'subclass': (list[Dog], [Puppy([], 8)])}


def worker_type(hint):
    members = {'__annotations__': {'state': hint} if hint else {}}
    return WorkerType(processhub.worker('w')(type('W', (), members)))


def main():
    stored = {}
    for name, (hint, value) in {**UNTAGGED, **TAGGED, **FAULTY}.items():
        released = worker_type(hint)
        worker = released.construct(b'')
        worker.state = value
        stored[name] = released.encode_state(worker, encoder()).hex()
    print(json.dumps(stored, indent=2))


if __name__ == '__main__':
    main()

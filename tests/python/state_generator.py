"""Seeded hints of release 0.2, and values that often contradict them. Imports nothing from processhub."""

import collections
import dataclasses
import enum
import typing
from datetime import datetime, timezone

Status = enum.Enum('Status', {'OPEN': 'open', 'PAID': 'paid'}, type=str)
Rank = enum.IntEnum('Rank', 'LOW HIGH')
Rights = enum.Flag('Rights', 'READ WRITE')
Mixed = enum.Enum('Mixed', {'ONE': 1, 'TEXT': 'a', 'PAIR': (1, 2), 'NONE': None})
Point = collections.namedtuple('Point', 'a b')
LEAVES = {int: [0, 1, 2], float: [1.0, 2.5], str: ['a', 'paid', 'LOW'], bytes: [b'a'], bool: [True],
          type(None): [None], typing.Any: [1, 'a', Point(1, 2)], typing.NewType('Name', str): ['a'],
          datetime: [datetime(2030, 1, 1, tzinfo=timezone.utc)], typing.Literal['a', 1]: ['a', 1],
          **{cls: list(cls) for cls in (Status, Rank, Rights, Mixed)}}
COLLECTIONS = list, tuple, set, frozenset


def some_hint(random, depth):
    if depth == 0 or random.random() < 0.2:
        return random.choice(list(LEAVES))
    hints = tuple(some_hint(random, depth - 1) for _ in range(random.randint(1, 3)))
    if random.random() < 0.25:
        members = random.choice([{}, {'__post_init__': lambda self: None}])
        return dataclasses.make_dataclass(f'Record{random.getrandbits(32)}', zip('abc', hints), frozen=True,
                                          namespace=members)
    one = hints[0]
    return random.choice([list[one], set[one], frozenset[one], typing.Sequence[one], tuple[one, ...],
                          tuple[hints], dict[one, hints[-1]], typing.Optional[one], typing.Union[hints],
                          typing.Union[hints]])


def some_value(random, hint):
    """Raises TypeError if a key or an element of a set is not hashable."""
    if random.random() < 0.15:
        return some_value(random, some_hint(random, random.randint(0, 1)))
    if hint in LEAVES:
        return random.choice(LEAVES[hint])
    cls, hints = typing.get_origin(hint), typing.get_args(hint)
    if cls is typing.Union:
        return some_value(random, random.choice(hints))
    if cls is None:
        fields = {one.name: some_value(random, one.type) for one in dataclasses.fields(hint)}
        if random.random() < 0.2:
            other = dataclasses.make_dataclass(f'Other{random.getrandbits(32)}', [*fields, 'd'], frozen=True,
                                               bases=random.choice([(), (hint,)]))
            return other(**fields, d=some_value(random, int))
        return random.choice([hint(**fields), hint(**fields), fields, tuple(fields.values())])
    count = random.randint(0, 2)
    if cls is dict:
        return {some_value(random, hints[0]): some_value(random, hints[1]) for _ in range(count)}
    hints = hints if cls is tuple and ... not in hints else hints[:1] * count
    cls = cls if cls in COLLECTIONS and random.random() < 0.7 else random.choice(COLLECTIONS)
    return cls(some_value(random, one) for one in hints)

"""The topics of a Client: its patterns, how far it has read each publisher, and the bounded queue that
next_message() reads. Used by the client's thread. core/node/client_topics.hpp is the counterpart in C++."""

import collections
import dataclasses
import time
from typing import Any, Callable, Iterable

import msgpack

from processhub.encoding import TEXT_ERRORS, decode, reason_of
from processhub.errors import Error
from processhub.topics import Missed, PatternTree

MOST_NUMBERS = 100_000  # topics whose messages are counted
MOST_QUEUED_BYTES = 64 << 20
MOST_LOSS_BYTES = 1 << 20
ENTRY_BYTES = 96  # what a loss costs beyond its text
QUEUED_BYTES = 256  # the same for a publication in the queue

Node = tuple[str, int]
Key = tuple[Node | None, bool, str]  # publisher, reliable, topic
OnMissed = Callable[[Missed], object]
Queued = tuple[int, str, bytes, bytes, Node, int, int, bool]  # its size, then TopicMessage, not yet decoded

# What was published. `body`: its fields in their order; `publisher`: name and incarnation of a node;
# `missed`: how many under this topic were lost right before.
TopicMessage = collections.namedtuple('TopicMessage', 'topic message body publisher number missed reliable')


class LossCounts:
    """A bounded multiset of losses. Beyond its limit, new topics share one inexact entry for each publisher
    and kind."""

    def __init__(self) -> None:
        self._counts: collections.OrderedDict[Key, int] = collections.OrderedDict()
        self._bytes = 0

    def __bool__(self) -> bool:
        return bool(self._counts)

    def has_room_for(self, key: Key) -> bool:
        return key in self._counts or self._bytes + ENTRY_BYTES + len(key[2]) <= MOST_LOSS_BYTES

    def add(self, key: Key, count: int) -> None:
        """An empty topic is inexact. There, the unknown count 0 absorbs every bound."""
        if not self.has_room_for(key):
            key = key[0], key[1], ''
        if key in self._counts:
            count = count and self._counts[key] and count + self._counts[key]
        else:
            self._bytes += ENTRY_BYTES + len(key[2])
        self._counts[key] = count

    def add_evicting(self, key: Key, count: int) -> None:
        """Stays exact, and forgets the oldest topics instead: they may never be used again."""
        while not self.has_room_for(key):
            self.take_oldest()
        self.add(key, count)

    def take_count(self, key: Key) -> int:
        if key not in self._counts:
            return 0
        self._bytes -= ENTRY_BYTES + len(key[2])
        return self._counts.pop(key)

    def take_oldest(self) -> Missed:
        publisher, reliable, topic = key = next(iter(self._counts))
        return Missed(topic, publisher, self.take_count(key), reliable, bool(topic))


@dataclasses.dataclass(slots=True)
class _Last:
    """The newest publication on one topic."""

    topic: str
    number: int = 0
    came: float = 0.0
    reported: int = 0  # by gaps, since then


@dataclasses.dataclass(slots=True)
class _Stream:
    """The publications of one publisher and kind."""

    who: Node
    order: int = 0
    topics: dict[bytes, _Last] = dataclasses.field(default_factory=dict)


def _gaps_in(replay: bytes) -> Iterable[tuple[Node | None, bool, int, int, list[Any]]]:
    """A message names each node once, and then refers to it by number."""
    _, _, news, lost = [*decode(replay), [], [], [], []][:4]
    nodes = [tuple(one[6]) for one in news if isinstance(one[6], list)]
    for node, reliable, after, upto, counts, *_ in lost:
        if isinstance(node, list):
            nodes.append(tuple(node))
            node = len(nodes) - 1
        yield None if node is None else nodes[node], reliable, after, upto, counts


def _distinct(functions: list[OnMissed]) -> Iterable[OnMissed]:
    try:
        return dict.fromkeys(functions)
    except TypeError:  # a callable object need not be hashable
        return {id(function): function for function in functions}.values()


class Subscriptions:
    """A Session passes it what arrives. It calls the program's `on_missed` functions only in take()."""

    def __init__(self) -> None:
        self.since: dict[str, float] = {}  # by pattern
        self._tree: PatternTree | None = None  # of `since`; built on first use
        self.drops = 0  # publications that were dropped here, and that no node has counted yet
        self._on_missed: dict[str, OnMissed] = {}  # by pattern
        self._streams: dict[tuple[tuple[bytes, int], bool], _Stream] = {}  # by publisher and kind, as sent
        self._numbers = 0  # topics in all streams
        self._node_reports_losses = False
        # None in the queue: reports are due.
        self._queue: collections.deque[Queued | None] = collections.deque()
        self._bytes = 0
        self._unreported, self._unrepeated = LossCounts(), LossCounts()
        self._has_dropped = False  # `_unrepeated` may have entries
        self._unreadable: LossCounts | None = None  # take() adds them to `missed`
        self._due_reports: collections.deque[tuple[OnMissed, Missed]] = collections.deque()

    def __bool__(self) -> bool:
        """Whether take() has something to do."""
        return bool(self._queue or self._due_reports)

    def is_half_full(self) -> bool:
        return self._bytes >= MOST_QUEUED_BYTES // 2

    def want(self, patterns: set[str], asked: float, on_missed: dict[str, OnMissed]) -> None:
        self.since = {pattern: self.since.get(pattern, asked) for pattern in patterns}
        self._tree = None
        self._on_missed = {pattern: one for pattern, one in self._on_missed.items() if pattern in patterns}
        self._on_missed.update(on_missed)

    def resume_arguments(self, greeted: float) -> list[Any]:
        """For a node whose hello came at `greeted`, so that it goes on where the last one stopped."""
        ages = [int((greeted - since) * 1e6) for since in self.since.values()]
        had = [[*one.who, one.order] for (_, reliable), one in self._streams.items()
               if reliable and one.order]
        return [[*self.since], False, [], ages, had]

    def on_new_session(self, reports_losses: bool) -> None:
        """After its node has the patterns. An older node reports a loss only with a later publication."""
        if self.since:
            self._report((None, False, ''), 0)
            if not (self._node_reports_losses and reports_losses):
                self._report((None, True, ''), 0)
        self._node_reports_losses = reports_losses

    def on_news(self, body: bytes, reports_losses: bool) -> None:
        """It runs for each publication, so the usual case calls no other method."""
        fields = msgpack.unpackb(body, raw=True, use_list=False)
        topic, message, content, number, order, reliable, publisher, missed = fields[:8]
        stream = self._streams.get((publisher, reliable)) or self._stream_of(publisher, reliable)
        if order <= stream.order:
            return  # two nodes sent it
        stream.order = order
        last = stream.topics.get(topic) or self._last_of(stream, topic)
        if 0 < last.number < number and (number == last.number + 1 or self._is_wanted_since(last)):
            missed = number - last.number - 1
        if missed > last.reported and not reports_losses:
            self._report((stream.who, reliable, last.topic), missed - last.reported)
        last.number, last.came, last.reported = number, time.monotonic(), 0
        if self._bytes >= MOST_QUEUED_BYTES:
            return self._drop((stream.who, reliable, last.topic), missed)
        if self._has_dropped:
            missed += self._unrepeated.take_count((stream.who, reliable, last.topic))
            self._has_dropped = bool(self._unrepeated)
        size = QUEUED_BYTES + len(body)
        self._queue.append((size, last.topic, message, content, stream.who, number, missed, reliable))
        self._bytes += size

    def on_replay(self, body: bytes) -> None:
        for who, reliable, after, upto, counts in _gaps_in(body):
            stream = self._stream_of((who[0].encode(), who[1]), reliable) if who else None
            if stream and upto:
                had = stream.order
                if had >= upto:
                    continue
                stream.order = upto
                if had > after:  # another node has delivered or reported a part of the gap
                    counts = [['', upto - had]]
            for topic, count, *_ in counts:
                self._report((who, reliable, topic), count)
                if stream and topic:
                    self._last_of(stream, topic.encode('utf-8', TEXT_ERRORS)).reported += count

    def take(self) -> TopicMessage | None:
        """The next publication, after the reports of the losses before it. A publication that cannot be
        decoded raises an Error, and is a loss."""
        while self._queue or self._due_reports:
            if self._due_reports:
                on_missed, report = self._due_reports.popleft()
                on_missed(report)
            elif entry := self._queue.popleft():
                size, topic, message, content, who, number, missed, reliable = entry
                self._bytes -= size
                name = message.decode('utf-8', TEXT_ERRORS)
                if self._unreadable is not None:
                    missed += self._unreadable.take_count((who, reliable, topic))
                    self._unreadable = self._unreadable or None
                try:
                    return TopicMessage(topic, name, decode(content), who, number, missed, reliable)
                except (ValueError, TypeError) as why:
                    self._lose_unreadable((who, reliable, topic), missed)
                    what = f'the body of {name[:200]!r} on the topic {topic!r} from node {who[0]}'
                    raise Error('no_such_message', f'{what} is not valid msgpack: {reason_of(why)}') from None
            else:
                self._take_reports()
        return None

    def _take_reports(self) -> None:
        while self._unreported:
            self._make_due(self._unreported.take_oldest())

    def _make_due(self, missed: Missed) -> None:
        """Each function gets it once, as a publication comes once for all patterns."""
        patterns = self._matching(missed.topic) if missed.exact else self._on_missed
        functions = _distinct([self._on_missed[one] for one in patterns if one in self._on_missed])
        self._due_reports.extend((function, missed) for function in functions)

    def _matching(self, topic: str) -> list[str]:
        if self._tree is None:
            self._tree = PatternTree(self.since)
        return self._tree.matching(topic)

    def _lose_unreadable(self, key: Key, missed: int) -> None:
        self.drops += 1
        self._make_due(Missed(key[2], key[0], 1, key[1], True))
        self._unreadable = self._unreadable or LossCounts()
        self._unreadable.add_evicting(key, 1 + missed)

    def _stream_of(self, publisher: tuple[bytes, int], reliable: bool) -> _Stream:
        return self._streams.setdefault((publisher, reliable), _Stream((publisher[0].decode(), publisher[1])))

    def _last_of(self, stream: _Stream, topic: bytes) -> _Last:
        if topic not in stream.topics:
            if self._numbers >= MOST_NUMBERS:
                self._numbers = 0
                for one in self._streams.values():
                    one.topics.clear()
            self._numbers += 1
            stream.topics[topic] = _Last(topic.decode('utf-8', TEXT_ERRORS))
        return stream.topics[topic]

    def _is_wanted_since(self, last: _Last) -> bool:
        """What is published between two subscriptions is not missed."""
        return any(self.since[pattern] <= last.came for pattern in self._matching(last.topic))

    def _report(self, key: Key, count: int) -> None:
        if not self._unreported:
            self._queue.append(None)
        self._unreported.add(key, count)

    def _drop(self, key: Key, missed: int) -> None:
        self.drops += 1
        self._has_dropped = True
        self._report(key, 1)
        self._unrepeated.add_evicting(key, 1 + missed)

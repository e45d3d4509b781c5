"""The topics of a Client: its patterns, how far it has read each publisher, and the bounded queue that
next_message() reads. Used by the client's thread. core/node/client_topics.hpp is the counterpart in C++."""

import collections
import time
from typing import Any, Callable, Iterable

import msgpack

from processhub.encoding import decode
from processhub.topics import Missed, concerns, matches

MOST_NUMBERS = 100_000  # topics whose messages are counted
MOST_QUEUED_BYTES = 64 << 20
MOST_LOSS_BYTES = 1 << 20
ENTRY_BYTES = 96  # what an entry costs beyond its text

Node = tuple[str, int]
Key = tuple[Node | None, bool, str]  # publisher, reliable, topic
OnMissed = Callable[[Missed], object]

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

    def take_count(self, key: Key) -> int:
        if key not in self._counts:
            return 0
        self._bytes -= ENTRY_BYTES + len(key[2])
        return self._counts.pop(key)

    def take_oldest(self) -> Missed:
        publisher, reliable, topic = key = next(iter(self._counts))
        return Missed(topic, publisher, self.take_count(key), reliable, bool(topic))


def _gaps_in(replay: bytes) -> Iterable[tuple[Node | None, bool, int, int, list[Any]]]:
    """A message names each node once, and then refers to it by number."""
    _, _, news, lost = [*decode(replay), [], [], [], []][:4]
    nodes = [tuple(one[6]) for one in news if isinstance(one[6], list)]
    for node, reliable, after, upto, counts, *_ in lost:
        if isinstance(node, list):
            nodes.append(tuple(node))
            node = len(nodes) - 1
        yield None if node is None else nodes[node], reliable, after, upto, counts


class Subscriptions:
    """A Session passes it what arrives. It calls the program's `on_missed` functions only in take()."""

    def __init__(self) -> None:
        self.since: dict[str, float] = {}  # by pattern
        self.drops = 0  # publications that the queue has dropped, and no node has counted yet
        self._on_missed: dict[str, OnMissed] = {}  # by pattern
        self._orders: dict[tuple[Node, bool], int] = {}
        self._numbers: dict[Key, tuple[int, float, int]] = {}  # the last one, its time, and reported since
        self._node_reports_losses = False
        # None in the queue: reports are due.
        self._queue: collections.deque[tuple[bytes, int] | None] = collections.deque()
        self._bytes = 0
        self._unreported, self._unrepeated = LossCounts(), LossCounts()
        self._due_reports: collections.deque[tuple[OnMissed, Missed]] = collections.deque()

    def __bool__(self) -> bool:
        """Whether take() has something to do."""
        return bool(self._queue or self._due_reports)

    def is_half_full(self) -> bool:
        return self._bytes >= MOST_QUEUED_BYTES // 2

    def want(self, patterns: set[str], asked: float, on_missed: dict[str, OnMissed]) -> None:
        self.since = {pattern: self.since.get(pattern, asked) for pattern in patterns}
        self._on_missed = {pattern: one for pattern, one in self._on_missed.items() if pattern in patterns}
        self._on_missed.update(on_missed)

    def resume_arguments(self, greeted: float) -> list[Any]:
        """For a node whose hello came at `greeted`, so that it goes on where the last one stopped."""
        ages = [int((greeted - since) * 1e6) for since in self.since.values()]
        had = [[*who, order] for (who, reliable), order in self._orders.items() if reliable]
        return [[*self.since], False, [], ages, had]

    def on_new_session(self, reports_losses: bool) -> None:
        """After its node has the patterns. An older node reports a loss only with a later publication."""
        if self.since:
            self._report((None, False, ''), 0)
            if not (self._node_reports_losses and reports_losses):
                self._report((None, True, ''), 0)
        self._node_reports_losses = reports_losses

    def on_news(self, body: bytes, reports_losses: bool) -> None:
        topic, _, _, number, order, reliable, publisher, missed = msgpack.unpackb(body, raw=True)[:8]
        who = publisher[0].decode(), publisher[1]
        if order <= self._orders.get((who, reliable), 0):
            return  # two nodes sent it
        self._orders[who, reliable] = order
        key = who, reliable, topic.decode()
        last, then, reported = self._last(key)
        self._numbers[key] = number, time.monotonic(), 0
        if 0 < last < number and (number == last + 1 or self._is_wanted_since(key[2], then)):
            missed = number - last - 1
        if missed > reported and not reports_losses:
            self._report(key, missed - reported)
        if self._bytes >= MOST_QUEUED_BYTES:
            return self._drop(key, missed)
        self._queue.append((body, missed + self._unrepeated.take_count(key)))
        self._bytes += ENTRY_BYTES + len(body)

    def on_replay(self, body: bytes) -> None:
        for who, reliable, after, upto, counts in _gaps_in(body):
            if who and upto:
                had = self._orders.get((who, reliable), 0)
                if had >= upto:
                    continue
                self._orders[who, reliable] = upto
                if had > after:  # another node has delivered or reported a part of the gap
                    counts = [['', upto - had]]
            for topic, count, *_ in counts:
                key = who, reliable, topic
                self._report(key, count)
                if topic:
                    last, then, reported = self._last(key)
                    self._numbers[key] = last, then, reported + count

    def take(self) -> TopicMessage | None:
        """The next publication, after the reports of the losses before it."""
        while self:
            if self._due_reports:
                on_missed, missed = self._due_reports.popleft()
                on_missed(missed)
            elif entry := self._queue.popleft():
                self._bytes -= ENTRY_BYTES + len(entry[0])
                return _message(*entry)
            else:
                self._take_reports()
        return None

    def _take_reports(self) -> None:
        while self._unreported:
            missed = self._unreported.take_oldest()
            functions: list[OnMissed] = []  # each once, as a publication comes once for all patterns
            for pattern, function in self._on_missed.items():
                if function not in functions and concerns(missed, pattern):
                    functions.append(function)
            self._due_reports.extend((function, missed) for function in functions)

    def _last(self, key: Key) -> tuple[int, float, int]:
        if len(self._numbers) >= MOST_NUMBERS:
            self._numbers.clear()
        return self._numbers.get(key, (0, 0.0, 0))

    def _is_wanted_since(self, topic: str, then: float) -> bool:
        """What is published between two subscriptions is not missed."""
        return any(since <= then and matches(pattern, topic) for pattern, since in self.since.items())

    def _report(self, key: Key, count: int) -> None:
        if not self._unreported:
            self._queue.append(None)
        self._unreported.add(key, count)

    def _drop(self, key: Key, missed: int) -> None:
        self.drops += 1
        self._report(key, 1)
        while not self._unrepeated.has_room_for(key):  # a topic that is never used again must make room
            self._unrepeated.take_oldest()
        self._unrepeated.add(key, 1 + missed)


def _message(body: bytes, missed: int) -> TopicMessage:
    topic, message, content, number, _, reliable, publisher = msgpack.unpackb(body, raw=True)[:7]
    return TopicMessage(topic.decode(), message.decode(), decode(content) if content else None,
                        (publisher[0].decode(), publisher[1]), number, missed, reliable)

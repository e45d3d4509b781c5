"""Topic patterns, and reports of lost publications. `*` is one token, and `>` at the end is one or more."""

import dataclasses
import re

MISSED = 'ph.missed'  # the message that carries a Missed to a worker


def matches(pattern: str, topic: str) -> bool:
    tokens = ({'*': '[^.]+', '>': '.+'}.get(token, re.escape(token)) for token in pattern.split('.'))
    return re.fullmatch(r'\.'.join(tokens), topic) is not None


@dataclasses.dataclass(frozen=True)
class Missed:
    """Publications that a subscriber will never get. Unless `exact`, their topics are unknown, and `count` is
    an upper bound or 0 for unknown. `publisher`: the name and incarnation of a node; None for any node."""

    topic: str = ''
    publisher: tuple[str, int] | None = None
    count: int = 0
    reliable: bool = False
    exact: bool = False


def concerns(missed: Missed, pattern: str) -> bool:
    return not missed.exact or matches(pattern, missed.topic)


@dataclasses.dataclass
class MissedFields:
    """The body of the message MISSED."""

    topic: str
    publisher: str
    incarnation: int
    count: int
    reliable: bool
    exact: bool

    @staticmethod
    def of(missed: Missed) -> 'MissedFields':
        name, incarnation = missed.publisher or ('', 0)
        return MissedFields(missed.topic, name, incarnation, missed.count, missed.reliable, missed.exact)

    def missed(self) -> Missed:
        publisher = (self.publisher, self.incarnation) if self.publisher else None
        return Missed(self.topic, publisher, self.count, self.reliable, self.exact)

"""Topics, their patterns, and reports of losses. `*` is one token, and a final `>` is one or more."""

import dataclasses
from typing import Iterable

from processhub.entity_keys import escape_key, unescape_key

MISSED = 'ph.missed'  # the message that carries a Missed to a worker


def escape_topic_part(text: str) -> str:
    """Any text as one token of a topic or pattern, with the same result as in C++."""
    return escape_key(text).replace('.', '%2E')


def unescape_topic_part(part: str) -> str:
    """The text that escape_topic_part() has made this token from."""
    return unescape_key(part)


def matches(pattern: str, topic: str) -> bool:
    wanted, tokens = pattern.split('.'), topic.split('.')
    if wanted[-1] == '>':
        wanted[-1:] = ['*'] * max(1, len(tokens) - len(wanted) + 1)
    return len(wanted) == len(tokens) and all(
        token and one in ('*', token) for one, token in zip(wanted, tokens))


class PatternTree:
    """Patterns by their tokens. A search visits only the branches that match the topic."""

    __slots__ = '_branches', '_pattern'

    def __init__(self, patterns: Iterable[str] = ()) -> None:
        self._branches: dict[str, PatternTree] = {}
        self._pattern = ''  # that ends here
        for pattern in patterns:
            tree = self
            for token in pattern.split('.'):
                tree = tree._branches.get(token) or tree._branches.setdefault(token, PatternTree())
            tree._pattern = pattern

    def matching(self, topic: str) -> list[str]:
        found: list[PatternTree] = []
        trees = [self]
        for token in topic.split('.'):
            found += (tree._branches['>'] for tree in trees if '>' in tree._branches)
            trees = [tree._branches[one] for tree in trees for one in (token, '*') if one in tree._branches]
        return [tree._pattern for tree in found + trees if tree._pattern]


@dataclasses.dataclass(frozen=True)
class DurableSubscription:
    """A section [subscription.NAME] with one message, for processhub.testing.Node."""

    topic: str
    message: str
    to: str

    def receiver_of(self, topic: str, message: str) -> str | None:
        """None if the publication does not match."""
        tokens, takes_rest = self.topic.split('.'), self.topic.endswith('{key}')
        pattern = self.topic.replace('{key}', '>' if takes_rest else '*')
        if message != self.message or not matches(pattern, topic):
            return None
        if '{key}' not in tokens:
            return self.to
        rest = topic.split('.')[tokens.index('{key}'):]
        part = '.'.join(rest) if takes_rest else rest[0]
        return self.to.replace('{key}', escape_key(unescape_topic_part(part)))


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

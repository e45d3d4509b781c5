"""Topics, their patterns, and reports of losses. `*` is one token, and a final `>` is one or more."""

import dataclasses
import re
import urllib.parse

from processhub.encoding import TEXT_ERRORS
from processhub.entity_keys import escape_key

MISSED = 'ph.missed'  # the message that carries a Missed to a worker


def escape_topic_part(text: str) -> str:
    """Any text as one token of a topic or pattern, with the same result as in C++."""
    return escape_key(text).replace('.', '%2E')


def unescape_topic_part(part: str) -> str:
    """The text that escape_topic_part() has made this token from."""
    return '' if part == '%' else urllib.parse.unquote(part, errors=TEXT_ERRORS)


def matches(pattern: str, topic: str) -> bool:
    tokens = ({'*': '[^.]+', '>': '.+'}.get(token, re.escape(token)) for token in pattern.split('.'))
    return re.fullmatch(r'\.'.join(tokens), topic) is not None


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

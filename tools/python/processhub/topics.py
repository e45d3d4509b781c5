"""Topic patterns: `*` is one token, and `>` at the end is one or more."""

import re


def matches(pattern: str, topic: str) -> bool:
    tokens = ({'*': '[^.]+', '>': '.+'}.get(token, re.escape(token)) for token in pattern.split('.'))
    return re.fullmatch(r'\.'.join(tokens), topic) is not None

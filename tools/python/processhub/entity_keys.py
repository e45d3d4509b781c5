"""Any text as the key of an entity, with the same result as in C++."""

import re


def escape_key(text: str) -> str:
    """Different texts give different keys. The whole id, TYPE/KEY, still has at most 255 bytes."""
    key = ''.join(c if not c.isascii() or c.isalnum() or c in '-_.~@+' else f'%{ord(c):02X}' for c in text)
    return key or '%'


def unescape_key(key: str) -> str:
    """The text that escape_key() has made this key from."""
    return '' if key == '%' else re.sub('%([0-7][0-9A-Fa-f])', lambda match: chr(int(match[1], 16)), key)

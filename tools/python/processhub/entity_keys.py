"""Any text as the key of an entity, with the same result as in C++."""

import re
import urllib.parse

from processhub.encoding import TEXT_ERRORS

_KEPT = r'A-Za-z0-9\-_.~@+'
_ESCAPED_IN_UTF8 = re.compile(rf'[^{_KEPT}\x80-\xff]'.encode())
_ESCAPED_IN_BYTES = re.compile(rf'[^{_KEPT}]'.encode())


def _is_utf8(data: bytes) -> bool:
    try:
        data.decode()
    except UnicodeDecodeError:
        return False
    return True


def escape_key(text: str) -> str:
    """Different texts give different keys. The whole id, TYPE/KEY, still has at most 255 bytes.
    In a text that is not UTF-8 (it has surrogate escapes), every byte beyond ASCII is escaped."""
    data = text.encode(errors=TEXT_ERRORS)
    escaped = _ESCAPED_IN_UTF8 if _is_utf8(data) else _ESCAPED_IN_BYTES
    return escaped.sub(lambda match: b'%%%02X' % match[0][0], data).decode() or '%'


def unescape_key(key: str) -> str:
    """The text that escape_key() has made this key from."""
    if key == '%':
        return ''
    return urllib.parse.unquote_to_bytes(key.encode(errors=TEXT_ERRORS)).decode(errors=TEXT_ERRORS)

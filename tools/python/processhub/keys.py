"""Idempotency keys on their way to a node: docs/guide/idempotency-keys.md."""

from processhub.encoding import TEXT_ERRORS
from processhub.errors import Error

KEYED = 'ph.keyed'
LONGEST_KEY = 255  # bytes
KEY_REUSED, KEY_UNSUPPORTED = 'key_reused', 'key_unsupported'  # the reasons of errors

Key = str | bytes | None


def key_bytes(key: Key) -> bytes:
    """Empty for None. An empty key is an error, because the caller expects deduplication."""
    if key is None:
        return b''
    if not isinstance(key, (str, bytes)):
        raise TypeError(f'an idempotency key is str or bytes, not {type(key).__name__}')
    encoded = key.encode(errors=TEXT_ERRORS) if isinstance(key, str) else key
    if not 0 < len(encoded) <= LONGEST_KEY:
        raise Error('invalid', f'an idempotency key has 1 to {LONGEST_KEY} bytes, not {len(encoded)}')
    return encoded


def key_unsupported(why: str = 'it needs a node newer than release 0.2') -> Error:
    return Error.of(KEY_UNSUPPORTED, f'the idempotency key cannot be stored: {why}', 'refused')

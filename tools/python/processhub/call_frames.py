"""Encodes the calls of a client, decodes their replies, and decides which failed calls are retried."""

import struct
from typing import Any

from processhub.errors import Error, _code_name
from processhub.keys import KEY_REUSED, KEY_UNSUPPORTED
from processhub_session import PUBLISH_ID, pack

NAMED, SWEEP, NUMBERED = 1, 2, 64  # flags of a call
LONGEST_TIMEOUT = 365 * 24 * 3600.0

_END_OF_REASON = ':\x1f '
_KEY_REASONS = KEY_REUSED + _END_OF_REASON, KEY_UNSUPPORTED + _END_OF_REASON
_call = struct.Struct('<BBBBIIQQ')
_reply_token = struct.Struct('<2xQ')
_number = struct.Struct('<QQQB')


def _pack_message(body: Any) -> bytes:
    """Nothing is a message without fields."""
    return pack({} if body is None else body)


def _call_request(has_store: bool, child: str, message: str, body: bytes, timeout: float, flags: int,
                  token: int, name: tuple[int, int], lost: Error | None) -> bytes:
    """`name`: the caller and call number by which a durable child deduplicates retries.
    `lost`: the error of the previous attempt."""
    to, sort, numbered = child.encode(errors='surrogateescape'), message.encode(), b''
    timeout = min(max(timeout, 0), LONGEST_TIMEOUT)
    if lost and not has_store:  # this node would take it for a new call
        raise lost
    if token and has_store and flags != SWEEP:
        flags |= NUMBERED  # 5: sent before, and for a durable child only
        numbered = _number.pack(*name, name[1], 5 if lost else 0)
    head = _call.pack(_call.size + len(numbered), flags, 0, 0, len(to), len(sort), token, int(timeout * 1e6))
    return head + numbered + to + sort + body


def _call_result(reply: bytes, died: set[int]) -> bytes:
    """Returns the answer, or raises its error and adds the node that the error names to `died`."""
    size, code = reply[:2]
    if not code:
        return reply[size:]
    if size > 10:
        died.add(struct.unpack_from('<Q', reply, 10)[0])
    reason, text = '', reply[size:].decode(errors='replace')
    if (code > 127 and _END_OF_REASON in text) or text.startswith(_KEY_REASONS):
        reason, text = text.split(_END_OF_REASON, 1)
    raise Error(_code_name(code & 127), text, answered=code > 127, reason=reason)


def _raise_unless_retried(error: Error, lost: Error | None, died: set[int], has_store: bool,
                          child: str) -> None:
    if lost and error.delivered == 'no':  # this attempt was not; the one before may have been
        raise lost from error
    # A publication is also `unknown` if the store has refused some copies, and a retry would hide why.
    retried = ('node_down',) if child.startswith(PUBLISH_ID) else ('node_down', 'unknown')
    if error.answered or error.code not in retried or not has_store:
        raise error
    if len(died) > 1:
        raise Error('unknown', 'two nodes were lost with the call in flight; the call may have '
                               'crashed them, so it is not retried on a third node') from error

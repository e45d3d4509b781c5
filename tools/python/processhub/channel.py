"""The frames between a host and its node: docs/reference/host-protocol.md."""

import _thread
import struct
from typing import Any, Callable

import msgpack

from processhub.encoding import TEXT_ERRORS
from processhub.errors import CODES, Error, _code_name

LENGTH = struct.Struct('<I')


def frame(*elements: Any) -> bytes:
    data = msgpack.packb(elements, use_bin_type=True, unicode_errors=TEXT_ERRORS)
    return LENGTH.pack(len(data)) + data


def padded(elements: list[Any], count: int) -> list[Any]:
    """A writer may omit elements at the end, or append more."""
    return elements if len(elements) == count else (elements + [None] * count)[:count]


def printable(text: str) -> str:
    """Escapes surrogates, which could make an error impossible to encode."""
    return text.encode(errors='backslashreplace').decode()


def encode_error(error: Error, answered: bool) -> list[Any]:
    code, reason = error.code, error.reason
    if code not in CODES[1:]:  # Error('overdrawn', ...) means the handler's own code
        code, reason = 'invalid', reason or code
    return [CODES.index(code), printable(str(error.text)), answered, printable(str(reason))]


def decode_error(elements: list[Any]) -> Error:
    code, text, answered, reason = padded(elements, 4)
    return Error(_code_name(code), text or '', answered=bool(answered), reason=reason or '')


class Channel:
    """Frames over a byte stream. For the thread that runs the steps; only `send_now` is for any thread.

    `read` returns at least one byte, and `write` writes all. Neither returns once the stream has ended.
    """

    def __init__(self, read: Callable[[], bytes], write: Callable[[bytes], None]) -> None:
        self._read, self._write = read, write
        self._received, self._at = b'', 0
        self._queued: list[bytes] = []
        self._pack = msgpack.Packer(use_bin_type=True, unicode_errors=TEXT_ERRORS).pack
        self._write_lock = _thread.allocate_lock()
        self.queue_encoded = self._queued.append

    def queue(self, elements: tuple[Any, ...]) -> None:
        data = self._pack(elements)
        self._queued.append(LENGTH.pack(len(data)) + data)

    def flush(self) -> None:
        if self._queued:
            data = b''.join(self._queued)
            self._queued.clear()
            self.send_now(data)

    def send_now(self, data: bytes) -> None:
        with self._write_lock:
            self._write(data)

    def receive(self) -> list[Any]:
        """The next frame that is not a trace."""
        while True:
            if self._at == len(self._received):
                self._received, self._at = self._read(), 0
            size, = LENGTH.unpack(self._take(LENGTH.size))
            elements = msgpack.unpackb(self._take(size), strict_map_key=False, unicode_errors=TEXT_ERRORS)
            if elements[0] != 'trace':
                return elements

    def _take(self, size: int) -> bytes:
        if len(self._received) - self._at < size:
            parts = [self._received[self._at:]]
            missing = size - len(parts[0])
            while missing > 0:
                parts.append(self._read())
                missing -= len(parts[-1])
            self._received, self._at = b''.join(parts), 0
        self._at += size
        return self._received[self._at - size:self._at]

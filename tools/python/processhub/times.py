"""Converts between datetime and the nanoseconds of a C++ `system_clock::time_point`."""

from datetime import datetime, timedelta, timezone
from typing import Any

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)


def _encode_time(value: Any) -> int:
    """msgpack calls this for values that it cannot encode, including integers that are too large."""
    if isinstance(value, int):
        raise OverflowError('Integer value out of range')
    if isinstance(value, timedelta):
        # The wire has only a count, so any default unit would be silently wrong for most fields.
        raise TypeError('a timedelta has no unit on the wire: send a count in the unit of the C++ field, '
                        'such as `value // timedelta(milliseconds=1)`')
    if not isinstance(value, datetime):
        raise TypeError(f'can not serialize {type(value).__name__!r} object')
    if value.utcoffset() is None:
        raise TypeError(f'the datetime {value} has no time zone: set tzinfo, or use value.astimezone()')
    nanoseconds = (value - EPOCH) // timedelta(microseconds=1) * 1000
    if not -2**63 <= nanoseconds < 2**63:
        raise OverflowError(f'{value} is outside the range of system_clock::time_point (1677 to 2262)')
    return nanoseconds


def to_datetime(nanoseconds: int) -> datetime:
    """A received `std::chrono::system_clock::time_point` in UTC, rounded down to microseconds."""
    return EPOCH + timedelta(microseconds=nanoseconds // 1000)

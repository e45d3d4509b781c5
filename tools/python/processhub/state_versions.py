"""Fits a whole stored state to a class that has changed, or refuses it, as in C++."""

from typing import Any, Callable

from processhub.binding import Misfit, _by_label, _quote, fields_of, is_record
from processhub.encoding import decode
from processhub.state_declarations import Doubt, dropped_fields, renamed_fields, with_present_names
from processhub.state_forms import SCALARS, TAG, StateCodec, tagged
from processhub.state_shapes import entries_of, is_map, is_stored_by_fields, may_be

DROPS_ALL = '*'
# A key in the form of a class with `ph_bare_value`, whose value is that attribute. Without it, the earlier
# class would load the struct as its dict.
MARK = 'ph.bare_value'
_MARK_BYTES = MARK.encode()
# The headers of a map and an array with a 32-bit size. No struct has enough fields to need one.
_WIDE_MAP, _WIDE_ARRAY = b'\xdf', b'\xdd'


def _is_marked(form: Any) -> bool:
    entries = entries_of(form)
    name = entries.get(MARK)
    return type(name) is str and name != MARK and name in entries


def is_wide(data: bytes) -> bool:
    """If so, MARK can only be a key of the user's data."""
    return data[:1] in (_WIDE_MAP, _WIDE_ARRAY)


def _widened(data: bytes) -> bytes:
    """The same map or array, for every reader of msgpack."""
    has_keys = data[0] == 0xde or data[0] < 0x90
    size, rest = (bytes([data[0] & 0x0f]), data[1:]) if data[0] < 0xa0 else (data[1:3], data[3:])
    return (_WIDE_MAP if has_keys else _WIDE_ARRAY) + size.rjust(4, b'\0') + rest


class RootClass:
    """The class of a whole state. `reads` tells whether a form can be loaded for a hint, and `fits` whether
    it also has that type. Raises TypeError for a mistake in the declarations of the class."""

    def __init__(self, cls: Any, reads: Callable[[Any, Any], bool], fits: Callable[[Any, Any], bool]) -> None:
        self._reads, self._fits = reads, fits
        self._cls: Any = cls if is_record(cls) else None
        self._fields = fields_of(cls)[0] if self._cls else {}
        self._has_named_fields = bool(self._fields) and is_stored_by_fields(cls)
        self._bare_value = getattr(self._cls, 'ph_bare_value', None)
        self._by_position = getattr(self._cls, 'ph_by_position', False)
        self._dropped = dropped_fields(cls)
        self._known = {*self._fields, *(renamed_fields(cls) if self._cls else ())}
        if self._bare_value is not None and self._bare_value not in self._fields:
            raise TypeError(f'ph_bare_value of {cls.__name__} must be the name of a field')
        if self._bare_value is not None and self._by_position:
            raise TypeError(f'{cls.__name__} cannot have both ph_bare_value and ph_by_position, because each '
                            'says how to load a stored list')

    def marking(self, codec: StateCodec) -> StateCodec:
        """The codec of this class, whose writer adds MARK if the class needs it."""
        def write(value: Any) -> Any:
            form = codec.write(value)
            if type(form) is dict:
                return {MARK: self._bare_value, **form}  # unknown fields must stay at the end
            fields = entries_of(form)
            return tagged(fields.pop(TAG), {MARK: self._bare_value, **fields}) if TAG in fields else form

        return codec._replace(write=write) if self._has_named_fields and self._bare_value else codec

    def escaped(self, data: bytes, state: Any) -> bytes:
        """Keeps a state that has MARK among its own keys from being taken for a struct."""
        if self._has_named_fields or _MARK_BYTES not in data or is_stored_by_fields(type(state)):
            return data
        return _widened(data) if not is_wide(data) and _is_marked(decode(data)) else data

    def fit(self, data: bytes) -> Any:
        form = decode(data)
        if form is None or self._bare_value is None and not (self._fields and DROPS_ALL in self._dropped):
            return form
        if not self._has_named_fields and self._reads(form, self._cls):  # only its codec knows its form
            return form
        if self._by_position and self.is_bare_list(form) and len(form) <= len(self._fields):
            return form
        if self._bare_value is not None:
            is_bare = is_wide(data) or self._is_bare_value(form, self._bare_value)
            return {self._bare_value: form} if is_bare else form
        return form if self._known & entries_of(form).keys() else {}

    def is_bare_list(self, form: Any) -> bool:
        """Whether the form would fill the fields by position."""
        return self._has_named_fields and type(form) is list and not is_map(form)

    def _is_bare_value(self, form: Any, name: str) -> bool:
        """Raises Doubt for a map that may be either."""
        if _is_marked(form):
            return False
        stored, hint = with_present_names(entries_of(form), self._cls), self._fields[name]
        known = [one for one in self._fields if one in stored]
        strays = [one for one in stored if one not in self._fields and one not in self._dropped]
        may_be_bare, may_be_struct = may_be(form, hint), may_be(form, self._cls)
        if name in stored:  # release 0.4 wrote no MARK, so this is how it stored the struct
            if not may_be_bare:
                return False
            if not (may_be(stored[name], hint) and self._reads(stored[name], hint)):
                return True
            is_struct = may_be_struct or len(known) == len(self._fields)
        elif known and may_be_struct:
            is_struct = not may_be_bare or len(known) < len(stored)
        else:
            return True
        if is_struct and not strays:
            return False
        cure = f'name {_quote(strays[0])} in ph_dropped' if strays else 'remove ph_bare_value'
        raise Doubt(f"a stored map may be a {self._cls.__name__}, because it has the key '{known[0]}', or "
                    f'the bare value that ph_bare_value names; it is kept. If it is a {self._cls.__name__}, '
                    f'{cure}; otherwise give the fields names that are not among its keys')

    def refuse_later_struct(self, form: Any, state: Any, hint: Any) -> None:
        """Release 0.4 has not escaped MARK. But a struct cannot have a scalar for a bare dict."""
        if not _is_marked(form) or self._has_named_fields or is_stored_by_fields(type(state)):
            return
        entries = entries_of(form)
        bare = entries[entries[MARK]]
        if type(bare) not in SCALARS or may_be(bare, hint):
            raise Misfit('the stored state is the struct of a later version, whose ph_bare_value is '
                         f'{_quote(entries[MARK])}; it is kept. Run that version again')

    def check(self, form: Any, state: Any) -> None:
        """`state` is what the form was loaded as, or None if that has failed."""
        if not self._has_named_fields or form is None or not isinstance(state, self._cls | None):
            return
        if isinstance(form, dict):
            strays = [key for key in form if key not in self._dropped and key != MARK]
            if not strays or not self._known.isdisjoint(form):
                return
        elif _by_label(form) is not None:
            return
        elif state is not None and len(form) <= len(self._fields):
            return self._check_positions(form, state)
        found = _quote(strays[0]) if isinstance(form, dict) else 'a bare value'
        raise Misfit(f'the stored state has {found}, and none of the fields of {self._cls.__name__} '
                     f'({", ".join(self._fields)}); it is kept. To load it into a field, declare '
                     'ph_bare_value or ph_renamed; to discard it, ph_dropped')

    def _check_positions(self, form: list[Any], state: Any) -> None:
        """An unchanged class has stored one element for each field. Release 0.2 stored every named tuple so,
        whether or not its values fitted their hints."""
        if not form or self._by_position:
            return
        if len(form) == len(self._fields) and (isinstance(state, tuple) or all(
                one is None or self._fits(one, hint) for one, hint in zip(form, self._fields.values()))):
            return
        raise Misfit('the stored state is a list that does not have one fitting element for each field of '
                     f'{self._cls.__name__} ({", ".join(self._fields)}); it is kept. If the whole list '
                     'belongs in one field, declare ph_bare_value; if its elements fill the fields in order, '
                     'ph_by_position = True')

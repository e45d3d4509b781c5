"""Saves, loads and restores `self.state` of a worker: docs/reference/python-types.md."""

import contextlib
import copy
import dataclasses
import sys
from types import NoneType
from typing import Any, Iterator

from processhub.binding import Misfit
from processhub.encoding import NIL, decode
from processhub.restoring import Snapshot, assign
from processhub.state_attributes import is_whole_as_base, other_attributes
from processhub.state_codecs import StateCodecs
from processhub.state_content import type_changes
from processhub.state_conversions import ConvertingCodecs
from processhub.state_declarations import Doubt
from processhub.state_findings import Findings, UnknownFields
from processhub.state_forms import PACK_ERRORS, PLAIN, Converted, conversions, pack, packers
from processhub.state_shapes import allows_none, has_type
from processhub.state_versions import RootClass, is_wide
from processhub.unknown_fields import complete

# msgpack writes 511 levels. Reading a level takes more frames than writing it, and what was saved must load.
READER_FRAMES = 511 * 8


@contextlib.contextmanager
def _more_frames() -> Iterator[None]:
    limit = sys.getrecursionlimit()
    sys.setrecursionlimit(limit + READER_FRAMES)
    try:
        yield
    finally:
        sys.setrecursionlimit(limit)


class StateType:
    """What the states of one worker class share. `annotation` is None if the class has none for `state`.
    `warnings` are for the node's log; each kind is reported once."""

    def __init__(self, class_name: str, annotation: Any) -> None:
        self.warnings: list[str] = []
        self._warned: set[Any] = set()
        self._root_classes: dict[Any, RootClass] = {}
        self.class_name, self.findings = class_name, Findings(self.warn, self._fits)
        self.codecs, self.converting = StateCodecs(self.findings), ConvertingCodecs(self.findings)
        self.annotation = annotation
        self.has_converted = False
        self.allows_none = annotation is not None and allows_none(annotation)
        try:
            self.annotated = None if annotation is None else (self.codecs.of(annotation),
                                                              self.converting.of(annotation))
        except TypeError as error:
            raise TypeError(f"field 'state': {error}") from None

    def root_class(self, cls: Any) -> RootClass:
        if cls not in self._root_classes:
            self._root_classes[cls] = RootClass(cls, self._reads, self._fits)
        return self._root_classes[cls]

    def _fits(self, form: Any, hint: Any) -> bool:
        return has_type(form, hint) and self._reads(form, hint)

    def _reads(self, form: Any, hint: Any) -> bool:
        for codecs in self.codecs, self.converting:
            with contextlib.suppress(Misfit, TypeError), self.findings.trial():
                codecs.of(hint).read(copy.deepcopy(form))  # a constructor may change what it gets
                return True
        return False

    def warn(self, text: str, kind: Any = None) -> None:
        if (kind or text) not in self._warned:
            self._warned.add(kind or text)
            self.warnings.append(text)


class State:
    """The encoding of one worker's state. For the thread that runs the steps.

    Without an annotation, the hint is the class of the constructor's state, because a new object has nothing
    else to load by. Raises TypeError if that class has an unsupported hint.
    """

    def __init__(self, shared: StateType, worker: Any) -> None:
        self._shared, self._initial = shared, type(getattr(worker, 'state', None))
        codecs = shared.annotated or (shared.codecs.of_initial(self._initial),
                                      shared.converting.of_initial(self._initial))
        self._root = shared.root_class(codecs[0].cls)
        self._codec, self._converting = map(self._root.marking, codecs)
        self._unknown = shared.findings.unknown
        self._newer: tuple[Any, Any] | None = None  # the last form, with and without unknown fields
        self._loaded: UnknownFields = {}  # the objects that had them

    def encode(self, worker: Any, is_durable: bool = False) -> bytes:
        """Raises ValueError for a state that could not be loaded, or only with less content."""
        state = getattr(worker, 'state', None)
        if state is None:
            return self._encode_none(worker, is_durable)
        findings = self._shared.findings
        findings.may_lose = False
        try:
            try:
                data, is_converted = self._pack(self._codec.write(state)), False
            except Misfit as misfit:
                if self._codec is PLAIN and not (self._shared.annotated or dataclasses.is_dataclass(state)):
                    raise
                with findings.trial():  # a field that looks renamed is reported as the loss that it is
                    data, is_converted = self._convert(state, misfit), True
            if findings.may_lose and not is_converted:
                self._check_content(state, data)
            if self._newer:
                known = decode(data)
                self._unknown.clear()
                self._unknown.update(self._loaded)
                full = complete(*self._newer, decode(self._pack_loaded(state)), is_root=True)
                self._newer, data = (full, known), pack(full)
                if is_converted:  # a dict that lacks a field may have got an unknown one
                    self._read(self._root.escaped(data, state))
            return self._root.escaped(data, state)
        except Misfit as misfit:
            raise ValueError(f'cannot save state{misfit.path}: {misfit.why}') from None
        except RecursionError:
            raise ValueError('cannot save state: it contains itself, or is nested too deeply') from None
        finally:
            if self._unknown:  # a union has read a form, to see whether it needs a tag
                self._unknown.clear()

    @_more_frames()
    def _check_content(self, state: Any, data: bytes) -> None:
        type_changes(state, self._read_value(self._root.escaped(data, state)))

    @_more_frames()
    def _convert(self, state: Any, misfit: Misfit) -> bytes:
        """For a state that contradicts its hints. Loads it, to check its content and report its types."""
        try:
            data = pack(self._converting.write(state), unhinted=True)
            loaded = self._read_value(self._root.escaped(data, state))
        except PACK_ERRORS as error:
            try:
                data = packers.released(state)
                self._converting.read(decode(data))
                loaded = self._read_value(self._root.escaped(data, state))
            except PACK_ERRORS:
                raise (error if isinstance(error, Misfit) else misfit) from None
        if isinstance(state, dict) and type(state) is self._initial and is_whole_as_base(state):
            state = dict(state)  # `load` keeps this class
        for kind, change in type_changes(state, loaded).items():
            self._shared.warn(f'state{change}; convert it, or name its type in a hint', kind)
        return data

    def _encode_none(self, worker: Any, is_durable: bool) -> bytes:
        shared = self._shared
        if self._initial is not NoneType and not shared.allows_none:
            raise ValueError("cannot save state: None would be loaded as the constructor's state; annotate "
                             f'`state: {self._initial.__name__} | None` in the class')
        if is_durable and not (shared.annotated or hasattr(worker, 'state')):
            if lost := other_attributes(worker).keys() - {'ctx'}:
                raise ValueError(f'cannot save state: the durable class {shared.class_name} has no '
                                 f'self.state, so self.{min(lost)} would be lost; move it into self.state, '
                                 'or set self.state = None if nothing is to be saved')
        self._newer, self._loaded = None, {}
        return NIL

    def _pack(self, form: Any) -> bytes:
        shared = self._shared
        if type(form) is Converted and type(form.value) is self._initial and form.loaded_as is dict:
            shared.findings.may_lose |= not is_whole_as_base(form.value)
            form = dict(form.form)  # `load` keeps this class
        if not shared.has_converted:
            try:
                return packers.exact(form)
            except PACK_ERRORS:
                pass
        try:
            data = packers.retyping(form)
        except PACK_ERRORS:
            data, shared.findings.may_lose = pack(form), True
        if not shared.has_converted:
            shared.has_converted = True  # the search is too slow for every save
            self._report_conversion(form)
        return data

    def _report_conversion(self, form: Any) -> None:
        for path, cls, loaded_as in conversions(form):
            if self._codec is not PLAIN or loaded_as not in (list, dict):
                self._shared.warn(f'state{path} has the type {cls.__name__}, but will be loaded as '
                                  f'{loaded_as.__name__}; convert it, or name its type in a hint')
                break

    def decode(self, data: bytes) -> Any:
        """None if the state was None, or was saved by an object without `state`."""
        return self._read(data)[0]

    @_more_frames()
    def _read(self, data: bytes) -> tuple[Any, tuple[Any, Any] | None, UnknownFields]:
        try:
            state = self._read_value(data)
            if not self._unknown:
                return state, None, {}
            full, loaded = self._pack_loaded(state), dict(self._unknown)
            self._unknown.clear()
            known = self._pack_loaded(state)
            return (state, None, {}) if full == known else (state, (decode(full), decode(known)), loaded)
        except Misfit as misfit:
            raise ValueError(f'cannot load state{misfit.path}: {misfit.why}') from None
        finally:
            self._unknown.clear()

    def _read_value(self, data: bytes) -> Any:
        form = self._root.fit(data)
        try:
            state = self._codec.read(form)
        except Doubt:
            if isinstance(form, dict):
                self._check(data, form, None)  # its advice is better for a map that has none of the fields
            raise
        except (Misfit, TypeError) as error:  # TypeError: a key is not hashable
            try:
                state = self._converting.read(self._root.fit(data))  # release 0.2 ignored some hints
            except Misfit as other:
                if not isinstance(form, (list, tuple)):
                    self._check(data, form, None)
                elif self._root.is_bare_list(form) and isinstance(error, Misfit):
                    error.why += '; if the whole stored list belongs in one field, declare ph_bare_value'
                raise (other if isinstance(other, Doubt) else error) from None
        self._check(data, form, state)
        return state

    def _check(self, data: bytes, form: Any, state: Any) -> None:
        if not is_wide(data):
            self._root.refuse_later_struct(form, state, self._shared.annotation or self._initial)
        self._root.check(form, state)

    def _pack_loaded(self, state: Any) -> bytes:
        try:
            return pack(self._codec.write(state))
        except Misfit:  # such as a default that contradicts its hint
            return pack(self._converting.write(state), unhinted=True)

    def load(self, worker: Any, data: bytes) -> None:
        state, self._newer, self._loaded = self._read(data)
        initial = getattr(worker, 'state', None)
        with _more_frames():
            state = _with_dict_classes(initial, state)
        if isinstance(initial, dict) and type(initial) is not dict and type(state) is type(initial):
            initial.clear()  # other attributes may refer to it
            initial.update(state)
        elif state is not None or self._shared.allows_none and initial is not None:
            worker.state = state

    def restore(self, worker: Any, data: bytes, snapshot: Snapshot | None) -> None:
        if not data:
            raise ValueError('there is no state to restore')
        if snapshot:
            _set_state(worker, snapshot.roll_back())
            if self.encode(worker) == data:
                return
        stored, self._newer, loaded = self._read(data)
        reused: dict[int, Any] = {}
        _set_state(worker, assign(getattr(worker, 'state', None), stored, set(), reused))
        kept = [(reused.get(key, one), fields) for key, (one, fields) in loaded.items()]
        self._loaded = {id(one): (one, fields) for one, fields in kept}


def _with_dict_classes(initial: Any, loaded: Any) -> Any:
    """A defaultdict or Counter of the constructor's state keeps its class, also inside other dicts."""
    if type(loaded) is not dict or not isinstance(initial, dict):
        return loaded
    factory = getattr(initial, 'default_factory', None)
    for key, value in loaded.items():
        if type(value) is dict and (key in initial or factory):
            loaded[key] = _with_dict_classes(initial[key], value)
    if type(initial) is dict:
        return loaded
    kept = copy.copy(initial)  # the constructor may have put one object in two places
    kept.clear()
    kept.update(loaded)
    return kept


def _set_state(worker: Any, state: Any) -> None:
    if state is not getattr(worker, 'state', None):  # a worker without a state does not get the attribute
        worker.state = state

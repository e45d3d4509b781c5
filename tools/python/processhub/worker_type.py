"""What a host knows of a worker class: its handlers, its constructor and the form of its state."""

import inspect
from typing import Any, Callable, Iterable

from processhub.binding import (Fields, Misfit, MessageReaders, Readers, annotations_of, fields_of, hints_of,
                                signature_of)
from processhub.decorators import HANDLER_MARK, TRANSACTIONAL_MARK, TYPE_MARK, VIEW_MARK, HandlerOptions
from processhub.encoding import encoder
from processhub.schemas import schemas_of
from processhub.state import StateType
from processhub.topics import MISSED, Missed, MissedFields
from processhub.views import ViewType

SYNCHRONOUS_HOOKS = 'on_stop', 'may_move', 'merge_state'  # the node needs their outcome when the step ends
CONTRADICTIONS = ('transactional', 'reentrant'), ('transactional', 'reads'), ('exclusive', 'reentrant')


def _is_coroutine(function: Any) -> bool:
    return inspect.iscoroutinefunction(function) or inspect.iscoroutinefunction(inspect.unwrap(function))


def _fields_of(readers: Readers, method: Callable[..., Any], where: str) -> Fields:
    try:
        return readers.of_parameters(method)
    except (TypeError, NameError) as error:
        raise TypeError(f'{where}: {error}') from None


def _parameter_for_missed(method: Callable[..., Any]) -> str | None:
    """The name of its only parameter, if that is a Missed."""
    parameters = list(signature_of(method).parameters)[1:]
    return parameters[0] if len(parameters) == 1 and hints_of(method).get(parameters[0]) is Missed else None


class Handler:
    """One handler of a class, with its compiled parameters."""

    def __init__(self, cls: type, attribute: str, options: HandlerOptions, readers: MessageReaders) -> None:
        where = f'{cls.__name__}.{attribute}'
        self.name, self.reads, self.exclusive = options.name or attribute, options.reads, options.exclusive
        for one, other in CONTRADICTIONS:
            if getattr(options, one) and getattr(options, other):
                raise TypeError(f'{where}: a handler cannot have both {one}=True and {other}=True')
        self.reentrant = bool(options.reentrant)
        by_class = hasattr(cls, TRANSACTIONAL_MARK) and not (self.reads or self.reentrant)
        self.transactional = bool(options.transactional or by_class)
        self.function = getattr(cls, attribute)
        self.is_coroutine = _is_coroutine(self.function)
        self.bind: Callable[[bytes], dict[str, Any]] = _fields_of(readers, self.function, where).bind_encoded
        if options.name in (None, MISSED) and (found := _parameter_for_missed(self.function)):
            parameter: str = found
            self.name, fields = MISSED, Fields(readers, *fields_of(MissedFields))
            self.bind = lambda body: {parameter: MissedFields(**fields.bind_encoded(body)).missed()}
        if self.reads and self.is_coroutine:
            raise TypeError(f'{where}: a handler with reads=True cannot be `async def`')
        if inspect.isgeneratorfunction(self.function) or inspect.isasyncgenfunction(self.function):
            raise TypeError(f'{where}: a handler returns one answer, and cannot yield')


class WorkerType:
    """A class with `@worker`. The constructor raises TypeError for a mistake in the declaration."""

    def __init__(self, cls: type) -> None:
        if TYPE_MARK not in vars(cls):
            raise TypeError(f'{cls.__name__} needs the decorator @processhub.worker("name")')
        self.name: str = getattr(cls, TYPE_MARK)
        self._class, readers = cls, MessageReaders()
        self.handlers = self._find_handlers(readers)
        self.has_may_move = hasattr(cls, 'may_move')
        constructor = getattr(cls, '__init__')
        self._args = (Fields(readers, {}, []) if constructor is object.__init__
                      else _fields_of(Readers(), constructor, f'{cls.__name__}.__init__'))
        for hook in SYNCHRONOUS_HOOKS:
            if _is_coroutine(getattr(cls, hook, None)):
                raise TypeError(f'{cls.__name__}.{hook} cannot be `async def`')
        self.state = StateType(cls.__name__, self._find_state_annotation())
        self.view = self._find_view()

    def _find_handlers(self, readers: MessageReaders) -> dict[str, Handler]:
        # An override without the decorator keeps the options of the method that it overrides.
        marked = {attribute: getattr(value, HANDLER_MARK) for base in reversed(self._class.__mro__)
                  for attribute, value in vars(base).items() if hasattr(value, HANDLER_MARK)}
        handlers: dict[str, Handler] = {}
        for attribute, options in marked.items():
            handler = Handler(self._class, attribute, options, readers)
            if handlers.setdefault(handler.name, handler) is not handler:
                raise TypeError(f"{self._class.__name__} has two handlers for the message '{handler.name}'")
        return handlers

    def _find_view(self) -> ViewType | None:
        marked = sorted({attribute for base in self._class.__mro__ for attribute, value in vars(base).items()
                         if getattr(getattr(value, 'fget', value), VIEW_MARK, None) is True})
        if not marked:
            return None
        if len(marked) > 1:
            raise TypeError(f'{self._class.__name__} has more than one view: {", ".join(marked)}')
        method, where = getattr(self._class, marked[0]), f'{self._class.__name__}.{marked[0]}'
        if not callable(method) or _is_coroutine(method):
            raise TypeError(f'{where}: a view cannot be a property or `async def`')
        try:
            return ViewType(method)
        except (TypeError, NameError) as error:
            raise TypeError(f'{where}: {error}') from None

    def _find_state_annotation(self) -> Any:
        for base in self._class.__mro__:
            if 'state' in (annotations := annotations_of(base)):
                # Other annotations of the class may name what is imported only for type checkers.
                only_state = type(base.__name__, (), {'__annotations__': {'state': annotations['state']},
                                                      '__module__': base.__module__})
                return hints_of(only_state)['state']
        return None

    def describe(self) -> list[Any]:
        """For the `hello`. Every type has a state, because only the constructor shows whether it has none."""
        encode = encoder()
        handlers = [[one.name, one.reads, one.is_coroutine, one.exclusive, False,
                     encode(schemas_of(one.function)), one.transactional, one.reentrant]
                    for one in self.handlers.values()]
        view = [encode(self.view.schema)] if self.view else []
        return [self.name, handlers, True, hasattr(self._class, 'merge_state'), False, True, *view]

    def check_runs_on_old_node(self) -> None:
        """A node of release 0.2 would ignore the marks, and save half of a transaction."""
        for one in self.handlers.values():
            if one.transactional or one.reentrant:
                mark = 'transactional' if one.transactional else 'reentrant'
                raise RuntimeError(f"the handler '{one.name}' of '{self.name}' is {mark}, which needs a node "
                                   'newer than release 0.2')

    def construct(self, args: bytes) -> Any:
        try:
            arguments = self._args.bind_encoded(args)
        except Misfit as misfit:
            raise ValueError(f'args: {misfit}') from None
        return self._class(**arguments)


def types_by_name(classes: Iterable[type]) -> dict[str, WorkerType]:
    found: dict[str, WorkerType] = {}
    for cls in dict.fromkeys(classes):
        one = WorkerType(cls)
        if found.setdefault(one.name, one) is not one:
            raise TypeError(f"two classes are declared as the worker type '{one.name}'")
    return found

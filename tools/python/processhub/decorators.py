"""`@worker`, `@handler` and `@view` only mark; worker_type.py reads the marks when all names are defined."""

from typing import Any, Callable, NamedTuple, TypeVar, overload

TYPE_MARK, HANDLER_MARK = '_processhub_type', '_processhub_handler'
TRANSACTIONAL_MARK, VIEW_MARK = '_processhub_transactional', '_processhub_view'

Class = TypeVar('Class', bound=type)
Method = TypeVar('Method', bound=Callable[..., Any])


class HandlerOptions(NamedTuple):
    name: str | None
    reads: bool
    exclusive: bool
    transactional: bool
    reentrant: bool


class _MissingContext:
    """Stands for `self.ctx` until the host has set the attribute on the object."""

    def __get__(self, instance: object, owner: type) -> '_MissingContext':
        if instance is None:
            return self
        raise AttributeError('self.ctx is available from on_start on; in a test, start the worker with '
                             'processhub.testing.Node')


def worker(type_name: str, *, transactional: bool = False) -> Callable[[Class], Class]:
    """Declares a class as the worker type of this name. The child's args are the constructor's parameters.

    `transactional`: marks all handlers of the class and its subclasses, except with `reads` or `reentrant`.
    """
    if not isinstance(type_name, str) or not type_name:
        raise TypeError('name the worker type: @processhub.worker("tally")')

    def mark(cls: Class) -> Class:
        setattr(cls, TYPE_MARK, type_name)
        setattr(cls, 'ctx', _MissingContext())
        if transactional:
            setattr(cls, TRANSACTIONAL_MARK, True)
        return cls

    return mark


@overload
def handler(method: Method, /) -> Method:
    ...


@overload
def handler(*, name: str | None = None, reads: bool = False, exclusive: bool = False,
            transactional: bool = False, reentrant: bool = False) -> Callable[[Method], Method]:
    ...


def handler(method: Any = None, /, *, name: str | None = None, reads: bool = False, exclusive: bool = False,
            transactional: bool = False, reentrant: bool = False) -> Any:
    """Declares a method as the handler of a message. The message's fields are the method's parameters.
    A handler whose only parameter is a `processhub.Missed` gets the reports of lost publications.

    `name`: of the message, if it differs from the method's.
    `reads`: the handler does not change the state, so a durable child saves nothing.
    `exclusive`: no other message is handled while this `async def` handler waits.
    `transactional`: in a durable worker, the handler runs alone, and its changes are saved or undone as one.
    `reentrant`: other messages are handled while it waits, even in an entity or a transactional class.
    """
    def mark(function: Method) -> Method:
        if not callable(function) or isinstance(function, staticmethod):
            raise TypeError('@processhub.handler is for methods; to name the message, write name="..."')
        setattr(function, HANDLER_MARK, HandlerOptions(name, reads, exclusive, transactional, reentrant))
        return function

    return mark if method is None else mark(method)


def view(method: Method, /) -> Method:
    """Declares the method that returns the row which a durable worker saves with its state, for `find`.

    Its return hint is a dataclass, or `Dataclass | None` if a worker may have no row. The row must depend
    only on the state and the id.
    """
    if not callable(method) or isinstance(method, (staticmethod, type)):
        raise TypeError('@processhub.view is for the method that returns the view')
    setattr(method, VIEW_MARK, True)
    return method

"""`@worker` and `@handler`. They only mark; worker_type.py reads the marks when all names are defined."""

from typing import Any, Callable, NamedTuple, TypeVar, overload

TYPE_MARK, HANDLER_MARK = '_processhub_type', '_processhub_handler'

Class = TypeVar('Class', bound=type)
Method = TypeVar('Method', bound=Callable[..., Any])


class HandlerOptions(NamedTuple):
    name: str | None
    reads: bool
    exclusive: bool


class _MissingContext:
    """Stands for `self.ctx` until the host has set the attribute on the object."""

    def __get__(self, instance: object, owner: type) -> '_MissingContext':
        if instance is None:
            return self
        raise AttributeError('self.ctx is available from on_start on; in a test, start the worker with '
                             'processhub.testing.Node')


def worker(type_name: str) -> Callable[[Class], Class]:
    """Declares a class as the worker type of this name. The child's args are the constructor's parameters."""
    if not isinstance(type_name, str) or not type_name:
        raise TypeError('name the worker type: @processhub.worker("tally")')

    def mark(cls: Class) -> Class:
        setattr(cls, TYPE_MARK, type_name)
        setattr(cls, 'ctx', _MissingContext())
        return cls

    return mark


@overload
def handler(method: Method, /) -> Method:
    ...


@overload
def handler(*, name: str | None = None, reads: bool = False,
            exclusive: bool = False) -> Callable[[Method], Method]:
    ...


def handler(method: Any = None, /, *, name: str | None = None, reads: bool = False,
            exclusive: bool = False) -> Any:
    """Declares a method as the handler of a message. The message's fields are the method's parameters.

    `name`: of the message, if it differs from the method's.
    `reads`: the handler does not change the state, so a durable child saves nothing.
    `exclusive`: no other message is handled while this `async def` handler waits.
    """
    def mark(function: Method) -> Method:
        if not callable(function) or isinstance(function, staticmethod):
            raise TypeError('@processhub.handler is for methods; to name the message, write name="..."')
        setattr(function, HANDLER_MARK, HandlerOptions(name, reads, exclusive))
        return function

    return mark if method is None else mark(method)

"""ProcessHub for Python: a client of a cluster, and workers that run in a cluster.

    with processhub.Client(['tcp://127.0.0.1:7001']) as client:      # docs/guide/python.md
        print(client.call('t1', 'add', {'by': 2}))

    @processhub.worker('tally')                                      # docs/guide/python-workers.md
    class Tally:
        @processhub.handler
        def add(self, by: int) -> dict: ...
"""

import importlib
from types import ModuleType
from typing import TYPE_CHECKING

from processhub.context import CallerInfo as CallerInfo  # noqa: F401
from processhub.context import Context as Context  # noqa: F401
from processhub.context import Generation as Generation  # noqa: F401
from processhub.coroutines import Pending as Pending  # noqa: F401
from processhub.custom_types import register_codec as register_codec  # noqa: F401
from processhub.decorators import handler as handler  # noqa: F401
from processhub.decorators import view as view  # noqa: F401
from processhub.decorators import worker as worker  # noqa: F401
from processhub.errors import CODES as CODES  # noqa: F401
from processhub.errors import Error as Error
from processhub.entity_keys import escape_key as escape_key  # noqa: F401
from processhub.entity_keys import unescape_key as unescape_key  # noqa: F401
from processhub.queries import ViewPage as ViewPage  # noqa: F401
from processhub.queries import ViewRow as ViewRow  # noqa: F401
from processhub.times import to_datetime as to_datetime  # noqa: F401
from processhub.topics import Missed as Missed
from processhub.topics import escape_topic_part as escape_topic_part  # noqa: F401
from processhub.topics import unescape_topic_part as unescape_topic_part  # noqa: F401

Error.__module__ = Missed.__module__ = __name__  # the names in tracebacks and pickles

if TYPE_CHECKING:
    from processhub.client import *  # noqa: F401, F403
else:
    # The client is imported on first use. A host does not need ZeroMQ, and would start much later with it.
    def _client_names() -> dict[str, object]:
        return vars(importlib.import_module('processhub.client'))

    def __getattr__(name: str) -> object:
        if name == '__all__':
            submodules = {one for one, value in globals().items() if isinstance(value, ModuleType)}
            return [one for one in __dir__() if not one.startswith('_') and one not in submodules]
        if name.startswith('__') or name not in _client_names():
            raise AttributeError(f'module {__name__!r} has no attribute {name!r}')
        globals()[name] = _client_names()[name]
        return globals()[name]

    def __dir__() -> list[str]:
        return sorted({*_client_names(), *globals()})

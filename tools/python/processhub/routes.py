"""The way to one address of a node: which IP address and which server key the next connection tries."""

import collections
import re
import socket
import threading
import time
from concurrent.futures import Future
from concurrent.futures import TimeoutError as StillRunning

NAME_AND_PORT = re.compile(r'tcp://(?![\d.]+:)([^\[\]:;]+):(\d+)')


def _resolve(name: str, port: str, found: 'Future[list[str]]') -> None:
    try:
        places = socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        found.set_exception(OSError(f'the name cannot be resolved ({error})'))
        return
    hosts = [str(place[4][0]) for place in sorted(places, key=lambda place: place[0] != socket.AF_INET)]
    found.set_result([f'tcp://[{host}]:{port}' if ':' in host else f'tcp://{host}:{port}' for host in hosts])


class Route:
    """A name may stand for several nodes, and for other ones tomorrow. ZeroMQ would try only the first
    address. Used by the thread that connects."""

    def __init__(self, endpoint: str) -> None:
        self.endpoint = endpoint
        self.failed_handshakes: collections.Counter[str] = collections.Counter()  # by address
        self._tried: set[str] = set()
        self._lookup: Future[list[str]] | None = None

    def next_address(self, deadline: float) -> str:
        """Each address of a name gets its turn. Raises OSError if there is none by the deadline."""
        named = NAME_AND_PORT.fullmatch(self.endpoint)
        if not named:
            return self.endpoint
        addresses = self._look_up(named[1], named[2], deadline)
        if self._tried.issuperset(addresses):
            self._tried.clear()
        address = next(one for one in addresses if one not in self._tried)
        self._tried.add(address)
        return address

    def _look_up(self, name: str, port: str, deadline: float) -> list[str]:
        """The resolver takes no timeout, so it gets a thread. A late answer serves the next attempt."""
        if self._lookup is None:
            self._lookup = Future()
            threading.Thread(target=_resolve, args=(name, port, self._lookup), daemon=True).start()
        lookup = self._lookup
        try:
            lookup.exception(max(0.0, deadline - time.monotonic()))
        except StillRunning:
            raise OSError('the name was not resolved in time') from None
        self._lookup = None
        return lookup.result()

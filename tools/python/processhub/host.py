"""usage: python3 -m processhub.host FILE_OR_MODULE...

Runs the classes with @processhub.worker in these files or modules for a ProcessHub node. The node starts
this program, and talks to it on descriptor 3:

    hubd --host_command 'python3 -m processhub.host tally.py'

To run a worker without a node, use processhub.testing. See docs/guide/python-workers.md."""

import contextlib
import faulthandler
import importlib
import importlib.machinery
import importlib.util
import io
import mmap
import os
import signal
import stat
import sys
import time
import traceback
from datetime import datetime, timezone
from types import ModuleType
from typing import Any, NoReturn

from processhub.activation import Environment
from processhub.blocking import BlockingThreads
from processhub.channel import Channel, frame, padded
from processhub.code_files import code_files
from processhub.decorators import TYPE_MARK
from processhub.steps import Steps, describe_exception
from processhub.worker_type import WorkerType, types_by_name

PROTOCOL_VERSION = 1
SOCKET, SHARED_FILE = 3, 4
SHARED_HEADER = 64  # bytes before the text of a dying host
READ_SIZE = 64 * 1024  # larger buffers would each be mapped and unmapped by malloc
BLOCKING_THREADS = 16
RESERVE = 2 << 20  # bytes that are released to format the traceback of a MemoryError


def _exit(status: int) -> NoReturn:
    """Does not wait for the workers' threads, and cannot be caught by a handler."""
    for stream in sys.stdout, sys.stderr:
        with contextlib.suppress(Exception):
            stream.flush()
    os._exit(status)


def _report(text: str) -> None:
    os.write(SHARED_FILE, text.encode(errors='backslashreplace'))


def _read() -> bytes:
    try:
        return os.read(SOCKET, READ_SIZE) or _exit(0)
    except ConnectionError:
        _exit(0)


def _write(data: bytes) -> None:
    try:
        written = os.write(SOCKET, data)
        while written < len(data):
            written += os.write(SOCKET, memoryview(data)[written:])
    except ConnectionError:
        _exit(0)


def _environment(channel: Channel, welcome: list[Any]) -> Environment:
    _, _, node, _, _, limit, _, takes_reports, takes_keys = padded(welcome, 9)

    def report(child: str, threads: int) -> None:
        if takes_reports:
            channel.send_now(frame('blocked', child, threads))

    threads = BlockingThreads(limit or BLOCKING_THREADS, report)
    return Environment(channel, node, lambda: datetime.now(timezone.utc), threads.submit, threads.abandon,
                       takes_keys=bool(takes_keys))


def _import_file(given: str) -> ModuleType:
    """Imports the file under its own name, and lets it import its neighbours, as a script can."""
    path = os.path.realpath(given)
    name = os.path.splitext(os.path.basename(path))[0]
    if name in sys.modules:
        if os.path.realpath(getattr(sys.modules[name], '__file__', None) or '') != path:
            raise ImportError(f"another module is already called '{name}': rename {given}")
        return sys.modules[name]
    sys.path.insert(0, os.path.dirname(path))
    loader = importlib.machinery.SourceFileLoader(name, path)
    spec = importlib.util.spec_from_file_location(name, path, loader=loader)
    assert spec is not None  # it has a loader
    sys.modules[name] = module = importlib.util.module_from_spec(spec)
    loader.exec_module(module)
    return module


def load_types(sources: list[str]) -> dict[str, WorkerType]:
    """The worker classes that these files or modules define or import."""
    classes = []
    for source in sources:
        is_file = source.endswith('.py') or os.sep in source
        module = _import_file(source) if is_file else importlib.import_module(source)
        found = [one for one in vars(module).values() if isinstance(one, type) and TYPE_MARK in vars(one)]
        if not found:
            raise LookupError(f'{source} has no class with @processhub.worker')
        classes += found
    if not classes:
        raise LookupError('name the files with the workers: python3 -m processhub.host FILE_OR_MODULE...')
    return types_by_name(classes)


def _one_line(error: Exception) -> str:
    """The node shows only the last line of a host that fails to start."""
    own = os.path.dirname(__file__)
    frames = [frame for frame in traceback.extract_tb(error.__traceback__)
              if not frame.filename.startswith((own, '<'))]
    place = f' ({frames[-1].filename}, line {frames[-1].lineno})' if frames else ''
    return f'{type(error).__name__}: {" ".join(str(error).split())}{place}\n'


def _was_started_by_node() -> bool:
    try:
        return stat.S_ISSOCK(os.fstat(SOCKET).st_mode) and stat.S_ISREG(os.fstat(SHARED_FILE).st_mode)
    except OSError:
        return False


def _keep_descriptors_private(page: mmap.mmap) -> None:
    """A subprocess that held the socket would hide the host's death from the node."""
    def close_after_fork() -> None:
        if not page.closed:  # a second fork must not close descriptors that were reused
            faulthandler.disable()
            page.close()
            os.close(SOCKET)
            os.close(SHARED_FILE)

    os.set_inheritable(SOCKET, False)
    os.set_inheritable(SHARED_FILE, False)
    os.register_at_fork(after_in_child=close_after_fork)


def _leave_termination_to_node() -> None:
    """The node stops or moves the workers first, and then ends the host. Subprocesses would inherit SIG_IGN,
    and forked ones must still obey `terminate()`, also right after the fork."""
    def ignore(*_: object) -> None:
        pass

    def unblock() -> None:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])

    def reset_in_child() -> None:
        if signal.getsignal(signal.SIGTERM) is ignore:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        unblock()

    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, ignore)
    os.register_at_fork(before=lambda: signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]),
                        after_in_parent=unblock, after_in_child=reset_in_child)


def _serve(sources: list[str]) -> NoReturn:
    faulthandler.enable(SHARED_FILE, all_threads=False)  # the node blames the object in this stack
    page = mmap.mmap(SHARED_FILE, SHARED_HEADER)
    _keep_descriptors_private(page)
    os.set_blocking(SOCKET, True)
    _leave_termination_to_node()
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)  # print() must reach the log before a crash
    began = time.time()
    try:
        types = load_types(sources)
    except Exception as error:
        _report(describe_exception(error)[1] + _one_line(error))
        _exit(1)
    channel = Channel(_read, _write)
    offered = [one.describe() for one in types.values()]
    channel.send_now(frame('hello', PROTOCOL_VERSION, offered, code_files(began)))
    steps = Steps(types, _environment(channel, channel.receive()), page)
    while True:
        steps.run(channel.receive())


def main(sources: list[str]) -> NoReturn:
    if not _was_started_by_node():
        wants_help = sources in (['-h'], ['--help'])
        print(__doc__, file=sys.stdout if wants_help else sys.stderr)
        sys.exit(0 if wants_help else 2)
    reserve = mmap.mmap(-1, RESERVE, flags=mmap.MAP_PRIVATE)
    try:
        _serve(sources)
    except MemoryError as error:
        reserve.close()
        os.write(SHARED_FILE, b'out of memory\n')
        _report(''.join(traceback.format_exception(error)))
    except BaseException as error:
        _report(describe_exception(error)[1])
    finally:
        _exit(1)


if __name__ == '__main__':
    main(sys.argv[1:])

"""The versions of the modules that a host has imported. The node compares them between its hosts."""

import contextlib
import os
import sys
import time
import zlib


def _version(path: str, is_installed: bool, since: float) -> str:
    status = os.stat(path)
    if since < status.st_ctime <= time.time():  # the module may have been read before the change
        return f'unknown in process {os.getpid()}'
    if is_installed:
        return str(status.st_mtime_ns)
    with open(path, 'rb') as file:
        return str(zlib.crc32(file.read()))


def code_files(since: float) -> list[tuple[str, str]]:
    """`since`: when the imports began. An installed package can have thousands of modules, so its top-level
    file stands for all of them."""
    files = []
    for name, module in list(sys.modules.items()):
        if name.partition('.')[0] in sys.stdlib_module_names:
            continue
        with contextlib.suppress(Exception):  # a lazy module may raise anything, and a zipped one has no file
            path = object.__getattribute__(module, '__file__')
            is_installed = 'site-packages' in path or 'dist-packages' in path
            if not is_installed or '.' not in name:
                files.append((name, _version(path, is_installed, since)))
    return files

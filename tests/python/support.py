"""Puts tools/python on the path, and plays a node for a real host process."""

import os
import socket
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

import msgpack

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
MODULES = ROOT / 'tools' / 'python'
PATIENCE = 30  # seconds
ENVIRONMENT = {**os.environ, 'PYTHONPATH': str(MODULES), 'PYTHONDONTWRITEBYTECODE': '1'}

sys.path.insert(0, str(MODULES))


def encode_frame(*elements):
    data = msgpack.packb(elements)
    return struct.pack('<I', len(data)) + data


class FakeNode:
    """Starts `python3 -m processhub.host SOURCES` as docs/reference/host-protocol.md describes."""

    def __init__(self, *sources, data_limit_kib='unlimited', cwd=None):
        self.socket, theirs = socket.socketpair()
        self.socket.settimeout(PATIENCE)
        self._stream = self.socket.makefile('rb')
        self._shared = tempfile.TemporaryFile()
        self._shared.truncate(64 * 1024)
        self._shared.seek(64)
        self.number = 0
        # The descriptors travel as standard input and output, because /bin/sh can only name 0 to 9.
        script = f'ulimit -c 0; ulimit -d {data_limit_kib}; exec "$@" 3<&0 4>&1 </dev/null >&2'
        with theirs:
            self.process = subprocess.Popen(
                ['/bin/sh', '-c', script, 'sh', sys.executable, '-m', 'processhub.host', *map(str, sources)],
                stdin=theirs, stdout=self._shared, env=ENVIRONMENT, cwd=cwd)

    def close(self):
        self.hang_up()
        self.process.kill()
        self.process.wait()
        self._shared.close()

    def hang_up(self):
        self._stream.close()
        self.socket.close()

    def greet(self):
        hello = self.receive()
        self.send('welcome', 'shop', 'a', 1)
        return hello

    def send(self, *elements):
        self.socket.sendall(encode_frame(*elements))

    def receive(self):
        """None at the end of the stream."""
        head = self._stream.read(4)
        return msgpack.unpackb(self._stream.read(struct.unpack('<I', head)[0])) if head else None

    def begin(self, kind, key, *elements):
        self.send(kind, self.number + 1, key, *elements)
        self.number += len(elements[0]) if kind == 'messages' else 1

    def read_step(self):
        frames = [self.receive()]
        while frames[-1][0] not in ('done', 'threw'):
            frames.append(self.receive())
        return frames

    def step(self, kind, key, *elements):
        self.begin(kind, key, *elements)
        return self.read_step()

    def message(self, key, name, body=(), wants_answer=True):
        return self.step('messages', key, [[name, msgpack.packb(body), wants_answer, False]])

    def current_step(self):
        return struct.unpack('<Q', os.pread(self._shared.fileno(), 8, 0))[0]

    def last_words(self):
        """Waits until the host has exited, and returns its text in the shared file."""
        self.process.wait(PATIENCE)
        return os.pread(self._shared.fileno(), 1 << 16, 64).rstrip(b'\0').decode()

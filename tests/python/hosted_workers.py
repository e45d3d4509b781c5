"""The worker that host_test.py runs in a real host."""

import ctypes
import os
import subprocess
import sys
import threading
import time

import processhub


@processhub.worker('probe')
class Probe:
    ctx: processhub.Context

    def __init__(self, total: int = 0):
        self.state = {'total': total}
        self.gate = threading.Event()

    def may_move(self):
        return self.state['total'] != 13

    def merge_state(self, other):
        self.state['total'] += other['total']

    def on_role(self, role):
        self.ctx.cast('log', 'role', {'role': role})

    @processhub.handler
    def add(self, by: int):
        self.state['total'] += by
        return self.state

    @processhub.handler(name='echo', reads=True)
    def repeat(self, data: bytes):
        return data

    @processhub.handler(exclusive=True)
    async def ask(self):
        return await self.ctx.call('other', 'get', timeout=0.3)

    @processhub.handler
    async def wait_at_gate(self):
        return await self.ctx.blocking(self.gate.wait)

    @processhub.handler
    def open_gate(self):
        self.gate.set()

    @processhub.handler
    def pay(self):
        self.ctx.send('bob', 'deposit', {'cents': 5}, after=2)

    @processhub.handler
    def describe(self):
        return [self.ctx.node, self.ctx.role, self.ctx.generation, self.ctx.metadata]

    @processhub.handler
    def finish(self):
        self.ctx.finish()

    @processhub.handler
    def exceed_batch_time(self):
        time.sleep(0.002)

    @processhub.handler
    def throw(self, what: str):
        raise {'exit': SystemExit(3), 'interrupt': KeyboardInterrupt(), 'long': ValueError('\ud800' * 99999),
               'value': ValueError('bad')}[what]

    @processhub.handler
    def segfault(self):
        ctypes.string_at(0)

    @processhub.handler
    def hang(self):
        self.ctx.subscribe('hanging')
        threading.Event().wait()

    @processhub.handler
    def hoard(self):
        self.heap = []
        while True:
            self.heap.append(bytes(1000) + b'x')

    @processhub.handler
    def inspect_process(self):
        listing = subprocess.run(['ls', '-l', '/proc/self/fd/'], close_fds=False, capture_output=True).stdout
        ours = [os.readlink(f'/proc/self/fd/{descriptor}').encode() for descriptor in (3, 4)]
        if (child := os.fork()) == 0:
            os._exit(os.path.exists('/proc/self/fd/3') or os.path.exists('/proc/self/fd/4'))
        return {'exec inherits': any(name in listing for name in ours),
                'fork inherits': os.waitpid(child, 0)[1] != 0,
                'slow imports': sorted({'zmq', 'asyncio'} & sys.modules.keys())}

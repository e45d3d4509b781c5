"""The worker of these tests. Each test runs a copy in a folder of its own, where files control it."""

import concurrent.futures
import ctypes
import multiprocessing
import os
import signal
from pathlib import Path

import processhub

FOLDER = Path(__file__).parent


def hold(name):
    """Blocks while the test keeps this FIFO open."""
    if (FOLDER / name).exists():
        (FOLDER / name).read_bytes()


def segfault_after(name):
    hold(name)
    ctypes.string_at(0)


hold(f'import-{os.environ["NODE"]}')
if (FOLDER / f'broken-{os.environ["NODE"]}').exists():
    raise OSError('the weights are missing')
with open(FOLDER / 'imports', 'a') as imports:
    imports.write('.')


@processhub.worker('model')
class Model:
    def __init__(self):
        self.state = {'total': 0}

    @processhub.handler
    def add(self, by: int, after: str = 'nothing'):
        hold(after)
        self.state['total'] += by
        return self.state['total']

    @processhub.handler(reads=True)
    def where(self):
        return {'pid': os.getpid(), 'node': self.ctx.node}

    @processhub.handler
    async def fetch(self, after: str = 'nothing'):
        await self.ctx.blocking(hold, after)

    @processhub.handler
    async def segfault_aside(self, after: str):
        await self.ctx.blocking(segfault_after, after)

    @processhub.handler
    def pool(self):
        self.processes = concurrent.futures.ProcessPoolExecutor(1)
        return self.processes.submit(os.getpid).result()

    @processhub.handler
    def terminate_subprocess(self):
        process = multiprocessing.Process(target=signal.pause)
        process.start()
        process.terminate()
        process.join()
        return process.exitcode

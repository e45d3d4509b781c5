"""The worker of stored_work_test.py."""

import os
import threading
from datetime import timedelta

import processhub


@processhub.worker('clerk')
class Clerk:
    def __init__(self):
        self.state = []

    @processhub.handler(reads=True)
    def get(self):
        return self.state

    @processhub.handler
    async def wait_for(self, path: str):
        open(path + '.begun', 'w').close()
        while not os.path.exists(path):
            await self.ctx.sleep(0.01)
        self.state.append(os.path.basename(path))

    @processhub.handler
    def hang(self, path: str):
        open(path, 'w').close()
        threading.Event().wait()

    @processhub.handler
    def plan(self, message: str, path: str):
        self.ctx.remind('next', timedelta(), message, [path])

    @processhub.handler(transactional=True)
    def require(self, path: str):
        self.state.append(self.ctx.call_id)
        if not os.path.exists(path):
            raise processhub.Error.of('missing', 'the file is missing')

"""The workers of durable_host_test.py and of tests/live/http/handlers_test.py."""

import time

import processhub


def append(path, line):
    with open(path, 'a') as file:
        print(line, file=file)


@processhub.worker('till')
class Till:
    """Has no marks, so it runs on every node."""

    def __init__(self):
        self.state = {'total': 0, 'waiters': 0}

    @processhub.handler(reads=True)
    def get(self):
        return self.state

    @processhub.handler(reads=True)
    def where(self):
        return self.ctx.node

    @processhub.handler
    def add(self, by: int):
        self.state['total'] += by

    @processhub.handler
    def decline(self):
        self.state['total'] += 100
        raise processhub.Error.of('declined')

    @processhub.handler
    def unencodable(self):
        return object()

    @processhub.handler
    async def block(self):
        await self.ctx.blocking(int)

    @processhub.handler
    def block_later(self):
        self.ctx.after(1, self.block)

    def on_role(self, role):
        return self.block()

    @processhub.handler
    async def call_ids(self):
        before = self.ctx.call_id
        self.state['total'] += 1
        await self.block()
        return before, self.ctx.call_id

    @processhub.handler
    async def copy(self, source: str):
        self.state['total'] = -1
        await self.block()
        self.state['total'] = (await self.ctx.call(source, 'get'))['total']

    @processhub.handler
    async def save(self, journal: str = ''):
        self.state['total'] += 1
        await self.ctx.saved()
        if journal:
            append(journal, 'saved')
            while self.ctx.generation:  # holds the step, and so later saves, until the node is killed
                time.sleep(0.01)


@processhub.worker('checkout')
class Checkout(Till):
    @processhub.handler(transactional=True)
    async def pay(self, outcome: str = '', journal: str = ''):
        self.state['total'] += 1
        await self.block()
        if journal:
            await self.ctx.blocking(append, journal, self.ctx.call_id)
        if outcome == 'error':
            raise processhub.Error.of('declined')
        if outcome == 'throw':
            raise KeyError('bug')
        if outcome == f'hang on {self.ctx.node}':
            await self.ctx.sleep(3600)
        self.state['total'] += 10
        return self.state['total']

    @processhub.handler(reentrant=True)
    async def until_paid(self):
        state = self.state
        state['waiters'] += 1
        while not state['total']:
            await self.ctx.sleep(0.01)
        return state

"""The Python worker of subscriptions_test.py."""

import processhub


@processhub.worker('till')
class Till:
    def __init__(self):
        self.state = []

    def on_start(self, reason):
        if self.ctx.id == 'listener':
            self.ctx.subscribe('sales.*')

    @processhub.handler(transactional=True)
    def sell(self, item: str, cents: int):
        self.ctx.publish('sales.' + processhub.escape_topic_part(item), 'add', {'cents': cents})
        if cents < 0:
            raise processhub.Error.of('undone', 'the sale is undone')

    @processhub.handler
    def add(self, cents: int):
        self.state.append(cents)

    @processhub.handler(reads=True)
    def get(self):
        return self.state

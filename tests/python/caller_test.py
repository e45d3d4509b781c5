"""ctx.caller, through processhub.testing."""

import unittest

import support  # noqa: F401
import processhub
from processhub import CallerInfo
from processhub.testing import Node


@processhub.worker('desk')
class Desk:
    @processhub.handler
    async def who(self, seconds: float = 0):
        await self.ctx.sleep(seconds)
        return self.ctx.caller.user if self.ctx.caller else 'nobody'

    @processhub.handler
    async def relay(self):
        return [await self.ctx.call('other', 'who'), self.ctx.caller.user]


class CallerTest(unittest.TestCase):
    def test_each_handler_has_its_own_caller_and_does_not_pass_it_on(self):
        node = Node(Desk)
        for child in 'desk', 'other':
            node.start(child, 'desk')
        node.caller = CallerInfo('token', 'web', 'ada')
        slow = node.begin_call('desk', 'who', {'seconds': 2})
        node.caller = CallerInfo('token', 'web', 'bob')
        self.assertEqual(node.call('desk', 'relay'), ['nobody', 'bob'])
        node.advance(2)
        self.assertEqual(slow.result(0), 'ada')

"""Workers with views, and a worker that uses keys and `find`."""

import enum
from dataclasses import dataclass, field
from datetime import datetime, timezone
from decimal import Decimal
from typing import NamedTuple, NewType

import processhub

Customer = NewType('Customer', str)


class Status(enum.IntEnum):
    open = 0
    paid = 1


class Place(NamedTuple):
    city: str
    floor: int


@dataclass
class OrderView:
    customer: Customer
    status: Status
    cents: int = -1
    note: str | None = None
    weight: float = 2.0
    is_gift: bool = True
    fee: Decimal = Decimal('1.50')
    placed: datetime = datetime(2030, 1, 2, tzinfo=timezone.utc)
    place: Place = Place('Oslo', 3)
    seal: bytes = b'\0\xff'
    tags: frozenset[str] = frozenset('ab')
    history: dict[int, Status] = field(default_factory=lambda: {1: Status.paid})


@processhub.worker('order')
class Order:
    def __init__(self):
        self.state = {'customer': None, 'cents': 0}

    @processhub.view
    def row(self) -> OrderView | None:
        customer, cents = self.state['customer'], self.state['cents']
        return None if customer is None else OrderView(customer, Status(cents > 0), cents)

    @processhub.handler
    def assign(self, customer):
        self.state['customer'] = customer

    @processhub.handler
    def pay(self, cents: int, coupons: frozenset[str] = frozenset()) -> int:
        self.state['cents'] += cents
        return self.state['cents']

    @processhub.handler(transactional=True)
    def refund(self, cents: int) -> None:
        if self.pay(-cents) < 0:
            raise processhub.Error.of('unpaid')

    @processhub.handler
    def divide(self) -> int:
        return 100 // self.state['cents']

    @processhub.handler
    async def pay_and_crash(self) -> None:
        self.pay(1)
        await self.ctx.saved()
        raise OSError('lost')

    @processhub.handler(reads=True)
    def get(self) -> int:
        return self.state['cents']


@processhub.worker('agent')
class Agent:
    def __init__(self):
        self.state = None

    @processhub.handler
    async def call(self, to: str, cents: int, key: str):
        try:
            return await self.ctx.call(to, 'pay', {'cents': cents}, 20, idempotency_key=key)
        except processhub.Error as error:
            return error.code, error.reason, error.delivered

    @processhub.handler
    def send(self, to: str, cents: int, key: str) -> str | None:
        try:
            return self.ctx.send(to, 'pay', {'cents': cents}, idempotency_key=key)
        except (ValueError, RuntimeError) as error:
            return str(error)

    @processhub.handler
    async def paid(self) -> dict[str, int]:
        page = await self.ctx.find('order', {'status': Status.paid}, view=OrderView, timeout=20)
        return {row.id: row.view.cents for row in page.rows}

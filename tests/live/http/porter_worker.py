"""The worker of python_gateway_test.py."""

import enum
from dataclasses import dataclass, field
from datetime import datetime

import processhub


class Size(enum.Enum):
    small = 1
    large = 5


@dataclass
class Parcel:
    sent: datetime
    id: int = 0
    seal: bytes = b''
    weights: dict[int, float] = field(default_factory=dict)


@processhub.worker('porter')
class Porter:
    @processhub.handler
    async def who(self, seconds: float = 0):
        await self.ctx.sleep(seconds)
        return list(self.ctx.caller)

    @processhub.handler
    def count(self, size: Size) -> dict[Size, Size]:
        return {size: Size.small}

    @processhub.handler
    def weigh(self, parcel: Parcel) -> Parcel:
        assert parcel == Parcel(datetime.fromisoformat('2027-01-15T08:00Z'), 2**62 + 1, b'\xff', {7: 0.5})
        self.ctx.publish('parcels', 'weigh', {'parcel': parcel})
        return parcel

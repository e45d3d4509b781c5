"""A worker in Python. A node runs it with: hubd --host_command 'python3 -m processhub.host tally.py'"""

import processhub


@processhub.worker('tally')
class Tally:
    def __init__(self) -> None:
        self.state = {'total': 0}  # moves with the child, and is saved if the child is durable

    @processhub.handler
    def add(self, by: int) -> dict[str, int]:
        self.state['total'] += by
        return self.state

    @processhub.handler(reads=True)
    def get(self) -> dict[str, int]:
        return self.state

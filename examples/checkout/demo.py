#!/usr/bin/env python3
"""demo.py BUILD_DIR [--keep]: three nodes on SQLite take orders over HTTP, and all get kill -9 halfway.

The exit code is 0 only if stock, money and sales are exact afterwards. With --keep the nodes run on, with the
monitor's page, until Ctrl-C. Nothing that it starts outlives it.
"""

import argparse
import contextlib
import http.client
import json
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

ORDERS = 300
STOCK = 1000
PATIENCE = 90  # seconds for any one condition
CONFIG = '[subscription.sales]\ntopic = sales.{key}\nmessage = sale\nto = sales/{key}\n'


def wait_for(what: str, condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        if time.monotonic() > deadline:
            sys.exit(f'demo.py: {what}: not within {PATIENCE} s')
        time.sleep(0.02)
    return result


class Shop(contextlib.ExitStack):
    def __init__(self, build: Path) -> None:
        super().__init__()
        self.build = build
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix='checkout-demo.')))
        self.nodes: list[subprocess.Popen[str]] = []
        self.addresses: list[str] = []
        self.gateways: list[str] = []
        self.is_closed = threading.Event()
        (self.folder / 'shop.ini').write_text(CONFIG)

    def run(self, program: str, *arguments: str, **options: Any) -> tuple['subprocess.Popen[str]', str]:
        """The process, and the first line that it prints."""
        process = self.enter_context(subprocess.Popen(
            [self.build / program, *arguments], cwd=self.folder, stdout=subprocess.PIPE, text=True,
            **options))
        self.callback(process.kill)
        assert process.stdout is not None
        return process, process.stdout.readline().strip()

    def start_nodes(self) -> None:
        self.nodes, self.addresses, gateways = [], [], []
        for name in 'shop-1', 'shop-2', 'shop-3':
            log = self.folder / f'{name}.log'
            with log.open('w') as errors:
                node, address = self.run(
                    'hubd', '--config=shop.ini', f'--name={name}', '--hub.id=shop',
                    '--listen=tcp://127.0.0.1:0',
                    '--gateway=127.0.0.1:0', '--store=sqlite:shop.db',
                    f'--plugin={self.build}/libcheckout.so', *(f'--seed={seed}' for seed in self.addresses),
                    stderr=errors)
            if not address:
                sys.exit(f'demo.py: {name} did not start: {log.read_text()}')
            gateway = wait_for(f'the gateway of {name}',
                               lambda: re.search(r'gateway: http://([\d.:]+)\s', log.read_text()))[1]
            print(f'    {name} is process {node.pid}, with http://{gateway}')
            self.nodes.append(node)
            self.addresses.append(address)
            gateways.append(gateway)
        subprocess.run([self.build / 'hubctl', '--connect', self.addresses[0], '--timeout', f'{PATIENCE}s',
                        'wait', '--stable'], check=True, stdout=subprocess.DEVNULL)
        self.gateways = gateways

    def post(self, route: str, body: Any, key: str = '') -> Any:
        """Retries, as a web shop would, until a node has given a final answer."""
        def attempt() -> tuple[Any] | None:
            if self.is_closed.is_set():
                sys.exit(1)
            gateway = self.gateways[hash(route) % len(self.gateways)]
            headers = {'Idempotency-Key': key} if key else {}
            with contextlib.closing(http.client.HTTPConnection(gateway, timeout=PATIENCE)) as connection:
                try:
                    connection.request('POST', f'/v1/{route}', json.dumps(body), headers)
                    response = connection.getresponse()
                    text = response.read()
                except (OSError, http.client.HTTPException):
                    return None
            return None if response.status >= 500 else (json.loads(text or 'null'),)

        return wait_for(route, attempt)[0]


def price_of(order: int) -> int:
    """In cents. Every tenth order is above the card's limit."""
    return 200_000 if order % 10 == 0 else 400 + order


def take_orders(shop: Shop) -> list[int]:
    """Returns the orders that have got a receipt."""
    placed: list[int] = []

    def place(order: int) -> None:
        shop.post(f'send/checkout/{order}/order', {'item': 'tea', 'cents': price_of(order)}, key='order')
        shop.post(f'send/checkout/{order}/approve', {}, key='approve')
        placed.append(order)

    orders = range(1, ORDERS + 1)
    with ThreadPoolExecutor(8) as customers:
        try:
            placing = customers.map(place, orders)
            wait_for('half of the orders', lambda: len(placed) >= ORDERS // 2)
            for node in shop.nodes:
                node.kill()
            print(f'\nkill -9 of all nodes, after {len(placed)} orders. They start again:')
            for node in shop.nodes:
                node.wait()
            shop.start_nodes()
            list(placing)
        except BaseException:
            shop.is_closed.set()
            raise
    results = {order: shop.post(f'call/checkout/{order}/workflow_result?timeout=1m', {}) for order in orders}
    return [order for order, result in results.items() if 'payment' in result]


def audit(shop: Shop, paid: list[int]) -> None:
    """The provider has one file for each payment, with a line for each attempt."""
    payments = [file.read_text().splitlines() for file in (shop.folder / 'payments').iterdir()]
    charged = sorted(lines[0] for lines in payments if lines)
    if paid != [order for order in range(1, ORDERS + 1) if order % 10 != 0]:
        sys.exit(f'demo.py: the wrong orders have a receipt: {paid}')
    if charged != sorted(f'checkout/{order} {price_of(order)}' for order in paid):
        sys.exit(f'demo.py: the payments differ from the receipts: {charged}')
    left = STOCK - len(paid)
    # The items of declined orders go back by a sent message.
    wait_for(f'a stock of {left}', lambda: shop.post('call/stock/tea/restock', {'count': 0}) == left)
    sales = {'count': len(paid), 'cents': sum(map(price_of, paid))}
    wait_for(f'sales of {sales}', lambda: shop.post('call/sales/tea/get_total', {}) == sales)
    print(f'\n{len(paid)} orders are paid, and {ORDERS - len(paid)} were declined and undone.')
    print(f'    money: {sum(map(price_of, paid)) / 100:.2f} in {len(charged)} payments, '
          f'after {sum(map(len, payments))} attempts: EXACT')
    print(f'    stock: {STOCK} - {len(paid)} = {left}: EXACT')
    print(f'    sales: {len(paid)} were published, '
          f'and a durable subscription has counted {sales["count"]}: EXACT')


def keep(shop: Shop) -> None:
    _, line = shop.run('zmq-monitor', shop.addresses[0], 'web', '--listen', '127.0.0.1:0')
    url = f'http://{shop.gateways[0]}/v1'
    print(f"""
The cluster runs until Ctrl-C. The monitor's page is {line.split()[-1]}
Place an order, look at its steps, and approve it:

    curl {url}/send/checkout/mine/order -d '{{"item": "tea", "cents": 450}}'
    {shop.build}/hubctl --connect {shop.addresses[0]} inspect checkout/mine
    curl {url}/call/checkout/mine/approve -d '{{}}'
""", flush=True)
    with contextlib.suppress(KeyboardInterrupt):
        signal.pause()


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument('build', type=Path)
    parser.add_argument('--keep', action='store_true')
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with Shop(options.build.resolve()) as shop:
        print(f'\nThree nodes on SQLite take {ORDERS} orders over HTTP. Each is a durable workflow.')
        shop.start_nodes()
        shop.post('call/stock/tea/restock', {'count': STOCK}, key='delivery')
        audit(shop, take_orders(shop))
        if options.keep:
            keep(shop)


if __name__ == '__main__':
    main()

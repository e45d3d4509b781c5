"""python_client_test.py BUILD: the Python client in threads and with asyncio, at a node of BUILD."""
import asyncio
import faulthandler
import gc
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import processhub
from processhub_shared import SharedClient

CHILDREN = [f'c{i}' for i in range(20)]


def in_threads(endpoint):
    with SharedClient(endpoint, connections=4) as client, ThreadPoolExecutor(8) as threads:
        client.start(*({'id': child, 'type': 'counter'} for child in CHILDREN)).result()
        replies = [threads.submit(client.call, child, 'add', {'by': 1}) for child in CHILDREN * 10]
        assert max(reply.result().result()['total'] for reply in replies) == 10
        for _ in range(50):
            client.cast('c0', 'add', {'by': 1})
        assert client.call('c0', 'get').result() == {'total': 60}, 'a call has overtaken casts'


async def in_asyncio(endpoint):
    async with SharedClient(endpoint, connections=4) as client:
        totals = await asyncio.gather(*(client.call(child, 'get') for child in CHILDREN))
        assert [total['total'] for total in totals] == [60] + [10] * 19
        try:
            await client.call('nobody', 'get')
            raise AssertionError('nobody has answered')
        except processhub.Error as error:
            assert error.code == 'no_such_child'
        news = await client.subscribe('prices.>')
        await client.publish('prices.tea', 'price', {'cents': 3})
        message = await asyncio.wait_for(news.__anext__(), 20)
        assert (message.topic, message.body) == ('prices.tea', {'cents': 3})
        assert sorted(child['id'] for child in await client.list()) == sorted(CHILDREN)


async def a_slow_child_holds_up_no_other(endpoint):
    async with SharedClient(endpoint) as client:
        slow = asyncio.ensure_future(client.call('c1', 'sleep', {'ms': 2000}))
        other = next(child for child in CHILDREN if client._of(child) is not client._of('c1'))
        await client.call(other, 'get')
        assert not slow.done()
        try:
            await client.call('c1', 'get', timeout=0.05)
            raise AssertionError('c1 is busy')
        except processhub.Error as error:
            assert (error.code, error.delivered) == ('overloaded', 'no')
        assert not slow.done(), 'a request outlived its timeout'
        await slow


def a_key_that_is_removed_ends_in_an_error(build, folder):
    for name in ('cluster', 'gone'):
        subprocess.run([f'{build}/hubctl', 'keygen', name, '--dir', folder], check=True, capture_output=True)
    (folder / 'allow').mkdir()
    allowed = Path(shutil.copy(folder / 'gone.pub', folder / 'allow'))
    command = [f'{build}/hubd', '--listen', 'tcp://127.0.0.1:0', '--secret_key_file', folder / 'cluster.key',
               '--allow_dir', folder / 'allow']
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as node:
        try:
            endpoint = node.stdout.readline().split()[-1]
            clients = [processhub.Client(endpoint, folder / 'gone.key', folder / 'cluster.pub') for _ in 'ab']
            allowed.unlink()
            while (code := error_of(clients[0])) == 'no_such_child':
                pass
            while code == 'node_down':  # the request that was in flight
                code = error_of(clients[0])
            assert code == 'refused', code
            clients[1]._session._socket.disconnect(endpoint)  # as ZeroMQ does, sooner or later
            assert error_of(clients[1]) == 'refused'
            for client in clients:
                client.close()
        finally:
            node.terminate()


def error_of(client):
    try:
        client.call('nobody', 'get', timeout=2)
    except processhub.Error as error:
        return error.code


def one_that_is_never_closed_is_collected(endpoint):
    cycle = [processhub.Client(endpoint)]
    cycle.append(cycle)
    del cycle
    assert gc.collect() > 0


def main():
    build = sys.argv[1]
    began = time.monotonic()
    command = [f'{build}/hubd', '--listen', 'tcp://127.0.0.1:0', '--plugin', f'{build}/libcounter.so']
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as node:
        try:
            endpoint = node.stdout.readline().split()[-1]
            in_threads(endpoint)
            asyncio.run(in_asyncio(endpoint))
            asyncio.run(a_slow_child_holds_up_no_other(endpoint))
            faulthandler.dump_traceback_later(60)  # shows where it hangs
            one_that_is_never_closed_is_collected(endpoint)
        finally:
            node.terminate()
    assert node.returncode == 0
    with tempfile.TemporaryDirectory() as folder:
        a_key_that_is_removed_ends_in_an_error(build, Path(folder))
    print(f'threads and asyncio work ({time.monotonic() - began:.1f} s)')


main()

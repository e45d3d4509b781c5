"""python_client_test.py BUILD: the Python client in threads and with asyncio, at a node of BUILD."""
import asyncio
import contextlib
import faulthandler
import gc
import os
import pickle
import random
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from pathlib import Path
from unittest import mock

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
        await asyncio.gather(*(client.call(child, 'get') for child in CHILDREN if child != 'c1'))
        assert not slow.done()
        try:
            await client.call('c1', 'get', timeout=0.05)
            raise AssertionError('c1 is busy')
        except processhub.Error as error:
            assert (error.code, error.delivered) == ('overloaded', 'no')
        assert not slow.done(), 'a request outlived its timeout'
        await slow


def code_of(reply):
    try:
        reply.result()
    except processhub.Error as error:
        return error.code


def what_waits_is_sent_as_it_was_and_only_in_time(endpoint):
    with SharedClient(endpoint, connections=1) as client:
        before = client.call('c2', 'get').result()['total']
        client.call('c2', 'sleep', {'ms': 300})
        late = client.call('c2', 'add', {'by': 1000}, timeout=0.01)
        body = {}
        for body['by'] in range(1, 11):
            client.cast('c2', 'add', body)
        assert client.call('c2', 'get', timeout=float('inf')).result()['total'] == before + 55
        assert code_of(late) == 'overloaded'


async def a_closed_or_forked_one_says_so(endpoint):
    client = SharedClient(endpoint)
    assert code_of(client.call('c0', 'get')) is None
    if not (child := os.fork()):
        os._exit(0 if code_of(client.call('c0', 'get')) == 'stopped' else 1)
    assert os.waitpid(child, 0)[1] == 0
    news = await client.subscribe('prices.>')
    client.close()
    client.close()
    assert code_of(client.call('c0', 'get')) == 'stopped'
    assert [message async for message in news] == []


def a_subscriber_that_was_idle_gets_what_came(endpoint):
    with processhub.Client(endpoint) as client, processhub.Client(endpoint) as publisher:
        client.subscribe('raw')
        publisher.publish('raw', 'bytes', [b'\xff'], reliable=True)
        assert client._session._socket.poll(20_000)
        client._session.last_used -= 2 * processhub.IDLE_LIMIT
        body = client.next_message(20).body
        publisher.publish('raw', 'bytes', body)
        assert client.next_message(20).body == body == ['\udcff']


def a_slow_subscriber_is_told_what_it_has_missed(endpoint):
    reports, received = [], 0
    with processhub.Client(endpoint) as client, \
            mock.patch('processhub.subscriptions.MOST_QUEUED_BYTES', 1000):
        client.subscribe('slow', on_missed=reports.append)
        for _ in range(100):
            client.publish('slow', 'note')
        deadline = time.monotonic() + 20
        while received + sum(missed.count for missed in reports) < 100:
            assert time.monotonic() < deadline
            received += client.next_message(0.01) is not None
        assert 0 < received < 100 and all(missed.exact for missed in reports)
        client._drop()
        client.nodes()
        assert client.next_message(0) is None and processhub.Missed() in reports


async def a_shared_subscription_reports_in_its_task(endpoint):
    async with SharedClient(endpoint) as client:
        reports = asyncio.Queue()
        news = await client.subscribe('quiet', on_missed=reports.put)
        lane, = client._news
        await asyncio.wrap_future(lane._submit(lane._client._drop))
        reading = asyncio.ensure_future(anext(news))
        assert await asyncio.wait_for(reports.get(), 20) == processhub.Missed()
        reading.cancel()


async def a_shared_subscription_outlives_an_unreadable_body(endpoint):
    async with SharedClient(endpoint) as client:
        reports = []
        news = await client.subscribe('odd', on_missed=reports.append)
        for body in b'\xc1', b'\x07':
            await client.request('publish', topic='odd', message='m', body=body)
        message = await asyncio.wait_for(anext(news), 20)
        assert (message.body, message.missed, [one.count for one in reports]) == (7, 1, [1])


def seeded_programs_are_different_callers(endpoint):
    callers = set()
    for _ in 'ab':
        random.seed(42)
        with processhub.Client(endpoint) as client:
            callers.add(client._caller)
    assert len(callers) == 2


def a_node_that_hangs_is_left_and_a_slow_child_is_waited_for(build, folder):
    def start(name, *more):
        return subprocess.Popen([f'{build}/hubd', '--name', name, '--listen', 'tcp://127.0.0.1:0', '--plugin',
                                 f'{build}/libcounter.so', '--store', f'sqlite:{folder}/hub.db', *more],
                                stdout=subprocess.PIPE, text=True)

    with start('a') as host:
        try:
            first = host.stdout.readline().split()[-1]
            with processhub.Client(first) as client:
                client.start({'id': 'kept', 'type': 'counter', 'durable': True})
            with start('gate', '--seed', first, '--weight', '0') as gate:
                try:
                    second = gate.stdout.readline().split()[-1]
                    with processhub.Client([second, first], timeout=20) as client:
                        client.call('kept', 'sleep', {'ms': 5500}, timeout=30)
                        assert client.endpoint == second
                        gate.send_signal(signal.SIGSTOP)
                        assert client.call('kept', 'add', {'by': 1}, timeout=30) == {'total': 1}
                        assert client.endpoint == first
                finally:
                    gate.kill()
        finally:
            host.kill()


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


@contextlib.contextmanager
def running_node(build, *options, listen='tcp://127.0.0.1:0'):
    command = [f'{build}/hubd', '--listen', listen, '--plugin', f'{build}/libcounter.so', *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as node:
        try:
            node.endpoint = node.stdout.readline().split()[-1]
            yield node
        finally:
            node.kill()


def raised(kind, function, *arguments, **options):
    try:
        function(*arguments, **options)
    except kind as error:
        return error
    raise AssertionError(f'no {kind.__name__}')


def nodes_are_reached_by_ipv6_and_by_name(build):
    with running_node(build) as node:
        processhub.Client(node.endpoint.replace('127.0.0.1', 'localhost')).close()
    try:
        socket.create_server(('::1', 0), family=socket.AF_INET6).close()
    except OSError:
        return print('IPv6 is not tested: this machine has no ::1')
    with running_node(build, listen='tcp://[::1]:0') as node:
        with processhub.Client(node.endpoint) as client:
            assert client.nodes()[0]['endpoint'] == node.endpoint
        if '::1' in (found[4][0] for found in socket.getaddrinfo('localhost', None)):
            processhub.Client(node.endpoint.replace('[::1]', 'localhost')).close()


def each_address_of_a_name_is_tried(build):
    def resolve(name, *_, **__):
        assert name == 'hub.test'
        may_answer.wait()
        return [(socket.AF_INET, 0, 0, '', (f'127.0.0.{last}', 0)) for last in (2, 3, 4)]

    may_answer = threading.Event()
    with running_node(build, listen='tcp://127.0.0.4:0') as node, mock.patch('socket.getaddrinfo', resolve):
        name = node.endpoint.replace('127.0.0.4', 'hub.test')
        assert 'not resolved in time' in raised(processhub.Error, processhub.Client, name, timeout=0.1).text
        may_answer.set()
        for kind in processhub.Client, SharedClient:
            kind(name).close()
    with mock.patch('socket.getaddrinfo', side_effect=socket.gaierror('no such name')):
        assert 'no such name' in raised(processhub.Error, processhub.Client, name, timeout=0.5).text


def a_client_stays_with_its_cluster(build):
    with running_node(build, '--hub.id', 'shop') as node:
        client = processhub.Client(node.endpoint)
    with client:
        with running_node(build, '--hub.id', 'trial', listen=node.endpoint):
            error = raised(processhub.Error, client.call, 'till', 'get', timeout=1)
            assert error.code == 'refused' and "this is hub 'trial', not 'shop'" in error.text, error
        with running_node(build, '--hub.id', 'shop', listen=node.endpoint):
            assert raised(processhub.Error, client.call, 'till', 'get').code == 'no_such_child'


def either_server_key_is_accepted(build, folder):
    (folder / 'allow').mkdir()
    for name, where in ('old', folder), ('new', folder), ('app', folder / 'allow'):
        subprocess.run([f'{build}/hubctl', 'keygen', name, '--dir', where], check=True, capture_output=True)
    app = shutil.move(folder / 'allow/app.key', folder)
    old, new = folder / 'old.pub', folder / 'new.pub'
    options = '--secret_key_file', folder / 'new.key', '--allow_dir', folder / 'allow'
    with running_node(build, *options) as node:
        for first, second in (old, new), (new, old):
            keys = {'key_file': app, 'server_key_file': first, 'second_key_file': second}
            with processhub.Client(node.endpoint, **keys) as client:
                assert len(client.nodes()) == 1
            with SharedClient(node.endpoint, **keys) as shared:
                assert len(shared.nodes().result()) == 1
                assert code_of(shared.call('nobody', 'get')) == 'no_such_child'
        error = raised(processhub.Error, processhub.Client, node.endpoint, app, old, 1)
        assert error.code == 'refused' and 'are the keys right' in error.text, error
    assert raised(processhub.Error, processhub.Client, node.endpoint, second_key_file=new).code == 'invalid'


def a_datetime_is_sent_as_nanoseconds(endpoint):
    when = datetime(2026, 1, 1, 2, 0, 0, 999_999, timezone(timedelta(hours=2)))
    with processhub.Client(endpoint) as client, SharedClient(endpoint) as shared:
        client.start({'id': 'clock', 'type': 'counter', 'args': {'start': when}})
        total = client.call('clock', 'get')['total']
        assert total == 1_767_225_600_999_999_000 and processhub.to_datetime(total + 999) == when
        before_1970 = datetime(1969, 12, 31, 23, 59, 59, tzinfo=timezone.utc)
        assert shared.call('clock', 'add', {'by': before_1970}).result() == {'total': total - 10**9}
        for value, kind, hint in ((datetime(2026, 1, 1), TypeError, 'time zone'),
                                  (when.replace(year=2263), OverflowError, '2262'),
                                  (timedelta(1), TypeError, 'unit'),
                                  (2**64, OverflowError, 'range'),
                                  (object(), TypeError, 'serialize')):
            assert hint in str(raised(kind, client.call, 'clock', 'add', [value]))
            assert hint in str(raised(kind, shared.call('clock', 'add', [value]).result))
        client.stop('clock')


def wait_until(condition):
    deadline = time.monotonic() + 20
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


@contextlib.contextmanager
def paused(node):
    node.send_signal(signal.SIGSTOP)
    os.waitpid(node.pid, os.WUNTRACED)
    try:
        yield
    finally:
        node.send_signal(signal.SIGCONT)


async def a_reply_is_a_coroutine_for_many_waiters(endpoint):
    async with SharedClient(endpoint) as client:
        reply = client.call('c3', 'get')
        answers = await asyncio.gather(asyncio.create_task(reply), asyncio.create_task(reply))
        assert answers == [await reply, reply.result()] == [{'total': 10}] * 2
        assert not reply.cancel()


async def a_cancelled_request_is_not_sent(node):
    async def cancel(reply, started):
        task = asyncio.create_task(reply)
        if started:
            await asyncio.sleep(0)
        task.cancel()
        await asyncio.wait([task])
        assert task.cancelled()
        return reply

    async with SharedClient(node.endpoint) as client, SharedClient(node.endpoint) as unconnected:
        before = (await client.call('c4', 'get'))['total']
        with paused(node):
            sent = client.call('c4', 'add', {'by': 1}, timeout=20)
            wait_until(sent._claimed.locked)
            withdrawn = [await cancel(client.call('c4', 'add', {'by': 10}), True),
                         await cancel(client.cast('c4', 'add', {'by': 10}), False),
                         await cancel(unconnected.call('c4', 'add', {'by': 10}), True),
                         await cancel(unconnected.start({'id': 'never', 'type': 'counter'}), True)]
            await cancel(sent, True)
        assert [code_of(reply) for reply in withdrawn] == ['stopped'] * 4
        assert await sent == await client.call('c4', 'get') == {'total': before + 1}
        assert await unconnected.call('c4', 'get') == {'total': before + 1}
        assert await unconnected.lookup('never') is None


def calls_in_flight_are_limited_by_connections_only(node):
    for options, in_flight in ({}, 100), ({'connections': 3}, 3):
        with SharedClient(node.endpoint, **options) as client:
            client.call('c0', 'get').result()
            with paused(node):
                replies = [client.call(f'nobody-{i}', 'get', timeout=30) for i in range(100)]
                wait_until(lambda: sum(reply._claimed.locked() for reply in replies) == in_flight)
                assert replies[-1].cancel() == (in_flight < 100)
            assert {code_of(reply) for reply in replies[:-1]} == {'no_such_child'}


def without_a_node_requests_are_refused():
    with socket.socket() as unused:
        unused.bind(('127.0.0.1', 0))
        with SharedClient(f'tcp://127.0.0.1:{unused.getsockname()[1]}') as client:
            assert code_of(client.call('c0', 'get', timeout=0.5)) == code_of(client.nodes(0.5)) == 'refused'


def casts_are_sent_before_the_program_exits(endpoint):
    script = ('import sys, processhub_shared; client = processhub_shared.SharedClient(sys.argv[1])\n'
              'for _ in range(1000): client.cast("c5", "add", {"by": 1}, timeout=20)\n'
              'client.call("c5", "get", timeout=20)')
    subprocess.run([sys.executable, '-B', '-c', script, endpoint], check=True, timeout=30)
    with processhub.Client(endpoint) as client:
        assert client.call('c5', 'get') == {'total': 1010}


async def ended_subscriptions_are_released(endpoint):
    def in_use():
        return threading.active_count(), len(os.listdir('/proc/self/fd'))

    async with SharedClient(endpoint) as client:
        await client.nodes()
        before = in_use()
        closed, cancelled, left = [await client.subscribe('ends') for _ in range(3)]
        await closed.aclose()
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(anext(cancelled), 0.01)
        await client.publish('ends', 'tick', reliable=True)
        async for _ in left:
            break
        del left
        await client.subscribe('never.read')
        with contextlib.suppress(processhub.Error):
            await client.subscribe('>.invalid')
            raise AssertionError('the pattern was accepted')
        deadline = time.monotonic() + 20
        while client._news or any(now > then for now, then in zip(in_use(), before)):
            assert time.monotonic() < deadline, (in_use(), before)
            await asyncio.sleep(0.01)


def calls_in_flight_survive_their_node(build, folder, how):
    """Each answer counts all earlier casts and calls once, so nothing is lost, repeated or overtaken."""
    store = '--store', f'sqlite:{folder}/{how.name}.db'
    with running_node(build, *store) as host:
        with running_node(build, *store, '--seed', host.endpoint, '--weight', '0') as gate:
            with SharedClient([gate.endpoint, host.endpoint]) as client:
                wait_until(lambda: [node['state'] for node in client.nodes().result()] == ['up'] * 2)
                client.start(*({'id': one, 'type': 'counter', 'durable': True} for one in CHILDREN)).result()
                casts, replies = 3 * (how == signal.SIGTERM), []  # a crash may lose casts
                for child in CHILDREN * 50:
                    for _ in range(casts):
                        client.cast(child, 'add', {'by': 1}, timeout=60)
                    replies.append(client.call(child, 'add', {'by': 1}, timeout=60))
                replies[0].result()
                gate.send_signal(how)
                totals = [reply.result()['total'] for reply in replies]
                assert totals == [n * (casts + 1) for n in range(1, 51) for _ in CHILDREN]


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


def an_idle_client_does_not_reconnect(build):
    """Each attempt adds to a queue of events that nobody reads, and a full queue blocks close()."""
    command = [f'{build}/hubd', '--listen', 'tcp://127.0.0.1:0']
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as node:
        try:
            endpoint = node.stdout.readline().split()[-1]
            client = processhub.Client(endpoint)
            client.nodes()
        finally:
            node.kill()
    with client, socket.create_server(('127.0.0.1', int(endpoint.rsplit(':')[-1]))) as port:
        assert not select.select([port], [], [], 0.3)[0]


def main():
    build = sys.argv[1]
    began = time.monotonic()
    command = [f'{build}/hubd', '--listen', 'tcp://127.0.0.1:0', '--plugin', f'{build}/libcounter.so']
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as node:
        try:
            endpoint = node.endpoint = node.stdout.readline().split()[-1]
            in_threads(endpoint)
            asyncio.run(in_asyncio(endpoint))
            asyncio.run(a_slow_child_holds_up_no_other(endpoint))
            what_waits_is_sent_as_it_was_and_only_in_time(endpoint)
            asyncio.run(a_closed_or_forked_one_says_so(endpoint))
            a_subscriber_that_was_idle_gets_what_came(endpoint)
            a_slow_subscriber_is_told_what_it_has_missed(endpoint)
            asyncio.run(a_shared_subscription_reports_in_its_task(endpoint))
            asyncio.run(a_shared_subscription_outlives_an_unreadable_body(endpoint))
            seeded_programs_are_different_callers(endpoint)
            a_datetime_is_sent_as_nanoseconds(endpoint)
            asyncio.run(a_reply_is_a_coroutine_for_many_waiters(endpoint))
            asyncio.run(a_cancelled_request_is_not_sent(node))
            calls_in_flight_are_limited_by_connections_only(node)
            casts_are_sent_before_the_program_exits(endpoint)
            asyncio.run(ended_subscriptions_are_released(endpoint))
            assert pickle.loads(pickle.dumps(processhub.Error('timeout', 'late'))).delivered == 'unknown'
            faulthandler.dump_traceback_later(60)  # shows where it hangs
            one_that_is_never_closed_is_collected(endpoint)
        finally:
            node.terminate()
    assert node.returncode == 0
    with tempfile.TemporaryDirectory() as folder:
        a_key_that_is_removed_ends_in_an_error(build, Path(folder))
        a_node_that_hangs_is_left_and_a_slow_child_is_waited_for(build, folder)
    nodes_are_reached_by_ipv6_and_by_name(build)
    each_address_of_a_name_is_tried(build)
    a_client_stays_with_its_cluster(build)
    an_idle_client_does_not_reconnect(build)
    with tempfile.TemporaryDirectory() as folder:
        either_server_key_is_accepted(build, Path(folder))
        for how in signal.SIGTERM, signal.SIGKILL:
            calls_in_flight_survive_their_node(build, folder, how)
    without_a_node_requests_are_refused()
    print(f'threads and asyncio work ({time.monotonic() - began:.1f} s)')


main()

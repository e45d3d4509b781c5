#!/usr/bin/env python3
"""python_client.py [--durable] CHILDREN CALLS ENDPOINT...: what python_client_test.cpp runs.

Starts CHILDREN counters, makes CALLS calls with a cast before each, and prints one line of JSON. It says `half` when
half of the calls are made: the test then kills the node that is being asked, in one of its cases.
"""
import json
import os
import sys
import time
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / 'tools' / 'python'))
try:
    import msgpack
    import processhub
    import zmq
except ImportError as missing:
    print(f'skipped: {missing}', flush=True)
    sys.exit(0)


def check(what, good):
    if not good:
        raise SystemExit(f'wrong: {what}')


def code_of(act):
    try:
        act()
    except processhub.Error as error:
        return error.code
    return None


def first_steps(client):
    client.start({'id': 'p', 'type': 'counter', 'args': {'start': 5}, 'tag': 'pt', 'metadata': {'k': 'v'}})
    check('call', client.call('p', 'add', {'by': 2}) == {'total': 7})
    client.cast('p', 'add', {'by': 3})
    check('cast, and a call without a body', client.call('p', 'get') == {'total': 10})
    client.broadcast('pt', 'add', {'by': 5})
    check('broadcast', client.call('p', 'get') == {'total': 15})
    client.start(*({'id': f'listed-{i}', 'type': 'counter'} for i in range(9)))
    whole = client.list()
    with_pages = processhub.client.FIRST_PAGE, processhub.client.LONGEST_PAGE
    processhub.client.FIRST_PAGE, processhub.client.LONGEST_PAGE = 1, 4
    check('list', 'p' in [child['id'] for child in whole] and client.list() == whole)
    processhub.client.FIRST_PAGE, processhub.client.LONGEST_PAGE = with_pages
    client.stop(*(f'listed-{i}' for i in range(9)))
    check('lookup', client.lookup('p')['metadata'] == {'k': 'v'} and client.lookup('nobody') is None)
    check('no such child', code_of(lambda: client.call('nobody', 'get', {})) == 'no_such_child')
    check('crash', code_of(lambda: client.call('p', 'crash', {})) == 'worker_crashed')
    check('timeout', code_of(lambda: client.call('p', 'sleep', {'ms': 300}, timeout=0.03)) == 'timeout')
    check('invalid', code_of(lambda: client.request('nonsense')) == 'invalid')
    check('large', len(client.call_raw('p', 'get', b'\x90')) > 0)
    check('a large body', client.call('p', 'get', ['x' * 300_000]) == client.call('p', 'get'))
    check('a body of another form is said', code_of(lambda: client.call('p', 'add', {'by': 'x'})) == 'no_such_message')
    child = os.fork()
    if not child:
        os._exit(0 if code_of(lambda: client.call('p', 'get')) == code_of(client.next_message) == 'stopped' else 1)
    check('a forked process is refused', os.waitpid(child, 0)[1] == 0)
    client.stop('p')


def start_in_parts(client):
    def start(*ids):
        try:
            answer = client.start(*({'id': one, 'type': 'counter'} for one in ids))
        except processhub.Error as error:
            answer = error.answer
        return answer['status'], [child.get('code') for child in answer['children']]

    whole, processhub.client.LONGEST_PART = processhub.client.LONGEST_PART, 2
    check('parts', start('a', 'b', 'c') == ('ok', [None] * 3))
    check('a child of a part fails', start('a', 'd', 'e') == ('partial', ['already_started', None, None]))
    check('a part is refused', start('f', 'g', '', 'h', 'i') == ('partial', [None] * 2 + ['invalid'] * 3))
    processhub.client.LONGEST_PART = whole
    client.stop(*'abcdefg')


def refused_to_the_end():
    """The last attempt has no time left to hear the reason."""
    with zmq.Context() as context, context.socket(zmq.ROUTER) as full:
        full.linger = 0
        endpoint = f'tcp://127.0.0.1:{full.bind_to_random_port("tcp://127.0.0.1")}'
        refused, said = 0, []

        def connect():
            try:
                processhub.Client(endpoint, timeout=1)
            except processhub.Error as error:
                said.append(error.text)

        client = threading.Thread(target=connect)
        client.start()
        while client.is_alive():
            if full.poll(10):
                route, hello = full.recv_multipart()
                refusal = hello[:3] + b'\2' + msgpack.packb(['', None, None, 'it is full'])
                full.send_multipart([route, refusal])
                refused += 1
    check(f'the reason of a refusal is told: {said}', said and (refused < 2 or 'it is full' in said[0]))


def repeated_calls(client):
    """The first attempt may have been handled, whatever becomes of the second."""
    def lost_and_then(second):
        def first(*_):
            client._ask, client._has_store = second, True
            raise processhub.Error('node_down', 'lost')

        client._ask, had_store = first, client._has_store
        code = code_of(lambda: client.call('nobody', 'get'))
        del client._ask
        client._has_store = had_store
        return code

    ask = client._ask

    def at_a_node_without_store(*args):
        client._has_store = False
        client._session.send = None  # nothing may be sent
        try:
            return ask(*args)
        finally:
            del client._session.send

    check('a repetition that finds no child', lost_and_then(ask) == 'node_down')
    check('no repetition without a number', lost_and_then(at_a_node_without_store) == 'node_down')


def send(client, has_store):
    if not has_store:
        return check('send needs a store', code_of(lambda: client.send('inbox', 'add')) == 'refused')
    client.send('inbox', 'add', {'by': 100}, after=3600)
    client.send('inbox', 'add', {'by': 2})
    client.start({'id': 'inbox', 'type': 'counter', 'durable': True})
    deadline = time.monotonic() + 20
    while client.request('messages')['messages']:
        check('sent messages are handled', time.monotonic() < deadline)
    check('but not the delayed one', client.call('inbox', 'get') == {'total': 2})
    client.erase('inbox')


def main():
    durable = sys.argv[1] == '--durable'
    children, calls, *endpoints = sys.argv[2 if durable else 1:]
    children, calls = int(children), int(calls)
    refused_to_the_end()
    with processhub.Client(endpoints) as client:
        first_steps(client)
        start_in_parts(client)
        repeated_calls(client)
        send(client, durable)
        client.start(*({'id': f'py-{i}', 'type': 'counter', 'durable': durable} for i in range(children)))
        failed, codes = 0, {}
        for n in range(calls):
            if n == calls // 2:
                print(json.dumps({'half': client.endpoint}), flush=True)
            child = f'py-{n % children}'
            try:
                client.call(child, 'add', {'by': 1}, timeout=20 if durable else 5)
            except processhub.Error as error:
                failed += 1
                codes[error.code] = codes.get(error.code, 0) + 1
        totals = sum(client.call(f'py-{i}', 'get', {}, timeout=5)['total'] for i in range(children))
        print(json.dumps({'failed': failed, 'codes': codes, 'total': totals, 'endpoint': client.endpoint}), flush=True)
    check('closed', code_of(lambda: client.call('p', 'get')) == code_of(client.next_message) == 'stopped')


main()

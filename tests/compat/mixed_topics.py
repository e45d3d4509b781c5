"""The part of compat.py that publishes and subscribes."""

import contextlib
import subprocess
import sys
import time
from pathlib import Path

import processhub
from mixed_cluster import ask, check, compiler_of, run, sources_of


def subscribe_at_old_nodes(cluster, old, new):
    program, first = cluster.folder / 'subscriber', cluster.endpoints['a']
    subprocess.run(['g++', '-std=c++20', Path(__file__).with_name('subscriber.cpp'), '-o', program,
                    f'-I{sources_of(new)}/core/include', '-DMSGPACK_NO_BOOST',
                    f'-L{new}', f'-Wl,-rpath,{new}', '-lprocesshub'], check=True)
    with processhub.Client(first) as python, \
            subprocess.Popen([program, first], stdout=subprocess.PIPE, text=True) as cpp:
        python.subscribe('news')
        said = cpp.stdout.readline()
        check(f'the new C++ client subscribes: {said}', said == 'subscribed\n')
        cluster.stop('a')
        while cpp.poll() is None:  # an old node tells only what comes after the subscription
            python.publish('news', 'tick', reliable=True)
            check('the new Python client hears the next node', python.next_message(20))
        check('the new C++ client hears the next node', cpp.returncode == 0)
    cluster.start('a', old)
    print('new clients subscribe at old nodes')


def listen(cluster, name, programs):
    script = Path(__file__).resolve().parents[1] / 'live' / 'clients' / 'python_listener.py'
    listener = subprocess.Popen([sys.executable, '-B', script, cluster.endpoints[name],
                                 sources_of(programs) / 'tools' / 'python'],
                                stdout=subprocess.PIPE, text=True)
    check('a client subscribes', listener.stdout.readline() == 'subscribed\n')
    return listener


def exchange_publications(cluster, old, new):
    """Each version publishes for a node of the other, which joins after the first publications."""
    plugins = {old: cluster.folder / 'liblisteners.so', new: new / 'liblisteners.so'}
    subprocess.run([compiler_of(old), '-std=c++20', '-shared', '-fPIC',
                    sources_of(new) / 'tests/plugins/listeners.cpp',
                    '-o', plugins[old], f'-I{sources_of(old)}/core/include', '-DWITHOUT_REPORTS',
                    '-DMSGPACK_NO_BOOST', f'-L{old}', '-lprocesshub'], check=True)
    first = cluster.endpoints['a']
    for publisher, joiner in (old, new), (new, old):
        cluster.start('a', publisher, '--plugin', plugins[publisher])
        with processhub.Client(first) as client:
            client.publish('ticks.x', 'tick', [0, ''], reliable=True)
            time.sleep(0.2)  # a node is owed what is published just before its start
            cluster.start('b', joiner, '--plugin', plugins[joiner])
            listeners = [listen(cluster, name, programs) for name in 'ab' for programs in (old, new)]
            check('a subscriber starts', run(new, first, 'start', 'l', '--type', 'listener').returncode == 0)
            for number in range(1, 201):
                client.publish('ticks.x', 'tick', [number, ''], reliable=True)
                if number % 50 == 0:
                    moved = run(new, first, 'migrate', 'l', 'ab'[number // 50 % 2])
                    check(f'it moves: {moved.stderr}', moved.returncode == 0)
            client.publish('end', 'tick', [0, ''], reliable=True)
            for listener in listeners:
                said = listener.communicate(timeout=60)[0]
                check(f'a client has each publication once: {said}', said == '200 0 0 0\n')
            deadline = time.monotonic() + 20
            while (tally := client.call('l', 'count', {}))['last'] < 200 and time.monotonic() < deadline:
                time.sleep(0.1)
            check(f'the worker has each once: {tally}', (tally['delivered'], tally['disordered']) == (200, 0))
            check('it stops', run(new, first, 'stop', 'l').returncode == 0)
        for name in 'ba':
            cluster.stop(name)
    print('old and new nodes and clients exchange publications')


def add_subscription(cluster, old, new, store):
    """Nothing is confirmed while a node lacks the section, and each confirmed publication counts once."""
    section = cluster.folder / 'subscription.ini'
    section.write_text('[subscription.sum]\ntopic = sums.>\nmessage = add\nto = sum\n')
    a, b = cluster.endpoints['a'], cluster.endpoints['b']

    def publish(endpoint, key):
        return run(new, endpoint, 'publish', 'sums.x', 'add', '{"by": 1}', '--idempotency-key', str(key))

    for name in 'ab':
        cluster.start(name, old, '--store', store)
    check('a durable child', ask(old, a, ['start', 'sum', '--type', 'counter', '--durable']))
    cluster.stop('b')
    cluster.start('b', new, '--store', store, '--config', section)
    check('an old node confirms nothing', 'has an older version' in publish(a, 0).stderr)
    with processhub.Client(a) as client, contextlib.suppress(processhub.Error):
        client.publish('sums.x', 'add', {'by': 1}, confirm=True)
        check('nor does it for Python', False)
    check('its subscribers are unknown', 'unknown' in run(new, b, 'topics').stdout)
    for programs in old, new:
        doctor = subprocess.run([new / 'zmq-monitor', b, 'doctor'], capture_output=True, text=True,
                                check=False)
        check(f'doctor names the gap: {doctor.stdout}', 'is missing or differs on a' in doctor.stdout)
        check('a node with the section confirms', publish(b, 1).returncode == 0)
        check('one without it does not', publish(a, 0).returncode == 1)
        cluster.stop('a')
        cluster.start('a', new, '--store', store, *(('--config', section) if programs == new else ()))
    for number in range(2, 41):
        check('a confirmation', publish((a, b)[number % 2], number).returncode == 0)
        if number % 20 == 0:
            cluster.end()
            cluster.nodes.clear()
            for name in 'ab':
                cluster.start(name, new, '--store', store, '--config', section)
            check('a repeat', publish(b, number).returncode == 0)
    deadline = time.monotonic() + 30
    while any(message['to'] == 'sum' for message in ask(new, a, ['messages'])):
        check('the copies are handled', time.monotonic() < deadline)
    check('each counts once', ask(new, a, ['call', 'sum', 'get']) == {'total': 40})
    for name in 'ab':
        cluster.stop(name)
    print(f'a durable subscription is added after an upgrade: {store.split(":")[0]}')

"""The part of compat.py that publishes and subscribes."""

import subprocess
import sys
import time
from pathlib import Path

import processhub
from mixed_cluster import check, run, sources_of


def subscribe_at_old_nodes(cluster, old, new):
    program, first = cluster.folder / 'subscriber', cluster.endpoints['a']
    subprocess.run(['g++', '-std=c++23', Path(__file__).with_name('subscriber.cpp'), '-o', program,
                    f'-I{sources_of(new)}/core/include', '-DMSGPACK_NO_BOOST',
                    f'-L{new}', f'-Wl,-rpath,{new}', '-lprocesshub'], check=True)
    with processhub.Client(first) as python, \
            subprocess.Popen([program, first], stdout=subprocess.PIPE, text=True) as cpp:
        python.subscribe('news')
        said = cpp.stdout.readline()
        check(f'the new C++ client subscribes: {said}', said == 'subscribed\n')
        cluster.stop('a')
        while cpp.poll() is None:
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
    first = cluster.endpoints['a']
    for publisher, joiner in (old, new), (new, old):
        cluster.start('a', publisher, '--plugin', publisher / 'liblisteners.so')
        with processhub.Client(first) as client:
            client.publish('ticks.x', 'tick', [0, ''], reliable=True)
            time.sleep(0.2)  # a node is owed what is published just before its start
            cluster.start('b', joiner, '--plugin', joiner / 'liblisteners.so')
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

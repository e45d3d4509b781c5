#!/usr/bin/env python3
"""compat.py OLD NEW [ROUNDS]: two versions of ProcessHub in one cluster. Their programs lie in two folders.

The cluster is rolled from OLD to NEW and back, node by node, while its children are called: no call fails,
and no sum is wrong. On the way both versions of hubctl ask nodes of both: no field of the old one's JSON is
missing. The ledger program of OLD writes all the time, and finds each entry once and in order.
The Python client of OLD asks each node. The demo of OLD runs on new nodes, with its files and its program.
The clients of NEW subscribe at an old node, and go on at the next one.
Nodes and Python clients of both exchange publications, also a node that joins later, and a subscriber moves.
A worker crashes a node of NEW beside one of OLD, which does not start that child.
A cluster of OLD is upgraded and gets a durable subscription, which counts exactly after kill -9.
NEW goes on from what OLD has stored, if that has a store, and from a store of each format.
It shares and upgrades a store of OLD, on PostgreSQL too if pg_virtualenv has made a server.
A request with an idempotency key is refused, and not applied, if OLD does not know keys.
"""
import collections
import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / 'tools' / 'python'))
import processhub  # noqa: E402
from mixed_cluster import NAMES, Cluster, ask, check, compiler_of, run, sources_of  # noqa: E402
from mixed_topics import add_subscription, exchange_publications, subscribe_at_old_nodes  # noqa: E402

CHILDREN = 30
QUESTIONS = (['nodes'], ['list'], ['lookup', 'c-1'], ['tag', 'red'], ['status'], ['digest'], ['moves'],
             ['metadata', 'c-1'], ['dump'])


class Load(threading.Thread):
    """Calls each child in turn, and counts what was answered."""

    def __init__(self, endpoints):
        super().__init__()
        self.endpoints, self.ending = endpoints, False
        self.sums, self.failed = collections.Counter(), []

    def run(self):
        with processhub.Client(self.endpoints) as client:
            while not self.ending:
                for number in range(CHILDREN):
                    child = f'c-{number}'
                    try:
                        total = client.call(child, 'add', {'by': 1}, timeout=10)['total']
                    except processhub.Error as error:
                        self.failed.append(f'{child}: {error}')
                        continue
                    self.sums[child] += 1
                    if total != self.sums[child]:
                        self.failed.append(f'{child} has {total} instead of {self.sums[child]}')
                        self.sums[child] = total


def start_ledger(programs, endpoints):
    ledger = subprocess.Popen([programs / 'example_ledger', 'old', str(CHILDREN), '8', *endpoints],
                              stdout=subprocess.PIPE, text=True)
    check('the ledger program starts', ledger.stdout.readline() == 'writing\n')
    return ledger


def audit(ledger):
    ledger.terminate()
    said = ledger.communicate(timeout=60)[0]
    print(said, end='')
    report = json.loads(said.splitlines()[0])
    check('no call of the ledger failed', report['calls'] > 0 and not report['failed'])
    check('the books are exact', ledger.returncode == 0)


def go_on_from_store(cluster, old, new):
    node = cluster.endpoints['a']
    for total, programs in enumerate((old, new), 1):
        cluster.start('a', programs, '--store', f'sqlite:{cluster.folder}/store.db')
        if total == 1:
            check('a durable child', ask(old, node, ['start', 'd', '--type', 'counter', '--durable']))
        check('what was stored', ask(programs, node, ['call', 'd', 'add', '{"by": 1}']) == {'total': total})
        cluster.stop('a')
    print('the new version goes on from what the old one has stored')


def share_store(cluster, old, new, store):
    """Both versions can send messages: they use one store together, and either one alone."""
    flags = {old: ('a', old, '--store', store), new: ('b', new, '--store', store)}
    for words in flags.values():
        cluster.start(*words)
    spec = ['s', '--type', 'counter', '--durable']
    check('a durable child', ask(old, cluster.endpoints['a'], ['start', *spec]))
    for total, (leaving, staying) in enumerate(((old, new), (new, old)), 1):
        sender, reader = (cluster.endpoints[flags[programs][0]] for programs in (leaving, staying))
        check('send works', run(leaving, sender, 'send', 's', 'add', '{"by": 1}').returncode == 0)
        cluster.stop(flags[leaving][0])
        deadline = time.monotonic() + 30
        while ask(staying, reader, ['call', 's', 'get']) != {'total': total}:
            check('the sent message is handled', time.monotonic() < deadline)
        cluster.start(*flags[leaving])
    for name in 'ab':
        cluster.stop(name)
    print(f'both versions share a store: {store.split(":")[0]}')


def check_keys_are_refused(new, endpoint):
    for verb in ('call', 'send'):
        told = run(new, endpoint, verb, 'k', 'add', '{"by": 100}', '--idempotency-key', 'once')
        check(f'hubctl {verb} with a key is refused: {told.stderr}',
              told.returncode == 1 and 'idempotency key' in told.stderr)
        with processhub.Client(endpoint) as client:
            try:
                getattr(client, verb)('k', 'add', {'by': 100}, idempotency_key='once')
            except processhub.Error as error:
                check(f'Python gets {error!r}', (error.code, error.reason) == ('refused', 'key_unsupported'))
            else:
                check(f'a {verb} from Python with a key is refused', False)


def refuse_keys(cluster, old, new):
    """Through either node, to a child on either node."""
    if format_of(old) != 2:
        return
    for name, programs in (('a', old), ('b', new)):
        cluster.start(name, programs, '--store', f'sqlite:{cluster.folder}/keys.db')
    a, b = cluster.endpoints['a'], cluster.endpoints['b']
    check('a durable child', ask(old, a, ['start', 'k', '--type', 'counter', '--durable']))
    for total, name in enumerate('ab', 1):
        run(new, b, 'migrate', 'k', name)
        cluster.wait_until_all(new, 'b')
        check(f'it runs on {name}', ask(new, b, ['lookup', 'k'])['instances'][0]['node'] == name)
        for endpoint in (a, b):
            check_keys_are_refused(new, endpoint)
        check('no message is stored', ask(new, b, ['messages']) == [])
        check('nothing was applied', ask(new, b, ['call', 'k', 'add', '{"by": 1}']) == {'total': total})
    for name in 'ab':
        cluster.stop(name)
    print('idempotency keys are refused beside an old node')


def format_of(programs):
    return len(list((sources_of(programs) / 'tests/compat').glob('format-*.sql')))


def upgrade_store(cluster, old, new, store):
    """The store is the old version's. It stays so, and can be rolled back to, until the operator says."""
    a, b = cluster.endpoints['a'], cluster.endpoints['b']
    latest, can_send = format_of(new), format_of(old) >= 2
    cluster.start('a', old, '--store', store)
    check('a durable child', ask(old, a, ['start', 'u', '--type', 'counter', '--durable']))
    for receiver in ('u', 'later') if can_send else ():  # one goes into a record, and one stays in an inbox
        sent = run(old, a, 'send', receiver, 'add', '{"by": 10}', '--after', '20s')
        check('a delayed message', sent.returncode == 0)
    cluster.start('b', new, '--store', store)
    refusal = run(new, b, 'store', 'upgrade').stderr
    check('an old node prevents it', f'a cannot read format {latest}' in refusal)
    if can_send:
        check('an old node lists messages', ask(new, a, ['messages', '--to', 'later']))
    else:
        check('send names the command', 'hubctl store upgrade' in run(new, b, 'send', 'u', 'add').stderr)
    check('the old node goes on', ask(old, a, ['call', 'u', 'add', '{"by": 1}']) == {'total': 1})
    check('both export alike', ask(new, a, ['export']) == ask(new, b, ['export']) == ask(old, b, ['export']))
    before = ask(old, a, ['export'])
    cluster.stop('a')
    deadline = time.monotonic() + 30
    # The store remembers the old node for a moment.
    while ask(new, b, ['store', 'upgrade']) != {'format': latest}:
        check('the upgrade', time.monotonic() < deadline)
        time.sleep(0.2)
    states = [[{**line, 'revision': 0, 'saved_us': 0} for line in lines]
              for lines in (before, ask(new, b, ['export']))]
    check(f'all is there: {states}', states[0] == states[1])
    check('send works', run(new, b, 'send', 'u', 'add', '{"by": 1}').returncode == 0)
    check('a later receiver', ask(new, b, ['start', 'later', '--type', 'counter', '--durable']))
    for child, total in (('u', 12), ('later', 10)) if can_send else (('u', 2),):
        while ask(old, b, ['call', child, 'get']) != {'total': total}:
            check('the sent messages are handled', time.monotonic() < deadline)
            time.sleep(0.2)
    cluster.stop('b')
    started = subprocess.run([old / 'hubd', '--listen', a, '--store', store], capture_output=True, text=True,
                             timeout=60, check=False)
    check(f'the old version refuses format {latest}: {started.stderr}', 'format' in started.stderr)
    print(f'a store of the old version is upgraded: {store.split(":")[0]}')


def open_each_format(cluster, new):
    """Each file is the dump of a store with two counters; a third one was stopped.
    From format 2 on it also has an entity with a table, and a sent message, which is delayed in format 3."""
    node = cluster.endpoints['a']
    for dump in sorted(Path(__file__).parent.glob('format-*.sql')):
        store = cluster.folder / f'{dump.stem}.db'
        with contextlib.closing(sqlite3.connect(store)) as database:
            database.executescript(dump.read_text())
        cluster.start('a', new, '--store', f'sqlite:{store}')
        totals = {child['id']: ask(new, node, ['call', child['id'], 'add', '{"by": 1}'])
                  for child in ask(new, node, ['list'])}
        check(f'{dump.name} has {totals}', totals == {'till': {'total': 8}, 'shelf': {'total': 1}})
        if dump.stem != 'format-1':
            _, _, entity, entry, message = ask(new, node, ['export'])
            found = entity['entity'], entry['key'], entry['value'], message['to']
            check(f'{dump.name} has {found}', found == ('shelf/1', 'jug', 4, 'nobody'))
        cluster.stop('a')
        print(f'the new version goes on from {dump.name}')


def ask_with_old_python(old, endpoint):
    script = f"""
import processhub
with processhub.Client(['{endpoint}']) as client:
    client.start({{'id': 'of-python', 'type': 'counter', 'args': {{'start': 5}}}})
    assert client.call('of-python', 'add', {{'by': 2}}) == {{'total': 7}}
    assert client.lookup('of-python')['type'] == 'counter' and len(client.nodes()) == {len(NAMES)}
    client.stop('of-python')
"""
    done = subprocess.run([sys.executable, '-B', '-c', script], cwd=sources_of(old) / 'tools' / 'python',
                          capture_output=True, text=True, check=False)
    check(f'the old Python client: {done.stderr}', done.returncode == 0)


def crash_beside_old_node(cluster, old, new):
    """The old node, c, cannot take the report, but shares the child's failure. It would die of the child."""
    faulty = cluster.folder / 'libfaulty.so'
    subprocess.run([compiler_of(old), '-std=c++20', '-shared', '-fPIC',
                    sources_of(new) / 'tests/plugins/faulty.cpp',
                    '-o', faulty, f'-I{sources_of(old)}/core/include', f'-I{sources_of(new)}',
                    '-DMSGPACK_NO_BOOST', f'-L{old}', '-lprocesshub'], check=True)
    cluster.start('c', old, '--plugin', faulty)
    for name in 'ab':
        cluster.start(name, new, '--plugin', new / 'libfaulty.so')
    node = cluster.endpoints['c']
    spec = ['x', '--type', 'faulty', '--args', '{"bug": "null", "in": "handler"}']
    check('a faulty child', ask(old, node, ['start', *spec]))
    check('it runs on a', run(old, node, 'migrate', 'x', 'a').returncode == 0)
    check('a call crashes it', run(old, node, 'call', 'x', 'go').returncode != 0)
    check('its node dies', cluster.nodes.pop('a').wait(60) == -signal.SIGSEGV)
    cluster.wait_until_all(new, 'b')
    for name in 'bc':
        told = ask(old, cluster.endpoints[name], ['lookup', 'x'])
        check(f'{name} has {told}', told['failure'].startswith('quarantined'))
    check('ensure does not run it', run(old, node, 'ensure', *spec).returncode != 0)
    cluster.stop('b')
    check('nor does the last node', run(old, node, 'call', 'x', 'go').returncode == 1)
    check('the old node stops it', ask(old, node, ['stop', 'x']))
    cluster.stop('c')
    print('a crash beside an old node costs one node')


def run_old_demo(folder, old, new):
    """Its script reads the tables of the new hubctl."""
    mixed = folder / 'mixed'
    mixed.mkdir()
    for program in (new / 'hubd', new / 'hubctl', new / 'libwordcount.so', old / 'example_wordcount'):
        (mixed / program.name).symlink_to(program)
    done = subprocess.run(['bash', sources_of(old) / 'examples' / 'wordcount' / 'demo.sh', mixed],
                          capture_output=True, text=True, check=False)
    check(f'the old demo: {done.stderr}', done.returncode == 0)
    print('the old demo passes on new nodes')


def shape(value, at=''):
    """The names of all fields, with the kinds of their values."""
    if isinstance(value, dict):
        return {path for key, item in value.items() for path in shape(item, f'{at}.{key}')} | {at}
    if isinstance(value, list):
        return {path for item in value for path in shape(item, f'{at}[]')} | {at}
    return {f'{at}: {"number" if isinstance(value, (int, float)) else type(value).__name__}'}


def compare_answers(old, new, endpoint, of_old):
    """`of_old`: what the old hubctl told of a cluster of old nodes."""
    for asker, programs in (('old', old), ('new', new)):
        for words in QUESTIONS:
            told = ask(programs, endpoint, words)
            check(f'the {asker} hubctl has an answer to {words}', told is not None)
            missing = of_old[words[0]] - shape(told)
            check(f'the {asker} hubctl tells of {words} without {sorted(missing)}', not missing)


def use_stores(cluster, old, new):
    go_on_from_store(cluster, old, new)
    servers = ['postgresql://localhost'] if 'PGPORT' in os.environ else []
    for store in (f'sqlite:{cluster.folder}/store.db', *servers):
        if format_of(old) >= 2:
            share_store(cluster, old, new, store)
        if format_of(old) < format_of(new):
            upgrade_store(cluster, old, new, store)
        elif not (sources_of(old) / 'core/api/subscriptions.hpp').exists():
            add_subscription(cluster, old, new, store)
    refuse_keys(cluster, old, new)


def main():
    old, new = (Path(folder).resolve() for folder in sys.argv[1:3])
    rounds = int(sys.argv[3]) if len(sys.argv) > 3 else 1
    cluster = Cluster(tempfile.mkdtemp(prefix='processhub-compat-'))
    load = Load(list(cluster.endpoints.values()))
    ledger = None
    try:
        run_old_demo(cluster.folder, old, new)
        open_each_format(cluster, new)
        if '--durable' in run(old, cluster.endpoints['a'], 'start', '--help').stdout:
            use_stores(cluster, old, new)
            crash_beside_old_node(cluster, old, new)  # its plugin needs reminders
        if (sources_of(old) / 'core/protocol/topics/topic_backlog.hpp').exists():
            exchange_publications(cluster, old, new)
        for name in NAMES:
            cluster.start(name, old)
        subscribe_at_old_nodes(cluster, old, new)
        first = cluster.endpoints['a']
        started = run(old, first, 'start', 'c', '--count', str(CHILDREN), '--type', 'counter', '--tag', 'red')
        check(f'children start: {started.stderr}', started.returncode == 0)
        of_old = {words[0]: shape(ask(old, first, words)) for words in QUESTIONS}
        load.start()
        ledger = start_ledger(old, cluster.endpoints.values())
        for number in range(rounds):
            for programs in (new, old):
                for name in NAMES:
                    cluster.stop(name)
                    cluster.start(name, programs)
                    compare_answers(old, new, first, of_old)
                    ask_with_old_python(old, cluster.endpoints[name])
                print(f'round {number + 1}, rolled to {programs}: {sum(load.sums.values())} calls, '
                      f'{len(load.failed)} failed', flush=True)
        load.ending = True
        load.join()
        check(f'calls and sums: {load.failed[:5]}', not load.failed)
        audit(ledger)
        stopped = ask(new, first, ['stop', '--prefix', 'c-', '--yes'])
        check('the new hubctl stops on old nodes', stopped and len(stopped['children']) == CHILDREN)
        shutil.rmtree(cluster.folder)
    finally:
        load.ending = True
        if load.is_alive():
            load.join()
        if ledger:
            ledger.kill()
        cluster.end()


if __name__ == '__main__':
    os.environ.pop('HUBCTL_CONNECT', None)
    main()

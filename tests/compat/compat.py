#!/usr/bin/env python3
"""compat.py OLD NEW [ROUNDS]: two versions of ProcessHub in one cluster. Their programs lie in two folders.

The cluster is rolled from OLD to NEW and back, node by node, while its children are called: no call fails,
and no sum is wrong. On the way both versions of hubctl ask nodes of both: no field of the old one's JSON is
missing. The ledger program of OLD writes all the time, and finds each entry once and in order.
The Python client of OLD asks each node. The demo of OLD runs on new nodes, with its files and its program.
The clients of NEW subscribe at an old node, and go on at the next one.
Nodes and Python clients of both exchange publications, also a node that joins later, and a subscriber moves.
A worker crashes a node of NEW beside one of OLD, which does not start that child.
NEW goes on from what OLD has stored. Both share a store, on PostgreSQL too under pg_virtualenv.
A cluster with default options is rolled to NEW and back. While all its nodes are NEW, no move loses a state.
So is a cluster with default names under majority_quorum, which then survives two kills of one node.
"""
import collections
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / 'tools' / 'python'))
import processhub  # noqa: E402
from mixed_cluster import NAMES, Cluster, ask, check, run, sources_of  # noqa: E402
from mixed_topics import exchange_publications, subscribe_at_old_nodes  # noqa: E402

CHILDREN = 30
QUESTIONS = (['nodes'], ['list'], ['lookup', 'c-1'], ['tag', 'red'], ['status'], ['digest'], ['moves'],
             ['metadata', 'c-1'], ['dump'])


class Load(threading.Thread):
    """Calls each child in turn, and counts what was answered."""

    def __init__(self, endpoints):
        super().__init__()
        self.endpoints, self.ending = endpoints, False
        self.sums, self.failed, self.wrong = collections.Counter(), [], []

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
                        self.wrong.append(f'{child} has {total} instead of {self.sums[child]}')
                        self.sums[child] = total

    def end(self):
        self.ending = True
        if self.is_alive():
            self.join()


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
    """Both versions use one store together, and either one alone."""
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
    """The old node, c, learns of the quarantine. It would die of the child."""
    cluster.start('c', old, '--plugin', old / 'libfaulty.so')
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
        share_store(cluster, old, new, store)


@contextlib.contextmanager
def under_load(cluster, change, keeps_states):
    """No call fails during the change. Each child has a state before it, and is asked for it afterwards."""
    endpoints = [cluster.endpoints[name] for name in cluster.nodes]

    def add_to_each(by):
        with processhub.Client(endpoints) as client:
            return {f'c-{number}': client.call(f'c-{number}', 'add', {'by': by}, timeout=10)['total']
                    for number in range(CHILDREN)}

    load = Load(endpoints)
    load.sums.update(add_to_each(1))
    load.start()
    try:
        yield
    finally:
        load.end()
    check(f'no call fails in {change}: {load.failed[:5]}', not load.failed)
    totals = add_to_each(0)
    if keeps_states:
        check(f'{change} keeps every state: {load.wrong[:5]}', not load.wrong)
        check(f'{change} keeps every state: {totals} instead of {load.sums}', totals == load.sums)
    print(f'with default options, {change} fails no call{" and keeps every state" if keeps_states else ""}')


def roll_with_default_options(folder, old, new):
    folder.mkdir()
    cluster = Cluster(folder)
    a = cluster.endpoints['a']
    try:
        for name in 'ab':
            cluster.start(name, old)
        check('children start', ask(old, a, ['start', 'c', '--count', str(CHILDREN), '--type', 'counter']))
        # ROLLS_WITH_0_5: a move from or to such a node loses the state.
        with under_load(cluster, 'the upgrade', keeps_states=False):
            cluster.roll(new)
        with under_load(cluster, 'a join', keeps_states=True):
            cluster.start('c', new)
            check('children move to c', ask(new, a, ['list', '--node', 'c']))
        with under_load(cluster, 'a drain', keeps_states=True):
            check('b has children', ask(new, a, ['list', '--node', 'b']))
            check('b is drained', run(new, a, 'drain', 'b', '--yes').returncode == 0)
            check('b has no children', ask(new, a, ['list', '--node', 'b']) == [])
            check('b is undrained', run(new, a, 'undrain', 'b').returncode == 0)
            cluster.wait_until_all(new, 'a')
        with under_load(cluster, 'a rolling restart', keeps_states=True):
            cluster.roll(new)
        with under_load(cluster, 'the rollback', keeps_states=False):
            cluster.roll(old)
    finally:
        cluster.end()


def roll_under_majority(folder, old, new):
    folder.mkdir()
    (folder / 'node.ini').write_text(f'store = sqlite:{folder}/store.db\n'
                                     'partition_tolerance = majority_quorum\n'
                                     '[partition_tolerance]\ninitial_cluster_size = 3\n')
    cluster = Cluster(folder, '--config', folder / 'node.ini', has_names=False)
    a = cluster.endpoints['a']
    try:
        for name in NAMES:
            cluster.launch(name, old)
        cluster.wait_until_all(old, 'a')
        spec = ['c', '--count', str(CHILDREN), '--type', 'counter', '--durable']
        check('children start', ask(old, a, ['start', *spec]))
        with under_load(cluster, 'the upgrade of a majority without names', keeps_states=True):
            cluster.roll(new)
        for _ in range(2):
            cluster.nodes['c'].kill()
            cluster.nodes['c'].wait()
            cluster.start('c', new)
        with under_load(cluster, 'the rollback of a majority without names', keeps_states=True):
            cluster.roll(old)
    finally:
        cluster.end()


def mix_versions(folder, old, new, rounds):
    cluster = Cluster(folder, '--migration', 'hot_swap')
    load = Load(list(cluster.endpoints.values()))
    ledger = None
    try:
        run_old_demo(cluster.folder, old, new)
        use_stores(cluster, old, new)
        crash_beside_old_node(cluster, old, new)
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
        load.end()
        check(f'calls: {load.failed[:5]}', not load.failed)
        check(f'sums: {load.wrong[:5]}', not load.wrong)
        audit(ledger)
        stopped = ask(new, first, ['stop', '--prefix', 'c-', '--yes'])
        check('the new hubctl stops on old nodes', stopped and len(stopped['children']) == CHILDREN)
    finally:
        load.end()
        if ledger:
            ledger.kill()
        cluster.end()


def main():
    old, new = (Path(folder).resolve() for folder in sys.argv[1:3])
    folder = Path(tempfile.mkdtemp(prefix='processhub-compat-'))
    mix_versions(folder, old, new, rounds=int(sys.argv[3]) if len(sys.argv) > 3 else 1)
    roll_with_default_options(folder / 'default-options', old, new)
    roll_under_majority(folder / 'majority', old, new)
    shutil.rmtree(folder)


if __name__ == '__main__':
    os.environ.pop('HUBCTL_CONNECT', None)
    main()

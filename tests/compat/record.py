#!/usr/bin/env python3
"""record.py BUILD: lets the hubd and hubctl of a release store each kind of data that they know, and dumps
it into the folder of that version beside this file. tests/live/http/releases_test.py reads the dumps.

It needs Debian's faketime, postgresql and sqlite3. The programs run with a date in 2020. So whatever waits
for an hour is overdue on each machine, and whatever waits for a century is not.
"""
import calendar
import contextlib
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from mixed_cluster import ask, check, free_port, run, sources_of

HERE = Path(__file__).resolve().parent
CENTURY = 100 * 365 * 24  # hours
STATIC_CHILDREN = HERE / 'static_children.ini'


def wait_for(what, condition):
    deadline = time.monotonic() + 60
    while not condition():
        check(what, time.monotonic() < deadline)
        time.sleep(0.1)


def page(number, text):
    return {'number': number, 'text': text}


def cover(owner):
    return {'owner': owner, 'motto': page(0, f'of {owner}')}


class Release:
    def __init__(self, programs, folder):
        self.programs, self.plugin = programs, folder / 'libarchive.so'
        self.endpoint = f'tcp://127.0.0.1:{free_port()}'
        said = subprocess.check_output([programs / 'hubd', '--version'], text=True)
        self.minor = int(re.search(r'\b0\.(\d+)\.', said)[1])
        self.commit = subprocess.check_output(['git', 'rev-parse', '--short=8', 'HEAD'], cwd=programs,
                                              text=True).strip()
        cache = (programs / 'CMakeCache.txt').read_text()
        subprocess.run([re.search(r'^CMAKE_CXX_COMPILER:\w+=(.*)', cache, re.MULTILINE)[1], '-std=c++20',
                        '-shared', '-fPIC', HERE.parent / 'plugins/archive.cpp', '-o', self.plugin,
                        f'-DRECORDING={self.minor}', f'-I{sources_of(programs)}/core/include',
                        '-DMSGPACK_NO_BOOST', f'-L{programs}', '-lprocesshub'], check=True)

    @contextlib.contextmanager
    def node(self, *flags):
        with subprocess.Popen([self.programs / 'hubd', '--name', 'a', '--listen', self.endpoint,
                               '--plugin', self.plugin, *flags]) as node:
            try:
                wait_for('the node starts', lambda: self.ask('wait', '--stable'))
                yield
            finally:
                node.terminate()
        check('the node ends in order', node.returncode == 0)

    def ask(self, *words):
        return ask(self.programs, self.endpoint, words)

    def do(self, *words):
        words = [json.dumps(word) if isinstance(word, dict) else word for word in words]
        done = run(self.programs, self.endpoint, *words)
        check(f'{words}: {done.stderr}', done.returncode == 0)

    def save(self, name, lines):
        file = HERE / f'0.{self.minor}' / f'{name}.sql'
        file.parent.mkdir(exist_ok=True)
        head = f'-- Stored by hubd of commit {self.commit}. Never changed: later versions have to open it.'
        file.write_text('\n'.join([head, *lines, '']))


def store_children(release):
    release.do('start', 'diary', '--type', 'diary', '--durable', '--args', cover('ada'), '--tag', 'red')
    release.do('metadata', 'diary', 'shelf=3')
    release.do('call', 'diary', 'write', {'page': page(1, 'written')})
    release.do('call', 'diary', 'remind', {'hours': 1, 'page': page(2, 'overdue')})
    release.do('call', 'diary', 'remind', {'hours': CENTURY, 'page': page(3, 'distant')})
    release.do('call', 'diary', 'branch', {'id': 'annex', 'cover': cover('bob')})
    release.do('call', 'annex', 'write', {'page': page(4, 'annexed')})
    release.do('start', 'gone', '--type', 'diary', '--durable')
    release.do('erase' if release.minor >= 6 else 'stop', 'gone')


def store_entities_and_messages(release):
    release.do('start', 'safe', '--type', 'account', '--durable')
    for owner in 'safe', 'account/ada':
        release.do('call', owner, 'book', {'item': 'tea', 'cents': 1})
        release.do('call', owner, 'book', {'item': 'jug', 'cents': 20, 'copy_to': 'absent'})
    release.do('send', 'absent', 'book', {'item': 'jug', 'cents': 300})
    for receiver in 'absent', 'account/delayed':
        release.do('send', receiver, 'book', {'item': 'overdue', 'cents': 4000}, '--after', '1h')
        release.do('send', receiver, 'book', {'item': 'distant', 'cents': 50000}, '--after', f'{CENTURY}h')
    if release.minor == 2:
        wait_for('delayed messages go into the record',
                 lambda: not release.ask('messages', '--to', 'account/delayed'))
    release.do('send', 'account/ada', 'book', {'cents': 7})
    wait_for('a dead letter', lambda: release.ask('messages', '--dead'))


def store_keys(release):
    release.do('call', 'account/keys', 'book', {'item': 'tea', 'cents': 1}, '--idempotency-key', 'called')
    release.do('send', 'account/keys', 'book', {'item': 'jug', 'cents': 20}, '--idempotency-key', 'sent')


def store_workflows(release):
    def wait_for_step(key, step):
        wait_for(f'trip/{key} reaches {step}', lambda: any(
            row['id'] == f'trip/{key}' for row in release.ask('entities', 'trip', '--where', f'step={step}')))

    def begin(key, step, **plan):
        release.do('send', f'trip/{key}', 'plan', plan)
        wait_for_step(key, step)

    for key in 'ended', 'early':
        release.do('call', f'trip/{key}', 'approve', {'by': 'ada'})
    release.do('call', 'trip/ended', 'plan', {})
    begin('waiting', 'approval')
    begin('overdue', 'rest', rest_hours=1)
    release.do('call', 'trip/overdue', 'approve', {'by': 'ada'})
    begin('distant', 'rest', rest_hours=CENTURY)
    for key in ('cancelled', 'raced') if release.minor >= 4 else ('cancelled',):
        begin(key, 'race' if key == 'raced' else 'rest', rest_hours=1, guide='guide', races=key == 'raced')
        release.do('call', f'trip/{key}', 'cancel_workflow')
        wait_for_step(key, 'hire')
    wait_for('the tips are booked', lambda: not release.ask('messages', '--to', 'account/tips'))


def fill_store(release, store):
    kinds = [(1, store_children), (2, store_entities_and_messages), (3, store_keys), (3, store_workflows)]
    with release.node('--store', store, *(['--send_attempts=1'] if release.minor >= 2 else [])):
        for since, store_kind in kinds:
            if release.minor >= since:
                store_kind(release)


def fill_registry(release, file):
    with release.node('--registry_file', file, '--config', STATIC_CHILDREN):
        release.do('start', 'diary', '--type', 'diary', '--args', cover('ada'), '--tag', 'red')
        release.do('metadata', 'diary', 'shelf=3')
        release.do('start', 'annex', '--type', 'diary', '--args', cover('bob'), '--parent', 'diary')
        release.do('start', 'gone', '--type', 'diary')
        release.do('stop', 'gone', 'static-stopped', 'static-temporary')


def dump_sqlite(file):
    with contextlib.closing(sqlite3.connect(file)) as database:
        pragmas = [f'PRAGMA {name} = {database.execute(f"PRAGMA {name}").fetchone()[0]};'
                   for name in ('application_id', 'user_version', 'journal_mode')]
    return pragmas + subprocess.check_output(['sqlite3', file, '.dump'], text=True).splitlines()


def dump_postgresql(store):
    """Without the comments of pg_dump, and without its commands that older versions of psql lack."""
    dump = subprocess.check_output(['pg_dump', '--inserts', '--no-owner', store], text=True)
    return [line for line in dump.splitlines() if line and not line.startswith(('--', '\\'))]


@contextlib.contextmanager
def postgresql():
    """A private server, which listens only on a Unix socket."""
    programs = max(Path('/usr/lib/postgresql').glob('*/bin'))
    with tempfile.TemporaryDirectory() as folder:
        options = {'cwd': '/', 'stdout': subprocess.DEVNULL}
        if os.geteuid() == 0:  # the server refuses to run as root
            shutil.chown(folder, 'nobody')
            options['user'] = 'nobody'
        subprocess.run([programs / 'initdb', '-D', folder, '-U', 'hub', '--auth=trust', '--no-sync',
                        '-E', 'UTF8', '--locale=C.UTF-8'], check=True, **options)
        with subprocess.Popen([programs / 'postgres', '-D', folder, '-k', folder, '-h', ''],
                              **options) as server:
            try:
                wait_for('PostgreSQL starts',
                         lambda: subprocess.call(['pg_isready', '-qh', folder, '-Uhub', '-dpostgres']) == 0)
                yield f'postgresql://hub@/postgres?host={folder}'
            finally:
                server.send_signal(signal.SIGINT)


def start_programs_in_2020():
    library, = Path('/usr/lib').glob('*/faketime/libfaketimeMT.so.1')
    seconds = time.time() - calendar.timegm((2020, 1, 1, 0, 0, 0))
    os.environ.update(LD_PRELOAD=str(library), FAKETIME=f'-{seconds:.0f}', FAKETIME_DONT_FAKE_MONOTONIC='1')


def main():
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        release = Release(Path(sys.argv[1]).resolve(), folder)
        start_programs_in_2020()
        fill_store(release, f'sqlite:{folder}/store')
        release.save('sqlite', dump_sqlite(folder / 'store'))
        with postgresql() as store:
            fill_store(release, store)
            release.save('postgresql', dump_postgresql(store))
        if release.minor >= 3:
            fill_registry(release, folder / 'registry')
            release.save('registry', dump_sqlite(folder / 'registry'))


if __name__ == '__main__':
    main()

#!/usr/bin/env python3
"""production.py PACKAGES PLUGIN ROOT: follows docs/operations/production.md, each command as it stands there.

Three nodes, a database server and an operator's machine boot systemd from a fresh Debian, which is made in
ROOT unless that exists. PACKAGES is what `tools/dev package` wrote, PLUGIN libcounter.so. As root, with
debootstrap and systemd-container."""
import json
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

from machines import Lab, eventually, must

HERE = Path(__file__).resolve().parent
PAGES = HERE.parents[1] / 'docs' / 'operations'
FENCE = re.compile(r'^```\w*\n(.*?)^```$', re.MULTILINE | re.DOTALL)
UNIT = 'processhub@shop'
CONFIG = '/etc/processhub/shop.ini'
ASKS = 'export HUBCTL_CONTEXT=shop\n'


class Page:
    """Its blocks are taken in their order, and the commands in its sentences by their beginning."""

    def __init__(self):
        text = (PAGES / 'production.md').read_text(encoding='utf-8')
        self.blocks = FENCE.findall(text)
        spans = re.findall(r'`([^`]+)`', FENCE.sub('', text))
        self.commands = [one for one in spans if re.match(r'(\w+ctl|hubd|zmq-monitor) ', one)]

    def block(self, begin):
        assert self.blocks[0].startswith(begin), f'expected {begin!r}, and the page has {self.blocks[0]!r}'
        print(f'-- {self.blocks[0].splitlines()[0]}', flush=True)
        return self.blocks.pop(0)

    def command(self, begin):
        found = next(one for one in self.commands if one.startswith(begin))
        self.commands.remove(found)
        print(f'-- {found}', flush=True)
        return found


def prepare(packages, plugin, debian):
    """The machines have no way out, so what apt will want lies in its cache."""
    must('bash', HERE / 'fresh_debian.sh', debian)
    for old in (debian / 'root').glob('*.deb'):
        old.unlink()
    for file in [plugin, *packages.glob('libprocesshub0*[0-9]_*.deb'), *packages.glob('processhub_*.deb')]:
        shutil.copy(file, debian / 'root')
    (debian / 'etc/apt/apt.conf.d/yes').write_text('APT::Get::Assume-Yes "true";\n')
    must('unshare', '-m', '-p', '--fork', f'--mount-proc={debian}/proc', 'chroot', debian, 'sh', '-ec',
         '''export DEBIAN_FRONTEND=noninteractive LC_ALL=C
            apt-get -qq update
            apt-get -qq install --no-install-recommends systemd-sysv dbus adduser curl >/dev/null
            apt-get -qq install --no-install-recommends --download-only prometheus
            apt-get -qq install --download-only postgresql
            apt-get -qq install --download-only /root/*.deb
            : >/etc/machine-id''')


def set_up(page, nodes, desk, db):
    db.run(page.block('apt install postgresql'))
    install = page.block('apt install')
    for machine in [*nodes, desk]:
        machine.run(install)
    desk.run(page.block('hubctl keygen'))
    keys, config, check = page.block('install -m 600'), page.block('name '), page.block('cd /etc/processhub')
    for node in nodes:
        for name in ('cluster.key', 'ops.pub'):
            shutil.copy(desk.path(f'/root/keys/{name}'), node.path('/root'))
        node.run(keys)
        node.write(CONFIG, config)
        node.run(check)
    start = page.block('systemctl daemon-reload')
    for node in nodes:
        node.run(start)


def look(page, nodes, desk):
    status = page.command('systemctl status')
    eventually('all three see each other', lambda: all('nodes 3,' in node.run(status) for node in nodes))
    assert 'node-b' in nodes[0].run(page.command('journalctl'))
    desk.write('/root/.config/processhub/contexts.ini', page.block('[shop]'))
    desk.run(page.block(ASKS))
    desk.run(ASKS + """for i in $(seq 0 99); do hubctl call till-$i add '{"by": 1}'; done""")
    assert desk.attempt('hubctl --connect tcp://node-a:7001 --timeout 2s nodes').returncode != 0, 'no key'


def monitor(page, desk):
    desk.run('apt-get install --no-install-recommends prometheus')
    desk.write('/etc/prometheus/prometheus.yml', page.block('scrape_configs'))
    shutil.copy(PAGES / 'alerts.yml', desk.path('/etc/prometheus'))
    desk.run('promtool check config /etc/prometheus/prometheus.yml\nsystemctl restart prometheus')

    def nodes_scraped():
        said = desk.attempt('curl -sf localhost:9090/api/v1/query?query=processhub_info')
        return said.returncode == 0 and len(json.loads(said.stdout)['data']['result']) == 3
    eventually('Prometheus has read all nodes', nodes_scraped, 150)


def back_up(page, nodes, desk, db):
    """Restores as backup.md says. The totals are then those of the backup, which upgrade() relies on."""
    db.run(page.block('(umask 077; runuser -u postgres -- pg_dump'))
    desk.run(ASKS + """hubctl call till-0 add '{"by": 1}'""")
    for node in nodes:
        node.run(f'systemctl stop {UNIT}')
    restore = re.search(r'`(pg_restore [^`]+)`', (PAGES / 'backup.md').read_text(encoding='utf-8'))[1]
    db.run(f'install -m 644 shop.dump /tmp && cd /tmp && runuser -u postgres -- {restore}')
    for node in nodes:
        node.run(f'systemctl start {UNIT}')
    desk.run(ASKS + 'hubctl --timeout 2m wait --stable')


def upgrade(page, nodes, desk):
    restart, wait = page.block('systemctl restart'), page.block('hubctl --timeout')
    for node in nodes:
        node.run(restart)
        desk.run(ASKS + wait)
    totals = desk.run(ASKS + """for i in $(seq 0 99); do hubctl call till-$i add '{"by": 1}'; done""")
    assert re.findall(r'\d+', totals) == ['2'] * 100, f'states were lost: {totals}'


def later(page, node, desk):
    def pid():
        return node.run(f'systemctl show --value -p MainPID {UNIT}').strip()

    def log():
        return node.run(f'journalctl -u {UNIT}')

    before, config, reload = pid(), node.path(CONFIG).read_text(), page.command('systemctl reload')
    node.write(CONFIG, 'log_levle = debug\n' + config)
    assert node.attempt(reload).returncode != 0
    eventually('the mistake is in the log', lambda: "did you mean 'log_level'" in log())
    node.write(CONFIG, 'log_level = debug\n' + config)
    node.run(reload)
    eventually('the level counts', lambda: desk.run(ASKS + 'hubctl nodes') and ' debug ' in log())
    assert pid() == before
    node.run('cd /etc/processhub\n' + page.command('hubd --check'))

    desk.run(ASKS + 'hubctl stop till-7')
    timeline = ASKS + page.command('zmq-monitor timeline').replace('ID', 'till-7')
    who = re.compile(rf'ops.*{desk.address}.*stop')
    eventually('the log has it', lambda: who.search(desk.attempt(timeline).stdout))
    desk.run(ASKS + page.command('zmq-monitor doctor'))  # it may still tell of the restarts: not critical

    print('-- the watchdog replaces a node that stands still; the next one warns of its unit', flush=True)
    assert 'TimeoutStopSec' not in log()
    node.write(f'/etc/systemd/system/{UNIT}.service.d/short.conf', '[Service]\nTimeoutStopSec=3\n')
    node.run('systemctl daemon-reload')
    node.run(f'kill -STOP {before}')
    eventually('another process', lambda: pid() not in (before, '0'), 150)
    node.run(f'systemctl start {UNIT}')
    eventually('the warning', lambda: 'TimeoutStopSec (3s) is shorter than drain_timeout' in log())
    desk.run(ASKS + 'hubctl --timeout 2m wait --stable')


def several_nodes(nodes, desk):
    print('-- three nodes on each server, as capacity.md says', flush=True)
    blocks = FENCE.findall((PAGES / 'capacity.md').read_text(encoding='utf-8'))
    for node in nodes:
        node.run(next(block for block in blocks if 'systemctl' in block))
    desk.run(ASKS + 'hubctl --timeout 2m wait --stable')
    assert desk.run(ASKS + 'hubctl nodes').count(' up ') == 9
    nodes[0].run("systemctl stop 'processhub@*'")
    totals = desk.run(ASKS + """for i in $(seq 50 99); do hubctl call till-$i add '{"by": 1}'; done""")
    assert re.findall(r'\d+', totals) == ['3'] * 50, f'states were lost: {totals}'


def follow(debian):
    page = Page()
    with tempfile.TemporaryDirectory(prefix='production-', dir=debian.parent) as work:
        with Lab(debian, Path(work), ['node-a', 'node-b', 'node-c', 'desk', 'db']) as machines:
            *nodes, desk, db = machines
            for machine in machines:
                machine.boot()
            try:
                set_up(page, nodes, desk, db)
                look(page, nodes, desk)
                monitor(page, desk)
                back_up(page, nodes, desk, db)
                upgrade(page, nodes, desk)
                later(page, nodes[1], desk)
                several_nodes(nodes, desk)
            except AssertionError:
                for node in nodes:
                    print(node.attempt(f'journalctl -u {UNIT} -n 15').stdout)
                raise
    assert not page.blocks + page.commands, f'not tried: {page.blocks + page.commands}'
    print('each command of the page works')


if __name__ == '__main__':
    if os.getpid() == 1:
        follow(Path(sys.argv[1]))
    else:
        PACKAGES, PLUGIN, DEBIAN = (Path(word).resolve() for word in sys.argv[1:])
        prepare(PACKAGES, PLUGIN, DEBIAN)
        os.execvp('unshare', ['unshare', '-m', '-n', '-p', '--fork', '--kill-child', '--mount-proc',
                              sys.executable, '-B', __file__, str(DEBIAN)])

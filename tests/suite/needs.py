"""Reads the output of `ctest -N`, and prints what those tests need in three lines: the targets to build, the
Debian packages to install, and the servers to unpack."""
import functools
import re
import sys

from cases import TESTS, all_cases, text_of, with_helpers

SERVERS = {'initdb', 'pgbouncer', 'nginx', 'promtool', 'nats-server'}
PYTHON = 'python3-zmq python3-msgpack'
PEERS = 'libgrpc++-dev protobuf-compiler-grpc libcaf-dev libnats-dev libhiredis-dev redis-tools nats-server'
INSTALLED = 'hubd hubctl zmq-monitor processhub_testing manuals'

# A live test needs these tools if its source, or that of a helper, matches.
TOOLS = {
    'postgresql_server.hpp|OnPostgresql': 'initdb', 'kPgbouncer': 'pgbouncer', 'NGINX': 'nginx',
    'promtool': 'promtool', 'chromium|web_page': 'chromium fonts-liberation', 'tmux': 'tmux',
    '"zsh': 'zsh fish', 'systemd-analyze': 'systemd', '"ip"|ip link': 'iproute2', 'curl': 'curl',
    'openssl': 'openssl', 'sqlite3': 'sqlite3',
}

# The targets and tools of all other tests. The first pattern that matches the name counts.
OTHERS = {
    'python/tally_example': ('', PYTHON),
    'python/': ('', f'{PYTHON} python3-hypothesis python3-numpy mypy'),
    r'examples/(devices\w*)': (r'example_\1_test', 'libprotobuf-dev protobuf-compiler'),
    r'examples/(\w+)': (r'example_\1_test', ''),
    'live/network_demo': ('demo zmq-monitor', 'iproute2'),
    'live/checkout_demo': ('demo', ''),
    'live/python_vanished_node': ('hubd', f'{PYTHON} iproute2'),
    'live/containers': ('hubd hubctl zmq-monitor plugin_counter', 'iproute2 python3-yaml curl'),
    r'checks/(linked_first\w+|ordinary_code)': (r'\1', ''),
    'checks/exit_in_handler': ('exit_in_handler', ''),
    'checks/(exports|linker)': ('processhub_testing', ''),
    'checks/(alerts|dashboard)': ('', 'promtool'),
    'checks/clang': ('', 'clang-22 libprotobuf-dev'),
    'checks/costs': ('call_costs', 'valgrind strace'),
    'checks/peers': ('hub-bench tools/peers/all', PEERS),
    'checks/|docs/(links|the_checks)': ('', 'git'),
    'docs/the_reference': ('hubd hub-reference', ''),
    'docs/(cpp|kit)': ('processhub_testing', ''),
    'docs/': (f'{INSTALLED} examples/all', f'{PYTHON} curl sqlite3 openssl'),
    'package/debian': (INSTALLED, 'help2man dpkg-dev file'),
    'package/the_soname': ('processhub_testing', 'abigail-tools git'),
    'package/python': ('hubd hubctl plugin_counter',
                       f'{PYTHON} python3-pip python3-setuptools python3-wheel mypy git'),
    'package/there_is_one': (f'{INSTALLED} hub-sim hub-bench', ''),
    'package/': (f'{INSTALLED} plugin_counter', f'{PYTHON} curl git'),
    '': ('all', ''),
}


@functools.cache
def programs():
    """The targets that live tests start, each with a pattern for the ways in which tests name it."""
    examples = TESTS.parent / 'examples'
    plugins = [file.stem for file in TESTS.glob('plugins/*.cpp')]
    plugins += [file.parent.name for file in examples.glob('*/*plugin.cpp')]
    found = {f'plugin_{name}': rf"lib{name}\.so|'{name}'|[\"/]{name}/" for name in plugins}
    for name in (file.parent.name for file in examples.glob('*/main.cpp')):
        found[f'example_{name}'] = rf'example_{name}|{name}/\w+\.sh'
    return found | {name: name for name in ('zmq-monitor', 'faulty_node', 'keyed_caller')}


@functools.cache
def needs_of_source(source):
    text = ''.join(map(text_of, with_helpers(source)))
    targets = [target for target, pattern in programs().items() if re.search(pattern, text)]
    tools = [tool for pattern, tool in TOOLS.items() if re.search(pattern, text)]
    return ' '.join(['hubd', 'hubctl', *targets]), ' '.join([PYTHON, *tools])


def needs_of(name, case):
    if case and case.label != 'live':
        return case.program, ''
    if case:
        targets, tools = needs_of_source(case.source)
        return f'{case.program} {targets}', PYTHON if case.is_quick else tools
    if found := re.fullmatch(r'live/(http|host)_(\w+)', name):
        return needs_of_source(next(TESTS.glob(f'live/{found[1]}*/{found[2]}_test.py')))
    found = next(filter(None, (re.match(pattern, name) for pattern in OTHERS)))
    return tuple(map(found.expand, OTHERS[found.re.pattern]))


def needs(names):
    cases = {case.name: case for case in all_cases()}
    each = [needs_of(name, cases.get(name)) for name in names]
    targets, tools = ({word for one in each for word in one[column].split()} for column in (0, 1))
    return targets, tools - SERVERS, tools & SERVERS


if __name__ == '__main__':
    for words in needs(re.findall(r'^ *Test +#\d+: (.*)', sys.stdin.read(), re.MULTILINE)):
        print(*sorted(words))

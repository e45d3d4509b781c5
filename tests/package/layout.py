"""layout.py SOURCE CXX: the public types lie in memory as libprocesshub.layout says.

abidw reads them from the debug information of all public headers. A type may come or go, and an
enumeration may gain values; any other difference breaks programs that were built before.
PH_REWRITE=1 writes the file anew.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

KNOWN = Path(__file__).with_name('libprocesshub.layout')
SKIPPED = 77
COMPILERS_OWN = re.compile(r'<lambda|\.Frame$')  # closures, and the frames of coroutines


def described(include, compiler):
    with tempfile.TemporaryDirectory() as folder:
        text = ''.join(f'#include "{header}"\n' for header in sorted(include.rglob('*.hpp')))
        library = Path(folder) / 'all.so'
        subprocess.run([compiler, '-std=c++20', '-g', '-fno-eliminate-unused-debug-types',
                        '-femit-class-debug-always', '-DMSGPACK_NO_BOOST', '-I', include, '-shared', '-fPIC',
                        '-o', library, '-x', 'c++', '-'], input=text + 'void f() {}', text=True, check=True)
        return ElementTree.fromstring(subprocess.check_output(['abidw', '--load-all-types', library]))


def facts_of(kind):
    if kind.tag == 'enum-decl':
        return [f'{value.get("name")}={value.get("value")}' for value in kind.findall('enumerator')]
    members = [f'{member[0].get("name")}@{member.get("layout-offset-in-bits")}'
               for member in kind.findall('data-member[@layout-offset-in-bits]') if not member.get('static')]
    virtuals = [f'{function[0].get("name").replace(" ", "")}#{function.get("vtable-offset")}'
                for function in kind.findall('member-function[@vtable-offset]')]
    whole = f'bits={kind.get("size-in-bits")},members={len(members)},virtuals={len(set(virtuals))}'
    return [whole, *members, *sorted(set(virtuals))]


def layouts(scope, prefix=''):
    for part in scope.findall('*') + scope.findall('member-type/*'):
        name = prefix + part.get('name', '')
        is_type = part.tag in ('class-decl', 'union-decl', 'enum-decl') and not part.get('is-anonymous')
        if is_type and not part.get('is-declaration-only') and not COMPILERS_OWN.search(name):
            yield name, facts_of(part)
        if is_type or part.tag == 'namespace-decl':
            yield from layouts(part, name + '::')


def main():
    if not shutil.which('abidw'):
        print('skipped: no abidw')
        return SKIPPED
    corpus = described(Path(sys.argv[1]) / 'core' / 'include', sys.argv[2])
    now = {name: facts for scope in corpus.findall('abi-instr/namespace-decl[@name="processhub"]')
           for name, facts in layouts(scope)}
    if os.environ.get('PH_REWRITE'):
        KNOWN.write_text(''.join(f'{name}\t{" ".join(now[name])}\n' for name in sorted(now)))
    known = dict(line.split('\t') for line in KNOWN.read_text().splitlines())
    broken = [f'{name} has lost {" ".join(lost)}' for name, facts in known.items()
              if name in now and (lost := [fact for fact in facts.split() if fact not in now[name]])]
    if len(known.keys() & now.keys()) < len(known) / 2:
        broken.append('most types were not found')
    if broken:
        print('FAILED:', *broken, 'Raise the version in CMakeLists.txt, unless this one was never released; '
              'then PH_REWRITE=1', sep='\n')
    return 1 if broken else 0


if __name__ == '__main__':
    sys.exit(main())

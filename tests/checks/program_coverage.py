#!/usr/bin/env python3
"""The interpreter of generated programs calls every public function of ctx(), except those in WITHOUT_STEP.

    program_coverage.py ROOT

Overloads count as one function. Prints the functions without a step and their reasons, then what is wrong,
and exits 1 if anything is.
"""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
import cpp_text  # noqa: E402

HEADERS = 'core/include/processhub'
INTERPRETER = 'tools/hub-sim/programs/interpreter'

WITHOUT_STEP = {
    'join': 'every node of a program has the others as seeds, so no node is left to join by hand',
    'reset_cluster_size': 'during a partition it can give both sides a quorum, which voids the guarantees',
}


def code_in(folder):
    files = sorted(folder.rglob('*.[ch]pp'))
    return '\n'.join(cpp_text.code_only(file.read_text(encoding='utf-8')) for file in files)


def public_functions(code, name):
    """Of the class and its bases. It relies on the layout of clang-format."""
    found = re.search(rf'^(class|struct) (?:[A-Z_]+ )?{name}\b([^;{{]*)\{{(.*?)^\}};', code, re.M | re.S)
    if not found:
        sys.exit(f'{HEADERS} does not define the class {name}')
    kind, bases, body = found.groups()
    parts = ['public' if kind == 'struct' else 'private']
    parts += re.split(r'^ (public|protected|private):', body, flags=re.M)
    public = ''.join(text for access, text in zip(parts[::2], parts[1::2]) if access == 'public')
    functions = cpp_text.classes(f'class {name} {{{public}}};')[0].functions
    for base in re.findall(r'\bpublic (?:\w+::)*(\w+)', bases):
        functions |= public_functions(code, base)
    return functions


def main(root):
    functions = public_functions(code_in(root / HEADERS), 'WorkerContext')
    used = set(re.findall(r'\bctx\(\)\s*\.(?:template )?(\w+)', code_in(root / INTERPRETER)))
    listed = set(WITHOUT_STEP)
    print(f'{len(functions & used)} of {len(functions)} functions of ctx() have a step. Without a step:')
    for name in sorted((functions - used) & listed):
        print(f'  {name}: {WITHOUT_STEP[name]}')
    problems = {
        f'has no step: call it in {INTERPRETER}, or add it to WITHOUT_STEP': functions - used - listed,
        'has a step: remove it from WITHOUT_STEP': listed & used,
        'does not exist: remove it from WITHOUT_STEP': listed - functions,
        f'is called, but this check does not find it in {HEADERS}': used - functions,
    }
    for problem, names in problems.items():
        for name in sorted(names):
            print(f'ctx().{name} {problem}')
    return 1 if any(problems.values()) else 0


if __name__ == '__main__':
    sys.exit(main(Path(sys.argv[1])))

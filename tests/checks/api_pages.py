"""api_pages.py ROOT: the reference has one complete entry for each public function of the main classes.

An entry is a heading of level 3 that names its functions, such as "### `call`, `call_raw`". Its text has a
signature of each in inline code, a line "* **Errors:** ..." and a line "* **Thread:** ...". Overloads share
an entry. Constructors, destructors and operators need none. Each group of entries, under a heading of
level 2, has a C++ block as its example, which docs.py compiles.
"""
import re
import sys
from collections import Counter
from pathlib import Path
from typing import Iterator

import cpp_text

HEADERS = 'core/include/processhub'
PAGES = 'docs/reference'
CLASSES = [
    ('Hub', 'hub.hpp', 'hub.md'),
    ('Client', 'client.hpp', 'client.md'),
    ('Caller', 'caller.hpp', 'caller.md'),
    ('WorkerContext', 'worker_context.hpp', 'context.md'),
]
FIELDS = ('Errors', 'Thread')
ENTRY = re.compile(r'^### (.*)\n((?:(?!#{1,3} ).*\n)*)', re.MULTILINE)


def public_functions(header: str, name: str) -> set[str]:
    """Raises ValueError if the result would be incomplete."""
    code = cpp_text.code_only(header)
    head = re.search(rf'\bclass\s+(?:[A-Z_]+\s+)?{name}\s*(?:final\s*)?(:[^;{{]*)?\{{', code)
    if not head:
        raise ValueError(f'the header does not define the class {name}')
    if head[1]:
        raise ValueError(f'{name} has a base class, whose functions this check does not read')
    public, is_public, depth = '', False, 1
    for token in re.split(r'([{}]|\b(?:public|protected|private)\s*:)', code[head.end():]):
        depth += (token == '{') - (token == '}')
        if depth == 0:
            break
        if depth == 1 and re.fullmatch(r'(public|protected|private)\s*:', token):
            is_public = token.startswith('public')
        elif is_public:
            public += token
    return cpp_text.classes(f'class {name} {{{public}}};')[0].functions


def page_problems(name: str, functions: set[str], page: str) -> Iterator[str]:
    entries: Counter[str] = Counter()
    for heading, text in ENTRY.findall(page + '\n'):
        named = re.findall(r'`([^`]+)`', heading)
        if not named:
            yield f'the heading "{heading}" names no function of {name}'
        entries.update(named)
        code = ' '.join(re.findall(r'`([^`]+)`', text))
        for function in named:
            if function not in functions:
                yield f'{name}::{function} has an entry, but is not a public function'
                continue
            if not re.search(rf'\b{function}(<\w+>)?\(', code):
                yield f'the entry of {name}::{function} lacks its signature'
            for field in FIELDS:
                if not re.search(rf'^\* \*\*{field}:\*\* +\S', text, re.MULTILINE):
                    yield f'the entry of {name}::{function} lacks "* **{field}:** ..."'
    for function in sorted(functions):
        if entries[function] != 1:
            yield f'{name}::{function} has {"several entries" if entries[function] else "no entry"}'


def groups_without_example(page: str) -> Iterator[str]:
    for group in re.split(r'^## ', page, flags=re.MULTILINE)[1:]:
        if '\n### ' in group and '\n```cpp\n' not in group:
            yield f'the group "{group.splitlines()[0]}" has no example'


def problems(root: Path) -> Iterator[str]:
    for name, header, page in CLASSES:
        try:
            functions = public_functions((root / HEADERS / header).read_text(encoding='utf-8'), name)
        except ValueError as error:
            yield f'{HEADERS}/{header}: {error}'
            continue
        text = (root / PAGES / page).read_text(encoding='utf-8')
        for problem in (*page_problems(name, functions, text), *groups_without_example(text)):
            yield f'{PAGES}/{page}: {problem}'


def main() -> int:
    found = list(problems(Path(sys.argv[1])))
    print('\n'.join(found) or f'each public function of {len(CLASSES)} classes has its entry')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3
"""Each paragraph, bullet and table row of the manual's guarantees names what checks it, in promises.txt.

    promises.py ROOT

The lines of promises.txt:

    page PATH
    section HEADING
    "PHRASE" NAME...       an entry; the phrase occurs in exactly one passage of the section
      sim/TITLE            a doctest case by its name in CTest, or by a unique beginning of that name
      tests/PATH           a test that is a file, such as a scenario or a program

A NAME is a rule of the auditor, an invariant of the simulator, or `no_promise` for a passage that only
introduces others or states a limit. All quoted text in the auditor's comments must be in the manual. Prints
what is wrong and exits 1 if anything is.
"""

import re
import sys
from dataclasses import dataclass, field
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / 'suite'))
import cases  # noqa: E402

TABLE = 'tests/checks/promises.txt'
AUDITOR = 'tools/hub-sim/programs/audit'
PAGES = ['docs/concepts/guarantees.md', 'docs/reference/failures.md', 'docs/concepts/handlers.md',
         'docs/reference/transactions.md']
FENCE = re.compile(r'^```.*?^```$', re.MULTILINE | re.DOTALL)
TOKEN = re.compile(rf"//.*|{cases.LITERAL}|'\\?.'|[(){{}}]")


@dataclass
class Entry:
    line: int
    page: str
    section: str
    phrase: str
    names: list
    tests: list = field(default_factory=list)


def read_entries(text):
    entries, place = [], {'page': '', 'section': ''}
    for number, line in enumerate(text.splitlines(), 1):
        if found := re.fullmatch(r'(page|section) (.+)', line):
            place[found[1]] = found[2]
        elif found := re.fullmatch(r'"(.+)"([\w ]*)', line):
            entries.append(Entry(number, **place, phrase=found[1], names=found[2].split()))
        elif entries and (found := re.fullmatch(r' +(\S.*)', line)):
            entries[-1].tests.append(found[1])
        elif line.strip() and not line.startswith('#'):
            sys.exit(f'{TABLE}:{number}: expected a page, a section, a quoted phrase or an indented test')
    return entries


def passages(text):
    """[line, section, text] of each paragraph, bullet and table row, without table headers and code."""
    text = FENCE.sub(lambda block: '\n' * block[0].count('\n'), text)
    found, section, is_open = [], '', False
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        if line.startswith('#'):
            section = line.lstrip('# ')
        elif re.fullmatch(r'\|[-|: ]+', line):
            found.pop()
        elif line and is_open and not re.match(r'\||([*-]|\d+\.) ', line):
            found[-1][2] += ' ' + line
        elif line:
            found.append([number, section, line])
        is_open = bool(line) and line[0] not in '#|'
    return found


def code_in(root, *folders):
    return '\n'.join(cases.text_of(file) for folder in folders for file in (root / folder).rglob('*.[ch]pp'))


def rules_in(code):
    """A rule is the first string that is a whole argument of a call that reports a finding."""
    for call in re.finditer(r'\b(?:require\(|expect\(|Finding\{|findings\.push_back\(\{)', code):
        depth = 1
        for token in TOKEN.finditer(code, call.end()):
            depth += (token[0] in '({') - (token[0] in ')}')
            if depth == 0:
                break
            if depth == 1 and re.fullmatch(r'"\w+"', token[0]):
                if code[call.start():token.start()].rstrip().endswith((',', '{')):
                    yield token[0].strip('"')
                    break


def mistakes_of_names(root, entries):
    invariants = re.findall(r'"(I\d+)\b', code_in(root, 'transport/sim', 'tools/hub-sim', 'tests/support'))
    known = {'no_promise', *invariants, *rules_in(code_in(root, 'tools/hub-sim/programs'))}
    titles = [case.name for case in cases.all_cases()]
    for entry in entries:
        where = f'{TABLE}:{entry.line}'
        if not (entry.names or entry.tests):
            yield f'{where}: the entry names no rule, invariant or test'
        yield from (f'{where}: {name} is no rule or invariant' for name in entry.names if name not in known)
        for test in entry.tests:
            if test in titles or (test.startswith('tests/') and (root / test).is_file()):
                continue
            if (count := sum(title.startswith(test) for title in titles)) != 1:
                yield f'{where}: "{test}" names {count} tests, expected 1'


def mistakes_of_phrases(root, entries):
    every = [(page, *one) for page in PAGES for one in passages(cases.text_of(root / page))]
    covered = set()
    for entry in entries:
        found = [(page, line) for page, line, section, text in every
                 if (page, section) == (entry.page, entry.section) and entry.phrase in text]
        covered.update(found)
        if len(found) != 1:
            yield (f'{TABLE}:{entry.line}: "{entry.phrase}" occurs in {len(found)} passages of the section '
                   f'"{entry.section}", expected 1')
    for page, line, _, text in every:
        if (page, line) not in covered:
            yield f'{page}:{line}: {TABLE} has no entry for "{text[:60]}"'


def plain(text):
    """Without links, emphasis and line breaks."""
    return ' '.join(re.sub(r'\[([^]]*)]\([^)]*\)', r'\1', text).replace('*', '').split())


def mistakes_of_quotes(root):
    pages = [page for page in (root / 'docs').rglob('*.md') if page.parent.name != 'internals']
    manual = plain(' '.join(map(cases.text_of, pages)))
    for file in sorted((root / AUDITOR).iterdir()):
        comments = [one.lstrip('/') for one in TOKEN.findall(cases.text_of(file)) if one.startswith('//')]
        for quote in re.findall(r'"([^"]*)"', plain(' '.join(comments))):
            if quote not in manual:
                yield f'{AUDITOR}/{file.name}: the manual does not say "{quote}"'


def main(root):
    entries = read_entries(cases.text_of(root / TABLE))
    wrong = [*mistakes_of_phrases(root, entries), *mistakes_of_names(root, entries),
             *mistakes_of_quotes(root)]
    print('\n'.join(wrong) or f'{len(entries)} entries')
    return 1 if wrong else 0


if __name__ == '__main__':
    sys.exit(main(Path(sys.argv[1])))

"""Reads the doctest cases from the sources, and prints them as CTest commands for tests/CMakeLists.txt."""
import argparse
import functools
import re
from pathlib import Path
from typing import NamedTuple

from quick import is_quick

TESTS = Path(__file__).resolve().parent.parent
# Seconds, and CTest's slots. There are two slots for each core, and a live test mostly waits.
LIMITS = {'unit': (30, 2), 'fuzz': (120, 2), 'sim': (600, 2), 'live': (120, 1)}
# Large simulations spend a quarter of their time in malloc.
FAST_MALLOC = 'env GLIBC_TUNABLES=glibc.malloc.tcache_count=10000:glibc.malloc.hugetlb=1'
LITERAL = r'"(?:[^"\\]|\\.)*"'
CASE = re.compile(rf'TEST_CASE(?:\(|_FIXTURE\(\s*[\w:]+,)\s*((?:{LITERAL}\s*)+)([^{{]*)')


class Case(NamedTuple):
    source: Path
    title: str
    decorators: str

    @property
    def label(self):
        return self.source.relative_to(TESTS).parts[0]

    @property
    def name(self):
        return f'{self.label}/{self.title}'

    @property
    def is_quick(self):
        return is_quick(self.label, self.title)

    @property
    def program(self):
        return 'quick_live_tests' if self.label == 'live' and self.is_quick else f'{self.label}_tests'


def cases_in(source, text):
    """Fails on a case whose name only the compiler knows, because CTest would never run it."""
    for macro in re.finditer(r'(?<!")(TEST_CASE\w*|SCENARIO\w*)\(', text):
        found = CASE.match(text, macro.start())
        if not found:
            line = text.count('\n', 0, macro.start()) + 1
            raise ValueError(f'{source}:{line}: expected TEST_CASE or TEST_CASE_FIXTURE with a literal name')
        title = ''.join(part[1:-1] for part in re.findall(LITERAL, found[1]))
        yield Case(source, re.sub(r'\\(.)', r'\1', title), found[2])


@functools.cache
def text_of(source):
    return source.read_text(encoding='utf-8')


def all_cases():
    return [case for label in LIMITS for source in sorted((TESTS / label).rglob('*.[ch]pp'))
            for case in cases_in(source, text_of(source))]


@functools.cache
def with_helpers(source):
    """The file, and all files of the tests that it includes, links or imports."""
    found = [source]
    for file in found:
        headers = [TESTS / name for name in re.findall(r'#include "tests/(.*)"', text_of(file))]
        modules = [folder / f'{name}.py' for folder in (file.parent, TESTS / 'live/http')
                   for name in re.findall(r'^(?:from|import) (\w+)', text_of(file), re.MULTILINE)]
        used = [*headers, *(header.with_suffix('.cpp') for header in headers), *modules]
        found += [one for one in dict.fromkeys(used) if one not in found and one.exists()]
    return found


def quick_live_sources():
    files = {str(file.relative_to(TESTS)) for case in all_cases() if case.program == 'quick_live_tests'
             for file in with_helpers(case.source)}
    return sorted(file for file in files if re.fullmatch(r'live/.*\.cpp', file))


def ctest_commands(case, slower):
    seconds, slots = LIMITS[case.label]
    if case.label == 'unit' and not case.is_quick:
        seconds = LIMITS['sim'][0]
    title = re.sub(r'([\\,])', r'\\\1', case.title)
    labels = f'{case.label};quick' if case.is_quick else case.label
    ran_nothing = 'test cases: +0 [|]'
    skipped = 'MESSAGE: skipped: ' + (f';{ran_nothing}' if 'doctest::skip' in case.decorators else '')
    launcher = FAST_MALLOC if case.label == 'sim' else ''
    return (f'add_test([==[{case.name}]==] {launcher} ${{emulator}} "${{build}}/{case.program}" '
            f'[==[-tc={title}]==])\n'
            f'set_tests_properties([==[{case.name}]==] PROPERTIES WORKING_DIRECTORY "${{build}}" '
            f'LABELS "{labels}" TIMEOUT {seconds * slower} PROCESSORS {slots} ${{environment}} '
            f'FAIL_REGULAR_EXPRESSION "{ran_nothing}" SKIP_REGULAR_EXPRESSION "{skipped}")')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--quick-live-sources', action='store_true', help='print only these, as a CMake list')
    parser.add_argument('--sanitizer', default='')
    parser.add_argument('--slower', type=int, default=1, help='the factor for timeouts')
    parser.add_argument('--without', default='^$', help='matches the sources that are not compiled')
    options = parser.parse_args()
    if options.quick_live_sources:
        print(';'.join(quick_live_sources()), end='')
        return
    for case in all_cases():
        is_off = options.sanitizer and re.search(f'k({options.sanitizer.title()})?Sanitized', case.decorators)
        if not is_off and not re.search(options.without, str(case.source)):
            print(ctest_commands(case, options.slower))


if __name__ == '__main__':
    main()

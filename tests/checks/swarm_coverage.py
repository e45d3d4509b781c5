#!/usr/bin/env python3
"""Plays generated programs, and prints the share of the lines of core/worker that they run. Then adds seeds
of the swarm, and prints the share for each PATH.

    swarm_coverage.py PROGRAM OBJECTS PATH...

PROGRAM is hub-sim with the instrumented objects of the folder OBJECTS. A PATH is a folder or a file, relative
to the repository. Exits 1 if a share is below the limit. The limit ignores subfolders named `os`, which the
simulator replaces. PH_SIM_SEEDS sets the number of seeds, and GCOV the program that matches the compiler.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

LEAST_PERCENT = 80


def read_lines(objects):
    """Maps (file, line) to whether the line has run in any unit."""
    lines = {}
    for notes in objects.rglob('*.gcno'):
        if not notes.with_suffix('.gcda').exists():  # left over from an earlier build
            continue
        output = subprocess.check_output([os.environ.get('GCOV', 'gcov'), '--json-format', '--stdout', notes])
        for file in json.loads(output)['files']:
            name = 'core/' + file['file'].rpartition('core/')[2]
            for line in file['lines']:
                key = name, line['line_number']
                lines[key] = lines.get(key, False) or line['count'] > 0
    return lines


def report(title, runs):
    percent = 100 * sum(runs) / max(len(runs), 1)
    print(f'{title:<44} {sum(runs):>5} of {len(runs):>5} lines {percent:5.1f} %')
    return percent


def play(program, objects, arguments, paths):
    """Returns whether it has failed, and the lines that have not run."""
    jobs = ['--jobs', os.environ['PH_JOBS']] if 'PH_JOBS' in os.environ else []
    failed = subprocess.call([program, *arguments, *jobs]) != 0
    lines = read_lines(Path(objects))
    missed = []
    for path in paths:
        whole = {key: has_run for key, has_run in lines.items() if Path(key[0]).is_relative_to(path)}
        measured = {key: has_run for key, has_run in whole.items() if '/os/' not in key[0]}
        missed += [key for key, has_run in measured.items() if not has_run]
        if report(path, measured.values()) < LEAST_PERCENT:
            print(f'FAILED: the seeds run less than {LEAST_PERCENT} % of {path}')
            failed = True
        if len(whole) > len(measured):
            report('  including os/ (no limit)', whole.values())
    return failed, missed


def main(program, objects, *paths):
    seeds = int(os.environ.get('PH_SIM_SEEDS', '300'))
    for counts in Path(objects).rglob('*.gcda'):
        counts.unlink()
    programs_failed, by_programs = play(program, objects, ['--programs', '--seeds', str(10 * seeds)],
                                        ['core/worker'])
    swarm_failed, missed = play(program, objects, ['--seeds', str(seeds)], paths)
    missed += by_programs
    listing = Path(program).with_name('lines-not-run.txt')
    listing.write_text(''.join(f'{name}:{line}\n' for name, line in sorted(set(missed))))
    print(f'the other lines are listed in {listing}')
    return int(swarm_failed or programs_failed)


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 3 else __doc__)

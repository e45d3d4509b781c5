"""reference.py BUILD [--check]: writes the generated tables of docs/reference, from the programs in BUILD.

A table stands between `<!-- generated: NAME -->` and `<!-- end -->`. With --check nothing is written, and
the exit code is 1 if a page is out of date."""
import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, Iterable

ROOT = Path(__file__).resolve().parents[2]
REGION = re.compile(r'(<!-- generated: (\w+) -->\n).*?(<!-- end -->)', re.DOTALL)
Facts = list[dict[str, Any]]
# The ways in which the sources name the code of a finding: in the doctor, in a Concern, and in a LossFigure.
RAISED = re.compile(r'''(?: \.(?:warn|critical)\( | (?:Severity::\w+|\bseverity), | findings\.push_back\(\s*\{
                          | \.check\ = | \{\{"\w+_total"[^}]*\}, ) \s*"([a-z_]+)"
                        | \{\s*"([a-z_]+)",\s*(?:true|false),''', re.VERBOSE)


def output_of(*command: str | Path) -> str:
    clean = {name: value for name, value in os.environ.items() if not name.startswith('PROCESSHUB_')}
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, env=clean).stdout


def prose(text: str) -> str:
    """Help texts are plain text. Flags, names and variables become code, which Markdown leaves alone."""
    return re.sub(r'`[^`]*`|(?<![\w/=])(--[a-z-]+|[a-z]+(?:_[a-z]+)+|\$\w+|\*+|\[[\w.]+\])',
                  lambda found: code(found[1]) if found[1] else found[0], text)


def code(text: str) -> str:
    return f'`{text}`' if text else ''


def table(head: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    def line(cells: Iterable[str]) -> str:
        return '| ' + ' | '.join(cell.replace('|', '\\|') for cell in cells) + ' |\n'
    titles = list(head)
    return line(titles) + '|---' * len(titles) + '|\n' + ''.join(map(line, rows))


def errors(facts: Facts) -> str:
    header = (ROOT / 'core/include/processhub/result.hpp').read_text(encoding='utf-8')
    meanings = {name: text for text, name in re.findall(r'/// (.*)\n +(\w+) = \d+,', header)}
    handled = {'no': 'no', 'unknown': '**maybe**', 'yes': '**yes**'}

    def advice(error: dict[str, Any]) -> str:
        if error['delivered'] != 'no':
            return 'only if idempotent'
        return 'yes' if error['retried'] else 'yes, once the cause is gone'
    return table(['Code', 'Meaning', 'Handled?', 'May I retry?', 'Retried by `retry`'],
                 ([code(one['name']), prose(meanings[one['name']]), handled[one['delivered']], advice(one),
                   'yes' if one['retried'] else 'no'] for one in facts))


def fields(facts: Facts) -> str:
    return table(['C++ type', 'Example in JSON', 'Can `hubctl` send it?'],
                 ([one['type'], code(one['json']), 'yes' if one['from_json'] else 'no'] for one in facts))


def metrics(facts: Facts) -> str:
    def label(name: str, values: list[str]) -> str:
        """A label with one value here has others elsewhere, such as a version or an error code."""
        is_fixed = len(values) > 1 and name != 'thread'  # threads start when they are needed
        return code(name) + (': ' + ', '.join(map(code, values)) if is_fixed else '')
    return table(['Metric', 'Type', 'Labels', 'Meaning'],
                 ([code(one['name']), one['kind'], '; '.join(label(*each) for each in one['labels'].items()),
                   prose(one['help'])] for one in facts))


def findings(facts: Facts) -> dict[str, str]:
    sources = [file for folder in ('core', 'transport', 'tools/zmq-monitor/doctor')
               for file in (ROOT / folder).rglob('*.cpp')]
    raised = {''.join(groups) for file in sources for groups in RAISED.findall(file.read_text('utf-8'))}
    if unlisted := raised - {name for row in facts for name in row['codes'].split()}:
        sys.exit(f"tools/zmq-monitor/doctor/finding_codes.hpp lacks {', '.join(sorted(unlisted))}")

    def cells(row: dict[str, Any]) -> list[str]:
        return [', '.join(map(code, row['codes'].split())), row['meaning']]
    return {f'findings_{section}': table(['Finding', 'Meaning'], map(cells, rows))
            for section, rows in itertools.groupby(facts, key=lambda row: row['section'])}


def flags(options: Facts) -> str:
    return table(['Option', 'Meaning'],
                 ([code(f"--{one['name']} {one['value']}".strip()), prose(one['help'])] for one in options))


def hubctl(verbs: Facts, global_options: Facts) -> str:
    parts = ['## Options of every verb\n', flags(global_options)]
    for group, members in itertools.groupby(verbs, key=lambda verb: verb['group']):
        parts.append(f'## {group}\n')
        for verb in members:
            usage = code(f"hubctl {verb['name']} {verb['words']}".strip())
            parts.append(f"### {verb['name']}\n")
            parts.append(f"{usage} {prose(verb['summary'])}. {prose(verb['details'])}".strip() + '\n')
            if verb['options']:
                parts.append(flags(verb['options']))
            if verb['examples']:
                parts.append('```sh\n' + ''.join(f'hubctl {one}\n' for one in verb['examples']) + '```\n')
    return '\n'.join(parts)


def options(listing: str) -> str:
    """From `hubd --print-config`: a comment with the meaning and unit, then the key and its default."""
    titles = {'# this node': 'Node', '[hub]': 'Section `[hub]`', '# [hook.ID]': 'Section `[hook.ID]`',
              '# [entity.TYPE]': 'Section `[entity.TYPE]`',
              '# [subscription.NAME]': 'Section `[subscription.NAME]`',
              '# [child.ID]': 'Sections `[child.ID]` and `[children.PREFIX]`'}
    sections: dict[str, list[list[str]]] = {}
    lines = listing.splitlines()
    for comment, line in itertools.pairwise(lines):
        for begin, title in titles.items():
            if comment.startswith(begin):
                rows = sections.setdefault(title, [])
        setting = re.fullmatch(r'(?:# )?([\w.]+) = ?(.*)', line)
        if setting:
            meaning, _, unit = comment.removeprefix('# ').removesuffix(']').rpartition(' [')
            rows.append([code(setting[1]), code(setting[2]), prose(unit), prose(meaning)])
    return '\n'.join(f'## {title}\n\n' + table(['Option', 'Default', 'Value', 'Meaning'], rows)
                     for title, rows in sections.items())


def generate(build: Path) -> dict[str, str]:
    with tempfile.TemporaryDirectory() as scratch:
        facts = json.loads(output_of(build / 'hub-reference', scratch))
    return {'errors': errors(facts['errors']), 'fields': fields(facts['fields']),
            'metrics': metrics(facts['metrics']), 'hubctl': hubctl(facts['verbs'], facts['global_options']),
            'options': options(output_of(build / 'hubd', '--print-config')), **findings(facts['findings'])}


def main() -> int:
    tables, check = generate(Path(sys.argv[1]).resolve()), '--check' in sys.argv[2:]
    outdated = []
    for page in sorted((ROOT / 'docs/reference').glob('*.md')):
        old = page.read_text(encoding='utf-8')
        new = REGION.sub(lambda found: f'{found[1]}\n{tables.pop(found[2])}\n{found[3]}', old)
        if new != old and check:
            outdated.append(f'{page} is out of date: run tools/dev docs')
        elif new != old:
            page.write_text(new, encoding='utf-8')
    outdated += [f'no page has the table {name}' for name in tables]
    print('\n'.join(outdated) or 'the reference is current')
    return 1 if outdated else 0


if __name__ == '__main__':
    sys.exit(main())

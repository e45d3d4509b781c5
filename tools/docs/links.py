"""links.py [ROOT]: checks that each relative link in the Markdown pages leads to a file, and to a heading
of it.

Anchors are those that GitHub and the site both make from headings. The exit code is 1 if a link is broken."""
import re
import sys
from pathlib import Path
from typing import Iterator

CODE_BLOCK = re.compile(r'^```.*?^```$', re.MULTILINE | re.DOTALL)
LINK = re.compile(r'\]\((?!\w+://)([^)#\s]*)(?:#([^)\s]*))?\)')


def without_code_blocks(page: Path) -> str:
    """Keeps the numbers of the lines."""
    return CODE_BLOCK.sub(lambda block: '\n' * block[0].count('\n'), page.read_text(encoding='utf-8'))


def anchors(page: Path) -> set[str]:
    headings = re.findall(r'^#+ +(.*)$', without_code_blocks(page), re.MULTILINE)
    return {re.sub(r'[^\w\- ]', '', heading.lower()).replace(' ', '-') for heading in headings}


def broken_links(page: Path) -> Iterator[str]:
    text = without_code_blocks(page)
    for link in LINK.finditer(text):
        target = page.parent / link[1] if link[1] else page
        where = f'{page}:{text.count(chr(10), 0, link.start()) + 1}'
        if not target.is_file():
            yield f'{where}: there is no file {link[1]}'
        elif link[2] and link[2] not in anchors(target):
            yield f'{where}: {target.name} has no heading #{link[2]}'


def main() -> int:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parents[2]
    pages = sorted([*root.glob('*.md'), *root.glob('docs/**/*.md')])
    broken = [problem for page in pages for problem in broken_links(page)]
    print('\n'.join(broken) or f'the links of {len(pages)} pages work')
    return 1 if broken else 0


if __name__ == '__main__':
    sys.exit(main())

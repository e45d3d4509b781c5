"""doxygen_filter.py HEADER: prints a public header as Doxygen should see it."""
import re
import sys
from pathlib import Path

PRIVATE_NAMESPACE = re.compile(r'^namespace ((?:processhub::)?detail|msgpack) \{$.*?^\}  // namespace \1$',
                               re.MULTILINE | re.DOTALL)
MSGPACK_SPECIALIZATION = re.compile(r'^(.+\n)*?.*\bstruct msgpack::.*\n(.+\n)*?\};$', re.MULTILINE)
OUTSIDE_CODE_SPANS = re.compile(r'(`[^`]*`)|([<\\@#]|(?<!\w)::)')


def escaped(comment: re.Match[str]) -> str:
    """Comments are plain text, not HTML or Doxygen commands."""
    return OUTSIDE_CODE_SPANS.sub(lambda found: found[1] or '\\' + found[2], comment[0])


def for_doxygen(header: str) -> str:
    """The comment at the top describes the file, and the class that it names first, as in `// Hub: ...`."""
    public = MSGPACK_SPECIALIZATION.sub('', PRIVATE_NAMESPACE.sub('', header))
    text = re.sub(r'(?<=///[ <]).*|\A(//.*\n)+', escaped, public)
    top, guard, body = text.partition('#pragma once')
    comment = re.sub(r'^//', '///', top, flags=re.MULTILINE)
    if subject := re.match(r'// (\w+)\S*: ', top):
        definition = rf'^(?=(template .*\n)?(class|struct) (\S+ )?{subject[1]}\b[^;\n]*\{{)'
        body = re.sub(definition, lambda _: comment, body, count=1, flags=re.MULTILINE)
    return f'/// @file\n{comment}\n{guard}{body}'


if __name__ == '__main__':
    print(for_doxygen(Path(sys.argv[1]).read_text(encoding='utf-8')))

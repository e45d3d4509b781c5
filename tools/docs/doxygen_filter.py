"""doxygen_filter.py HEADER: prints a public header as Doxygen should see it."""
import re
import sys
from pathlib import Path

PRIVATE_NAMESPACE = re.compile(r'^namespace ((?:processhub::)?detail|msgpack) \{$.*?^\}  // namespace \1$',
                               re.MULTILINE | re.DOTALL)
MSGPACK_SPECIALIZATION = re.compile(r'^(.+\n)*?.*\bstruct msgpack::.*\n(.+\n)*?\};$', re.MULTILINE)
OUTSIDE_CODE_SPANS = re.compile(r'(`[^`]*`)|([<\\@#]|(?<!\w)::)')
REFERENCE = Path(__file__).resolve().parents[2] / 'docs/reference'
PAGES = {'Hub': 'hub', 'Client': 'client', 'Caller': 'caller', 'WorkerContext': 'context',
         'Result': 'cpp-api#result', 'Future': 'cpp-api#future', 'TopicMessage': 'cpp-api#topicmessage'}
CLASS = re.compile(rf'^(?:template .*\n)?(?:class|struct) (?:[A-Z_]+ )?({"|".join(PAGES)})\b[^;\n]*\{{$'
                   r'(?s:.*?)^\};', re.MULTILINE)
FUNCTION = re.compile(r'^(?:  (?:template|requires) .*\n)*  [\w[][^(\n]*?(\w+)\(', re.MULTILINE)


def escaped(comment: re.Match[str]) -> str:
    """Comments are plain text, not HTML or Doxygen commands."""
    return OUTSIDE_CODE_SPANS.sub(lambda found: found[1] or '\\' + found[2], comment[0])


def entries(page: str) -> dict[str, str]:
    """The anchor of each function's entry on a reference page."""
    headings = re.findall(r'^### (.*)', (REFERENCE / f'{page}.md').read_text(encoding='utf-8'), re.MULTILINE)
    named = (re.findall(r'`(\w+)`', heading) for heading in headings)
    return {function: '-'.join(functions) for functions in named for function in functions}


def with_links(definition: re.Match[str]) -> str:
    """Links a class to its page of the manual, and each of its functions to its entry there."""
    page, _, section = PAGES[definition[1]].partition('#')
    anchors = entries(page)

    def link(anchor: str, text: str) -> str:
        target = f'../reference/{page}.html' + (f'#{anchor}' if anchor else '')
        return f'/** @see <a href="{target}">{text}</a> */ '

    def linked(function: re.Match[str]) -> str:
        anchor = anchors.get(function[1])
        return link(anchor, 'Effect, errors and thread') + function[0] if anchor else function[0]
    return link(section, 'The manual, with examples') + FUNCTION.sub(linked, definition[0])


def for_doxygen(header: str) -> str:
    """The comment at the top describes the file, and the class that it names first, as in `// Hub: ...`."""
    public = MSGPACK_SPECIALIZATION.sub('', PRIVATE_NAMESPACE.sub('', header))
    text = re.sub(r'(?<=///[ <]).*|\A(//.*\n)+', escaped, public)
    top, guard, body = text.partition('#pragma once')
    comment = re.sub(r'^//', '///', top, flags=re.MULTILINE)
    if subject := re.match(r'// (\w+)\S*: ', top):
        definition = rf'^(?=(template .*\n)?(class|struct) (\S+ )?{subject[1]}\b[^;\n]*\{{)'
        body = re.sub(definition, lambda _: comment, body, count=1, flags=re.MULTILINE)
    return f'/// @file\n{comment}\n{guard}{CLASS.sub(with_links, body)}'


if __name__ == '__main__':
    print(for_doxygen(Path(sys.argv[1]).read_text(encoding='utf-8')))

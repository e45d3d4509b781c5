"""MkDocs hooks that turn the Markdown pages, which are written to be read in a source tree, into a site."""
import logging
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / 'docs'
MERMAID = ROOT / 'build/mermaid/mermaid.min.js'
SCRIPTS = (MERMAID, ROOT / 'tools/docs/mermaid_callback.js')
LINK = re.compile(r'\[([^\]]*)\]\((\.\./[^)#\s]*)\)')
log = logging.getLogger('mkdocs.hooks')  # a warning fails a strict build
sources: set[Path] = set()


def on_config(config: Any) -> None:
    """Without a local copy, the theme loads Mermaid from the web."""
    if MERMAID.exists():
        config.extra_javascript.extend(script.name for script in SCRIPTS)


def on_nav(nav: Any, files: Any, **_: Any) -> None:
    listed = [page.file.src_uri for page in nav.pages]
    for file in files.documentation_pages():
        if listed.count(file.src_uri) != 1:
            log.warning('%s must stand exactly once in the nav of tools/docs/mkdocs.yml', file.src_uri)


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    """A link that leaves docs/ leads to a text copy of that file."""
    folder = Path(page.file.abs_src_path).parent
    top = os.path.relpath(DOCS, folder)

    def to_copy(link: re.Match[str]) -> str:
        target = (folder / link[2]).resolve()
        if target.is_relative_to(DOCS):
            return link[0]
        sources.add(target)
        return f'<a href="{top}/source/{target.relative_to(ROOT)}.txt">{link[1]}</a>'
    button = f'<a class="md-button" href="{top}/api/annotated.html">Open the API reference</a>'
    return LINK.sub(to_copy, markdown).replace('<!-- site: doxygen -->', button)


def on_page_content(html: str, page: Any, **_: Any) -> None:
    """Unlike GitHub, Python-Markdown needs an empty line before a list or a table."""
    for paragraph in re.findall(r'<p>(.*?)</p>', html, re.DOTALL):
        if re.search(r'^(\|-|[*-] |\d\. )', paragraph, re.MULTILINE):
            log.warning('%s: a list or table is not rendered: %s', page.file.src_uri, paragraph[:60])


def on_post_build(config: Any) -> None:
    site = Path(config.site_dir)
    for source in sources:
        copy = site / 'source' / f'{source.relative_to(ROOT)}.txt'
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(source.read_text(encoding='utf-8'), encoding='utf-8-sig')  # names its encoding
    shutil.copy(ROOT / 'tools/docs/site.css', site)
    if MERMAID.exists():
        for script in SCRIPTS:
            shutil.copy(script, site)
    subprocess.run(['doxygen', 'tools/docs/Doxyfile'], cwd=ROOT, env={**os.environ, 'SITE': str(site)},
                   check=True)

"""web_page.py URL: looks at zmq-monitor's page of a cluster with the nodes a, b, c and the children x-0 ... x-11.

Prints "looks" once all of it is there, for which somebody has to call the children; then node b dies, and the page shows it. "skipped: …" without a browser.
"""

import json
import shlex
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / 'tools/python'))
import browser  # noqa: E402


def fits(page):
    """Nothing is wider than the window."""
    return page.value('document.documentElement.scrollWidth <= innerWidth')


def clipped_labels(page):
    """Draws maps of 1 to 16 nodes with long names."""
    return page.value("""Array.from({length: 16}, (_, last) => {
      const nodes = Array.from({length: last + 1}, (_, i) =>
        ({node: `orders-production-7d9f8b6c5d-${i}`, state: 'up', children: 9, partitioned: true}));
      map.show({nodes, links: []}, () => 'red', '');
      const {width, height} = $('map').viewBox.baseVal;
      const clipped = [...document.querySelectorAll('#map .node text')].filter((text) => {
        const box = text.getBBox();
        return box.x < 0 || box.y < 0 || box.x + box.width > width || box.y + box.height > height;
      });
      showLook();
      return clipped.map((text) => text.textContent);
    }).flat()""")


def narrowest_gap(page):
    """Pixels between two headings of the table of hosts."""
    return page.value("""Math.min(...[...document.querySelectorAll('#hosts-card th')].map((cell) => {
      const range = new Range();
      range.selectNodeContents(cell);
      return range.getBoundingClientRect();
    }).map((box, i, all) => i ? box.left - all[i - 1].right : Infinity))""")


def main():
    if browser.program() is None:
        print('skipped: there is no chromium; tools/dev install brings it')
        return
    with browser.Browser() as page:
        page.open(sys.argv[1])
        page.wait('document.querySelectorAll("#map .node").length === 3')
        page.wait('[...document.querySelectorAll("#map .count")].reduce((a, t) => a + Number(t.textContent), 0) === 12')
        page.wait('document.querySelectorAll("#map .link.ok").length === 6')
        page.wait('document.querySelectorAll("#rows tr").length === 3')
        page.wait('document.querySelectorAll("#found button").length === 12')
        page.wait('/counter.*[0-9] MiB/s.test($("hosts").innerText)')
        page.wait('document.querySelectorAll("#stream li time").length > 3')
        for number in range(page.value('plots.length')):
            page.wait(f'/^[0-9]/.test(plots[{number}].now.textContent)')
        page.value('document.querySelector("#tabs [value=children]").click()')
        assert page.value('[location.hash, $("search").checkVisibility(), $("map").checkVisibility()]') == [
            '#children', True, False]
        page.value('$("search").value = "x-1"; $("search").dispatchEvent(new Event("input"))')
        page.wait('document.querySelectorAll("#found button").length === 3')
        page.value("document.querySelector(\"#found button\").click()")
        page.wait('$("explain").open && document.querySelector(".facts")?.innerText.includes("running")')
        page.wait('/Mailbox.*State/s.test($("inside")?.innerText)')
        page.wait('/counter.*get.*ms/s.test($("messages").innerText)')
        page.value('$("close").click(); $("search").value = ""; search()')
        assert fits(page), 'too wide for a desktop'
        page.wait('/x-0.*counter.*%/s.test($("hot").innerText)', limit=45)
        page.wait('/x-0.*get.*ms/s.test($("slow").innerText)')
        assert narrowest_gap(page) >= 10
        for width in (390, 768):
            page.resize(width, 800, mobile=True)
            for tab in reversed(page.value('Object.keys(TABS)')):
                page.value(f'openTab("{tab}")')
                assert fits(page), f'{tab} is too wide for {width} pixels'
            assert not clipped_labels(page), clipped_labels(page)
        page.resize(1440, 900)
        for theme in ('dark', 'light'):
            page.wait(f'$("theme").click() || document.documentElement.dataset.theme === "{theme}"')
        midnight = page.value('clock(new Date(2026, 0, 31, 0, 5).getTime() * 1000)')
        assert midnight.startswith('00:05'), midnight
        times = page.value('[0.5, 999, 1250, 31000, 600000].map(ms)')
        assert times == ['0.50 ms', '999 ms', '1.3 s', '31 s', '10 min'], times
        words = ['hubctl', 'restart', "cart/it's;$(x)"]
        assert shlex.split(page.value(f'command(...{json.dumps(words)}).textContent')) == words
        name = page.value('h("b", {}, "n2\\u202eevil \\u0645\\u06cc\\u200c\\u062e").textContent')
        assert name == 'n2\\u{202e}evil \u0645\u06cc\u200c\u062e', name
        print('looks', flush=True)
        page.wait('[...document.querySelectorAll("#map .node.gone .name")].map((t) => t.textContent).join() === "b"')
        page.wait('$("health").classList.contains("critical")')
        page.wait('$("moves").innerText.includes("b →")')
        page.wait('[...document.querySelectorAll("#map .count")].reduce((a, t) => a + Number(t.textContent), 0) === 12')
        assert not page.problems, page.problems
    print('done')


main()

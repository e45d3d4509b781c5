"""examples/chat in two tabs of Chromium, through a rolling restart."""

import functools
import http.server
import json
import sys
import threading

from nodes import SOURCE, NodesTest, plugin

sys.path.insert(0, str(SOURCE / 'tools/python'))
import browser  # noqa: E402

TEXTS = ['<img src=x onerror="window.broken = 1">', '</li><script>window.broken = 1</script>', '“=1+1” \\n 😀']
SHOWN = '[...document.querySelectorAll("#lines .text")].map((one) => one.textContent)'


class ChatTest(NodesTest):
    def serve_page(self):
        files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=SOURCE / 'examples/chat')
        server = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', 0), files))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return f'http://127.0.0.1:{server.server_port}'

    def say(self, tab, text):
        tab.value(f'$("text").value = {json.dumps(text)}; $("form").requestSubmit()')
        self.said.append(text)

    def test_two_tabs_see_every_line_once_through_a_rolling_restart(self):
        if browser.program() is None:
            self.skipTest('there is no chromium')
        origin, self.said = self.serve_page(), []
        flags = plugin('chat'), f'--gateway_origin={origin}', '--gateway_json=plain'
        for name in 'ab':
            self.start(name, *flags)
        ports = {name: url.rsplit(':', 1)[1] for name, url in self.urls.items()}
        tabs = [self.enterContext(browser.Browser()) for _ in range(2)]
        for tab, order in zip(tabs, ('ab', 'ba')):
            tab.open(f'{origin}/?ports={",".join(ports[name] for name in order)}')
            tab.wait('$("status").textContent === "connected"')
        for name in 'ab':
            for number in range(10):
                self.say(tabs[number % 2], f'{name}{number} {TEXTS[number % 3]}')
                if number == 4:
                    self.processes[name].terminate()
            self.assertEqual(self.processes[name].wait(20), 0)
            del self.addresses[name]
            self.start(name, *flags, port=ports[name])
        for tab in tabs:
            tab.wait(f'{SHOWN}.length >= {len(self.said)}')
            self.assertCountEqual(tab.value(SHOWN), self.said)
            self.assertFalse(tab.value('window.broken || $("lines").querySelector("img, script")'))
        self.assertEqual(tabs[0].value(SHOWN), tabs[1].value(SHOWN))

        foreign = tabs[0]
        foreign.open(f'{self.serve_page()}/?ports={ports["a"]}')
        foreign.value(f'fetch("{self.urls["a"]}/v1/call/room/lobby/say", '
                      '{method: "POST", mode: "no-cors", body: \'{"text": "foreign"}\'}).then(() => 0)')
        self.assertEqual(len(self.post('a', 'call/room/lobby/history')['lines']), len(self.said))

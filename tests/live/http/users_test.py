"""Two users work in Chromium behind nginx, through a rolling restart and a kill -9."""

import http.server
import json
import re
import threading

import browser
from nodes import plugin
from proxy import MANUAL, SIGN_IN, SITE, BehindNginx

PAGE = """<!doctype html><title>Cart</title><script>
const answers = [], events = [], missed = [], failures = [];
const article = (n) => String(2n ** 62n + BigInt(n));
let stream, shopping, isDone = false;
function listen(user) {
  stream = new EventSource(`/v1/topics/carts.${user}`);
  stream.onmessage = (event) => events.push(JSON.parse(event.data).body.count);
  stream.addEventListener("missed", (event) => missed.push(event.data));
}
async function shop(user) {
  for (let n = 1; !isDone; ++n) {
    const response = await fetch(`/v1/call/cart/${user}/add?timeout=20s`, {method: "POST",
        headers: {"Idempotency-Key": String(n)}, body: JSON.stringify({article: article(n)})});
    const cart = await response.json();
    if (cart.buyer !== user || cart.count !== n || cart.last !== article(n)) failures.push(cart);
    answers.push(n);
    await new Promise((resume) => setTimeout(resume, 20));
  }
}
</script>"""


class SignIn(http.server.BaseHTTPRequestHandler):
    """Stands for oauth2-proxy."""

    is_down = False

    def do_GET(self):
        if self.is_down:
            return
        user = {'session=1': 'ada', 'session=2': 'bob'}.get(self.headers['Cookie'])
        self.send_response(202 if user else 401)
        self.send_header('X-Auth-Request-User', user or '')
        self.end_headers()

    def log_message(self, *_):
        pass


class UsersTest(BehindNginx):
    def setUp(self):
        super().setUp()
        if browser.program() is None:
            self.skipTest('there is no chromium')
        server = self.enterContext(http.server.ThreadingHTTPServer(('127.0.0.1', 0), SignIn))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        (self.folder / 'shop').mkdir()
        (self.folder / 'shop/index.html').write_text(PAGE)
        tokens = self.folder / 'tokens'
        tokens.write_text(re.search(r'(\[shop].*?)```', MANUAL, re.S)[1].replace('SECRET', 'x' * 16))
        tokens.chmod(0o600)
        sign_in = SIGN_IN.replace(':4180', f':{server.server_port}').replace('SECRET', 'x' * 16)
        self.origin = f'https://127.0.0.1:{self.ports["nginx"]}'
        self.start_site(SITE.rstrip().removesuffix('}') + sign_in + '}', plugin('carts'),
                        '--gateway_json=lossless',
                        f'--gateway_tokens={tokens}', f'--gateway_origin={self.origin}')
        self.tabs = {'ada': self.open_tab('1'), 'bob': self.open_tab('2')}

    def open_tab(self, session):
        tab = self.enterContext(browser.Browser())
        tab.send('Security.setIgnoreCertificateErrors', ignore=True)
        tab.send('Network.setCookie', name='session', value=session, url=self.origin)
        tab.open(f'{self.origin}/')
        return tab

    def await_progress(self):
        for tab in self.tabs.values():
            tab.wait(f'events.at(-1) > {tab.value("answers.length") + 5} || failures.length', 70)
            self.assertEqual(tab.value('failures'), [])

    def fetch(self, user, path, **options):
        return self.tabs[user].value(f'fetch("/v1/{path}", {json.dumps(options)})'
                                     '.then(async (response) => [response.status, await response.json()])')

    def check_isolation(self, user, other):
        for headers in {}, {'X-User': other}, {'Authorization': 'Bearer other'}:
            for method, path in (('POST', f'call/cart/{other}/add'), ('POST', f'send/cart/{other}/add'),
                                 ('GET', f'topics/carts.{other}'), ('GET', 'topics/carts.*')):
                self.assertEqual(self.fetch(user, path, method=method, headers=headers)[0], 403, path)
            rows = self.fetch(user, 'views/cart', headers=headers)[1]['rows']
            self.assertEqual([row['id'] for row in rows], [f'cart/{user}'])
        self.assertEqual(self.fetch(user, f'views/cart?buyer={other}')[1]['rows'], [])

    def test_a_stream_outlives_an_outage_of_all_nodes(self):
        tab = self.tabs['ada']
        tab.value('listen("ada"); window.errors = 0; stream.onerror = () => ++errors; 0')
        tab.wait('stream.readyState === EventSource.OPEN')
        self.fetch('ada', 'call/cart/ada/add', method='POST')
        tab.wait('events.length === 1')
        self.stop_all()
        tab.wait(f'errors > {tab.value("errors") + 1} || stream.readyState === EventSource.CLOSED', 30)
        self.start('a', *self.flags, port=self.ports['a'])
        tab.wait('missed.length === 1', 30)
        self.fetch('ada', 'call/cart/ada/add?timeout=20s', method='POST')
        tab.wait('events.at(-1) === 2')

    def test_a_stream_outlives_the_sign_in_service(self):
        tab = self.tabs['ada']
        SignIn.is_down = True
        self.addCleanup(setattr, SignIn, 'is_down', False)
        tab.value('listen("ada"); window.errors = 0; stream.onerror = () => ++errors; 0')
        tab.wait('errors > 1')
        SignIn.is_down = False
        tab.value('stream.addEventListener("position", () => window.isBack = true)')
        tab.wait('window.isBack')

    def test_nothing_fails_counts_twice_or_reaches_the_other_user(self):
        for user, tab in self.tabs.items():
            tab.value(f'listen("{user}")')
            tab.wait('stream.readyState === EventSource.OPEN')
            tab.value(f'shopping = shop("{user}").catch((error) => failures.push(String(error))), 0')
        for name in 'abc':
            self.await_progress()
            self.restart(name)
        self.await_progress()
        for tab in self.tabs.values():
            events = tab.value('events')
            self.assertEqual((events, tab.value('missed')), (list(range(1, len(events) + 1)), []))

        victim = self.hubctl('entities', 'cart')[0]['node']
        self.processes[victim].kill()
        self.await_progress()
        for user, tab in self.tabs.items():
            tab.value('isDone = true, shopping')
            events, count = tab.value('events'), tab.value('answers.length')
            self.assertEqual((events, tab.value('failures')), (sorted(set(events)), []))
            self.assertEqual(self.fetch(user, 'views/cart')[1]['rows'][0]['view']['count'], count)
        self.check_isolation('ada', 'bob')
        self.check_isolation('bob', 'ada')
        with self.connect() as stranger:
            stranger.request('GET', '/v1/views/cart', headers={'X-User': 'ada'})
            self.assertEqual(stranger.getresponse().status, 401)

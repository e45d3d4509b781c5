"""Workflows as operators and HTTP callers see them."""

import json
import os
import subprocess

import browser
import processhub
from nodes import BUILD, eventually, plugin, python_host
from orders import OnPostgresql, OrdersTest
from collector import TRACED, CollectorTest


class WorkflowTest(OrdersTest):
    def start_flows(self, *flags, name='a'):
        config = self.folder / 'config'
        config.write_text(f'send_backoff = 10ms\n[plugin.checkout]\npayments = {self.folder}/payments\n')
        self.start(name, plugin('checkout'), plugin('errands'), plugin('counter'),
                   f'--config={config}', *flags)

    def ids(self, type, status):
        return [row['id'] for row in self.hubctl('entities', type, '--where', f'status={status}')]

    def is_dormant(self, type):
        return all('node' not in row for row in self.hubctl('entities', type))


class StoredWorkflowsTest(WorkflowTest):
    def test_open_orders_survive_an_export_and_are_approved_or_cancelled(self):
        self.start_flows()
        order = {'item': 'tea', 'cents': 450}
        self.post('a', 'call/stock/tea/restock', {'count': 2})
        for number in '12':
            self.post('a', f'send/checkout/{number}/order', order)
        eventually(lambda: len(self.http('GET', 'views/checkout?step=approval').value['rows']) == 2)
        lines = [json.loads(line) for line in self.run_tool('hubctl', 'export').splitlines()]
        self.stop_all()
        self.store = self.new_store()
        self.start_flows()
        self.hubctl('import', self.file_of(lines))
        self.post('a', 'call/checkout/1/approve')
        self.hubctl('call', 'checkout/2', 'cancel_workflow')
        receipt = self.http('POST', 'call/checkout/1/order', order, key='k').value
        self.assertEqual([file.name for file in (self.folder / 'payments').iterdir()], [receipt['payment']])
        self.assertEqual(self.http('POST', 'call/checkout/2/order', order).value['reason'], 'not_approved')
        self.assertEqual(self.http('POST', 'call/checkout/1/order', order | {'cents': 1}).value['reason'],
                         'key_reused')
        self.assertEqual(self.ids('checkout', 'cancelled'), ['checkout/2'])
        eventually(lambda: self.is_dormant('checkout'))
        with processhub.Client([self.addresses['a']]) as client:
            with self.assertRaisesRegex(processhub.Error, 'stop this workflow'):
                client.request('reset-entity', 5, id='checkout/2')  # which would leave its callers waiting
        self.hubctl('reset', 'checkout/2', '--yes')
        self.assertEqual(self.ids('checkout', 'cancelled'), [])
        paths = self.http('GET', 'openapi.json').value['paths']
        self.assertIn('/v1/call/checkout/{key}/approve', paths)
        self.assertNotIn('ph.', ' '.join(paths))

    def test_a_dropped_message_answers_with_an_error(self):
        self.start_flows()
        self.hubctl('start', 'deaf', '--type', 'stock', '--durable')
        for receiver in 'nobody', 'deaf':
            self.post('a', f'send/errand/%C3%A9{receiver}/errand', {'to': receiver})
        eventually(lambda: self.hubctl('messages', '--dead') and self.hubctl('messages'))
        self.assertEqual(len(self.ids('errand', 'running')), 2)
        self.hubctl('messages', 'drop', '--message', 'add', '--yes')
        for receiver in 'nobody', 'deaf':
            problem = self.http('POST', f'call/errand/%C3%A9{receiver}/errand?timeout=15s',
                                {'to': receiver}).value
            self.assertEqual(problem['reason'], 'dropped')


class PostgresqlWorkflowsTest(OnPostgresql, StoredWorkflowsTest):
    pass


class WorkflowToolsTest(WorkflowTest, CollectorTest):
    def test_a_blocked_workflow_is_named_shown_and_retried(self):
        self.start_flows('--masked=password')
        errand = {'needs_file': str(self.folder / 'file'), 'password': 'secret'}
        self.post('a', 'send/errand/1/errand', errand)
        eventually(lambda: self.ids('errand', 'blocked') and self.is_dormant('errand'))
        eventually(lambda: "'errand/1' is blocked at the step 'check'" in self.doctor())
        for _ in ('dormant', 'active'):
            text = self.run_tool('hubctl', 'inspect', 'errand/1')
            self.assertRegex(text,
                             r'(?s)is blocked.*failed 6 times.*1 +check +run .* 6 +'
                             'the <b>file</b> is missing')
            self.assertNotIn('secret', text + self.run_tool('hubctl', 'entities', 'errand', '--state'))
        if browser.program():
            self.check_page()
        (self.folder / 'file').touch()
        self.hubctl('restart', 'errand/1', '--yes')
        self.assertEqual(self.post('a', 'call/errand/1/errand', errand), {'total': 0})
        eventually(lambda: 'blocked' not in self.doctor())

    def test_a_run_that_holds_the_last_thread_is_named(self):
        self.start_flows('--blocking_threads=1')
        pipe = self.folder / 'pipe'
        os.mkfifo(pipe)
        errand = {'needs_file': str(pipe)}
        for number in '12':
            self.post('a', f'send/errand/{number}/errand', errand)
        eventually(lambda: "threads are in use; 'errand/" in self.doctor())
        self.addCleanup(os.close, os.open(pipe, os.O_RDWR))
        for number in '12':
            self.post('a', f'call/errand/{number}/errand', errand)
        self.assertNotIn('threads are in use', self.doctor())

    def test_a_timeout_or_cancel_stops_the_work_and_doctor_names_work_that_goes_on(self):
        self.start_flows()
        pipe = self.folder / 'pipe'
        os.mkfifo(pipe)
        for number, errand in enumerate(({'polls_ms': 50}, {'polls_ms': 10**9, 'needs_file': str(pipe)})):
            self.post('a', f'send/errand/{number}/errand', errand)
        self.assertEqual(self.http('POST', 'call/errand/0/workflow_result').value['reason'], 'timeout')
        self.assertEqual(self.hubctl('inspect', 'errand/0')['workflow']['steps'][0]['failures'], 2)
        self.hubctl('call', 'errand/1', 'cancel_workflow')
        eventually(lambda: "run 'poll' goes on after a cancel" in self.doctor())
        self.addCleanup(os.close, os.open(pipe, os.O_RDWR))
        self.assertEqual(self.http('POST', 'call/errand/1/workflow_result').value['reason'], 'cancelled')
        self.assertNotIn('goes on', self.doctor())

    def check_page(self):
        web = self.enterContext(subprocess.Popen(
            [BUILD / 'zmq-monitor', self.addresses['a'], 'web', '--listen', '127.0.0.1:0'],
            stdout=subprocess.PIPE, text=True))
        self.addCleanup(web.kill)
        tab = self.enterContext(browser.Browser())
        tab.open(web.stdout.readline().split()[-1])
        tab.value('openTab("workflows")')
        tab.wait('!$("workflows-card").hidden')
        tab.value('$("workflow-type").value = "errand"; $("workflow-status").value = "blocked"; '
                  '$("workflow-filter").requestSubmit()')
        tab.wait('$("workflows").querySelector("button")')
        tab.value('$("workflows").querySelector("button").click()')
        tab.wait('$("steps")?.textContent.includes("the <b>file</b> is missing")')
        tab.wait('$("steps").querySelector(".bar").offsetWidth > 100')
        tab.wait('/0\\s*running.*1\\s*blocked/s.test($("workflow-counts").innerText)')
        tab.value('$("close").click(); openTab("gateway")')
        tab.wait('/of 1024.*202:/s.test($("gateways").innerText)')
        self.post('a', 'call/stock/tea/restock', {'count': 2})
        self.hubctl('send', 'stock/tea', 'misspelt')
        eventually(lambda: self.hubctl('messages', '--dead'))
        tab.value('openTab("entities")')
        tab.wait('/misspelt for stock.tea.*hubctl messages retry/s.test($("dead").innerText)')
        tab.value('$("stored-type").value = "stock"; $("stored-key").value = "t"; '
                  '$("stored-filter").requestSubmit()')
        tab.wait('$("stored").querySelector("button")?.innerText.includes("stock/tea")')
        tab.value('$("stored").querySelector("button").click()')
        tab.wait('$("explain").open && $("explain").innerText.includes(\'"left": 2\')')
        self.assertEqual(tab.problems, [])

    def test_steps_are_spans_of_one_trace_and_python_and_hosts_answer(self):
        self.start_flows(python_host('examples/tally/tally.py'), f'--otlp_endpoint={self.start_collector()}',
                         '--trace_sample=0')
        self.hubctl('start', 'python', '--type', 'tally', '--durable')
        self.hubctl('start', 'hosted', '--type', 'counter', '--durable', '--executor', 'process')
        self.assertEqual(self.post('a', 'call/errand/1/errand', {'to': 'hosted'}), {'total': 2})
        self.assertEqual(self.post('a', 'call/errand/2/errand', {'to': 'python'}, TRACED), {'total': 2})
        path = 'POST /v1/call', 'call errand', 'errand/errand', 'workflow errand'

        def steps():
            tree = self.tree()
            for name in path:
                tree = tree.get(name, {})
            return tree

        eventually(lambda: 'run check' in steps() and 'tally/add' in steps().get('call add', {}))

    def test_a_native_crash_is_quarantined_also_where_other_types_are_isolated(self):
        self.start_flows('--on_native_crash=isolate')
        self.post('a', 'send/errand/bad/errand', {'aborts': True})
        self.assertLess(self.processes['a'].wait(30), 0)
        self.start_flows('--on_native_crash=isolate')
        self.assertEqual(self.post('a', 'call/errand/good/errand?timeout=15s'), {'total': 0})
        self.assertEqual(self.http('POST', 'call/errand/bad/errand', {'aborts': True}).value['code'],
                         'start_failed')

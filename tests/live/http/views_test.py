"""Queries in the gateway and in hubctl, and the rebuild of views."""

import contextlib
import json
import os
import subprocess

from nodes import eventually
from orders import OnPostgresql, OrdersTest


class StoredViewsTest(OrdersTest):
    def test_filters_and_pages(self):
        self.start_orders()
        self.put('order/1', customer="o'neil & co", limit=5)
        self.put('order/2', customer='bob', status='paid', note='')
        self.put('order/3', customer='bob', note='null')
        self.put('order/4', status='archived')
        for query, keys in {'': '123', 'status=open': '13', 'status=open&customer=bob&': '3',
                            'customer=o%27neil+%26%20co': '1', 'view.limit=5': '1', 'limit=2': '12',
                            'after=order/2&timeout=9s': '3', 'note': '1', 'note=': '2', 'note=null': '3',
                            'customer=%ff': ''}.items():
            self.assertEqual(list(self.views(query)), [f'order/{key}' for key in keys], query)
        self.assertEqual(self.http('GET', 'views/order?limit=2').value['next'], 'order/2')
        self.assertEqual(self.views()['order/1'], self.post('a', 'call/order/1/get'))
        for query in 'colour=red', 'cents=x', 'limit=0', 'limit=1001', 'timeout=6m', 'note&note', 'after=%ff':
            self.assertEqual(self.http('GET', f'views/order?{query}').status, 400, query)
        for path in 'views/', 'views/unknown', 'views/%ff':
            self.assertEqual(self.http('GET', path).status, 400, path)
        self.assertEqual(self.http('POST', 'views/order').status, 405)

    def test_rights_ids_and_masks_also_on_a_node_without_the_class(self):
        tokens = self.tokens(all='rights = call, operate', call='rights = call',
                             some='rights = query\nids = order/b*, order/d*')
        self.start_orders(tokens, '--masked=customer')
        self.start('b', tokens, '--masked=customer')
        for key in 'abcd':
            self.put(f'order/{key}', 'call', customer='ada')
        for node in 'ab':
            for token, query, status in (None, '', 401), ('call', '', 403), ('all', 'customer=ada', 403):
                self.assertEqual(self.http('GET', f'views/order?{query}', token=token, node=node).status,
                                 status)
            self.assertEqual(list(self.views(token='some', node=node)), ['order/b', 'order/d'])
            self.assertEqual(self.views(token='all', node=node)['order/a']['customer'], '***')
        self.assertNotIn('ada', self.run_tool('hubctl', 'entities', 'order', '--view'))

    def test_a_rebuild_follows_each_release_of_the_class(self):
        self.start_orders(view='none')
        self.hubctl('start', 'standing', '--type', 'order', '--durable')
        for id in 'order/1', 'standing':
            self.add(5, id=id)
        self.put('order/2', customer='broken', status='archived')
        self.assertEqual(self.views(), {'order/1': None, 'order/2': None})
        self.assert_fails(2, 'view', 'views', 'rebuild', 'order', '--all')
        for view, flags, cents in ('', [], 5), ('gross', ['--all'], 10):
            self.stop_all()
            self.start_orders(view=view)
            self.assertEqual((self.rebuild(*flags), self.rebuild()), (3, 1))
            self.assertEqual(list(self.views(f'cents={cents}')), ['order/1', 'standing'])
        self.stop_all()
        self.start_orders(view='brief')
        self.assertEqual(self.assert_fails(1, 'order/2: .*no buyer', 'views', 'rebuild', 'order'),
                         '2 rebuilt, 1 failed\n')
        self.assertEqual(self.views()['order/1'], {'buyer': ''})

    def test_a_reset_leaves_no_old_row(self):
        self.start_orders()
        self.hubctl('start', 'standing', '--type', 'order', '--durable')
        for id in 'order/1', 'standing':
            self.add(5, id=id)
        self.stop_all()
        self.start_orders()
        self.hubctl('reset', 'order/1', 'standing', '--yes')
        self.assertEqual(self.views('cents=5'), {})


class PostgresqlViewsTest(OnPostgresql, StoredViewsTest):
    pass


class ViewToolsTest(OrdersTest):
    def import_without_views(self, count):
        lines = ({'entity': f'order/{key:04}', 'state': {'head': {'limit': key % 2}}} for key in range(count))
        self.hubctl('import', self.file_of(lines))

    def listed(self, *flags):
        return [row['id'] for row in self.hubctl('entities', 'order', *flags)]

    def begin_rebuild(self, *flags):
        command = self.command('--json', 'views', 'rebuild', 'order', *flags)
        rebuild = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(rebuild.kill)
        eventually(self.views)
        return rebuild

    def test_a_rebuild_gives_up_without_nodes_and_the_next_one_does_the_rest(self):
        self.start_orders()
        self.import_without_views(2000)
        rebuild = self.begin_rebuild('--timeout=2s')
        self.stop_all()
        answer = json.loads(rebuild.communicate(timeout=60)[0])
        self.assertEqual((rebuild.returncode, answer['gone']), (1, 0))
        self.assertGreater(answer['remaining'], 0)
        self.start_orders('--max_active_entities=40')  # fewer than a rebuild has open
        self.assertLess(self.rebuild('--rate=100000'), 2000)
        self.assertEqual(len(self.listed('--view')), 2000)

    def test_a_rebuild_survives_its_node_and_hubctl_lists_all_pages(self):
        self.start_orders()
        self.start_orders(name='b')
        self.import_without_views(1100)
        rebuild = self.begin_rebuild()
        self.processes['b'].kill()
        del self.addresses['b']
        answer, progress = rebuild.communicate(timeout=90)
        self.assertEqual((rebuild.returncode, json.loads(answer)['rebuilt']), (0, 1100), progress)
        self.assertIn(b' of 1100 views, 0 failed\n', progress)
        self.assertEqual(len(self.listed('--view')), 1100)
        self.assertEqual(len(self.listed('--where', 'limit=1', '--where=status=open', '--where=note')), 550)
        for prefix, count in ('10', 100), ('0007', 1), ('é', 0), ('', 1100):
            self.assertEqual(len(self.listed('--view', '--prefix', prefix)), count)
        self.assertRegex(self.run_tool('hubctl', 'entities', 'order', '--where', 'limit=1'),
                         r'^ID +VIEW\norder/0001 +\{"cents":0,')

    def test_a_terminal_shows_a_bar(self):
        self.start_orders()
        self.import_without_views(3)
        with contextlib.ExitStack() as stack:
            screen, terminal = (stack.enter_context(open(end, 'r+b', 0)) for end in os.openpty())
            answer = subprocess.check_output(self.command('views', 'rebuild', 'order'), stderr=terminal)
            self.assertEqual(answer, b'3 rebuilt\n')
            self.assertRegex(screen.read(1000), rb'\.\.\] \d of 3 views')

    def test_usage_and_completion(self):
        self.start_orders()
        for error, words in {'rebuild TYPE': 'views drop order', 'from 1': 'views rebuild order --rate 0',
                             'FIELD=VALUE': 'entities order --where =1', 'odrer': 'views rebuild odrer',
                             'twice': 'entities order --where note --where note=1',
                             'it has: cents': 'entities order --where colour=red',
                             '--state': 'entities order --view --state'}.items():
            self.assert_fails(2, error, *words.split())
        for words, offered in (['r'], 'rebuild'), (['rebuild', 'o'], 'order'):
            program, *rest = self.command('views', *words)
            eventually(lambda: offered in subprocess.check_output([program, 'complete', *rest], text=True))

    def test_openapi_describes_the_view(self):
        self.start_orders()
        query = self.http('GET', 'openapi.json').value['paths']['/v1/views/order']['get']
        self.assertEqual([one['name'] for one in query['parameters'] if 'name' in one],
                         ['cents', 'customer', 'view.limit', 'note', 'seal', 'status'])
        page = query['responses']['200']['content']['application/json']['schema']
        self.assertEqual(page['properties']['rows']['items']['properties']['view']['title'], 'OrderView')

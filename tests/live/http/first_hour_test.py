"""Queries by metadata, and the warnings that save a new user from losing data."""

import subprocess

import processhub
import processhub_shared
from nodes import eventually, plugin
from orders import OrdersTest


class FirstHourTest(OrdersTest):
    def start_counters(self, sections='', *flags):
        config = self.folder / 'config'
        config.write_text(sections)
        self.start('a', plugin('counter'), plugin('checkout'), f'--config={config}', *flags)

    def warnings(self, *words):
        return subprocess.run(self.command(*words), capture_output=True, text=True, timeout=30,
                              check=True).stderr

    def test_metadata_is_queried_unless_it_is_masked(self):
        self.start_counters('', '--masked=password')
        self.hubctl('start', 'c', '--count', '3', '--type', 'counter')
        self.hubctl('metadata', 'c-0', 'team=a=b', 'tier=1', 'password=secret')
        self.hubctl('metadata', 'c-2', 'team=a=b')
        ids = lambda children: [child['id'] for child in children]  # noqa: E731
        self.assertEqual(ids(self.hubctl('list', '--metadata', 'team=a=b')), ['c-0', 'c-2'])
        self.assertEqual(ids(self.hubctl('list', '--metadata', 'team=a=b', '--metadata', 'tier=1')), ['c-0'])
        self.assertEqual(self.hubctl('list', '--metadata', 'tier='), [])
        self.assert_fails(2, 'is not KEY=VALUE', 'list', '--metadata', 'team')
        with processhub_shared.SharedClient([self.addresses['a']]) as shared:
            self.assertEqual(ids(shared.list(metadata={'tier': '1'}).result()), ['c-0'])
        with processhub.Client([self.addresses['a']]) as client:
            self.assertEqual(ids(client.list(metadata={'tier': '1'})), ['c-0'])
            for guess in 'secret', 'wrong':
                self.assert_fails(1, "'password' is masked", 'list', '--metadata', f'password={guess}')
                with self.assertRaisesRegex(processhub.Error, 'masked'):
                    client.list(metadata={'password': guess})

    def test_a_send_that_nobody_will_handle_warns(self):
        self.start_counters('[entity.counter]\ndurable = false\n')
        self.hubctl('start', 'plain', '--type', 'counter')
        for id, why in {'stok/1': "no node declares the entity type 'stok'",
                        'counter/1': "'counter' is not durable",
                        'stock/': 'is empty', 'plain': "the child 'plain' is not durable",
                        'later': 'there is no child'}.items():
            self.assertIn(why, self.warnings('send', id, 'restock'))
        self.assertEqual(self.warnings('send', 'stock/' + processhub.escape_key('green tea'), 'restock'), '')
        self.assertEqual(processhub.escape_key('Ann Lee/é%*'), 'Ann%20Lee%2Fé%25%2A')
        self.assertEqual([processhub.unescape_key(processhub.escape_key(text)) for text in ('', '%', 'é /')],
                         ['', '%', 'é /'])

    def test_an_erase_says_what_it_erases_and_a_prefix_spares_entities(self):
        self.start_counters()
        self.hubctl('start', 'top', '--type', 'counter')
        self.hubctl('start', 'middle', '--type', 'counter', '--parent', 'top')
        self.hubctl('start', 'books', '--type', 'counter', '--parent', 'middle', '--durable')
        self.assertIn("erases the stored state of the durable descendant 'books'",
                      self.warnings('erase', 'top'))
        self.hubctl('call', 'stock/tea', 'restock', '{"count": 2}')
        self.assertGreater(self.hubctl('lookup', 'stock/tea')['stored']['revision'], 0)
        with processhub.Client([self.addresses['a']]) as client:
            self.assertEqual(client.request('stop', 5, prefix='stock/', limit=1)['children'], [])
        self.assertEqual(len(self.hubctl('entities', 'stock')), 1)

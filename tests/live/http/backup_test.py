"""Idempotency keys and views in exports and imports."""

import copy
import json

from orders import OnPostgresql, OrdersTest


def line_with(lines, name, value='order/1'):
    return next(line for line in lines if line.get(name) == value)


class BackupTest(OrdersTest):
    def setUp(self):
        super().setUp()
        self.start_orders()
        self.add(5, 'paid')
        self.put('order/2', customer='\\u0000 é', limit=2**62)
        self.put('order/3', status='archived')

    def export(self):
        return [json.loads(line) for line in self.run_tool('hubctl', 'export').splitlines()]

    def switch_store(self):
        self.stop_all()
        self.store = self.new_store()

    def restore(self, lines):
        self.switch_store()
        self.start_orders()
        return self.hubctl('import', self.file_of(lines))

    def test_keys_and_views_are_restored(self):
        self.hubctl('start', 'standing', '--type', 'order', '--durable')
        refused = self.add(0, b'\xff').value
        self.add(1, 'paid', 'send', 'nobody')
        for id in 'order/1', 'standing':
            self.add(2, id=id)
        views, lines = self.views(), self.export()
        key = line_with(lines, 'answer', 5)
        lines += [{**key, 'key': str(n // 3), 'caller': f'token:{n % 3}'} for n in range(1100)]  # two pages
        imported = self.restore(lines)
        self.assertEqual((imported['keys'], imported['views']), (1103, 3))
        self.assertNotIn('outdated_views', imported)
        self.assertCountEqual(*([json.dumps(line, sort_keys=True) for line in some if 'revision' not in line]
                                for some in (lines, self.export())))
        self.assertEqual((self.views(), self.rebuild()), (views, 1))
        self.assertEqual((self.add(5, 'paid').value, self.add(0, b'\xff').value), (5, refused))
        self.assertEqual(self.add(1, 'paid', 'send', 'nobody').status, 202)
        self.assertEqual(len(self.hubctl('messages')), 1)

    def test_an_entity_keeps_the_time_from_which_its_expiry_counts(self):
        lines = self.export()
        line_with(lines, 'entity')['saved_us'] = 1_700_000_000_000_000
        self.restore(lines)
        self.assertEqual(line_with(self.export(), 'entity')['saved_us'], 1_700_000_000_000_000)

    def test_the_callers_of_sent_messages_are_restored(self):
        self.stop_all()
        self.start_orders(self.tokens(x='user_header = X-User\nrights = call'))
        for path in 'nobody/add', 'order/1/add?after=1h':
            self.assertEqual(self.http('POST', f'send/{path}', token='x', **{'X-User': 'a"b'}).status, 202)
        self.restore(self.export())
        self.assertEqual([line['origin'] for line in self.export() if 'to' in line],
                         [{'token': 'x', 'user': 'a"b'}] * 2)

    def test_no_edit_leaves_a_wrong_view_unnoticed(self):
        older = line_with(self.export(), 'entity', 'order/2')
        self.put('order/2', customer='newer')
        original = self.export()
        edits = [(1, lambda: line_with(lines, 'entity')['state']['head'].update(customer='edited')),
                 (1, lambda: line_with(lines, 'entity', 'order/3')['state']['head'].update(status=0)),
                 (3, lambda: line_with(lines, 'entity', 'order/2').update(older)),
                 (3, lambda: line_with(lines, 'entry_of_entity').update(value=9)),
                 (3, lambda: line_with(lines, 'view_of')['view'].update(cents=9)),
                 (3, lambda: lines.remove(line_with(lines, 'view_of'))),
                 (2, lambda: lines.remove(line_with(lines, 'entity', 'order/2')))]
        for number, (outdated, edit) in enumerate(edits):
            with self.subTest(number):
                lines = copy.deepcopy(original)
                edit()
                self.assertEqual(self.restore(lines)['outdated_views'], outdated)
                self.assertEqual(self.rebuild(), outdated)
                states = {row['id']: self.post('a', f'call/{row["id"]}/get')
                          for row in self.hubctl('entities', 'order')}
                self.assertEqual(self.views(),
                                 {id: state for id, state in states.items() if state['status'] != 'archived'})

    def test_a_wrong_line_is_named_and_nothing_is_imported(self):
        lines = self.export()
        key, view = line_with(lines, 'key_of'), line_with(lines, 'view_of')
        self.switch_store()
        self.start_orders()
        for error, line in [('earlier line', key), ('earlier line', view),
                            ('255 bytes', key | {'key': 'k' * 256}), ('255 bytes', key | {'key': ''}),
                            ('receiver', key | {'key_of': 'a\0'}), ('caller', key | {'caller': '\0'}),
                            ('request', key | {'request': 'f' * 16}), ('code', key | {'code': 'bad'}),
                            ('expires', key | {'expires_us': -1}), ('64 KiB', key | {'answer': 'a' * 70000}),
                            ('object', view | {'view': []}), ('zero byte', view | {'view': {'\\\0': 1}}),
                            ('16 KiB', view | {'view': {'a': 'a' * 17000}})]:
            self.assert_fails(2, f':{len(lines) + 1}: .*{error}', 'import', self.file_of([*lines, line]))
        self.assertEqual(self.export(), [])
        for _ in range(2):  # the second time, the store has the key
            self.assertEqual(self.hubctl('import', self.file_of([key | {'key': '\0'}]))['keys'], 1)

    def test_format_2_refuses_keys_and_still_exports_and_resets(self):
        file = self.file_of(self.export())
        self.switch_store()
        self.fill_with_format(2)
        self.start_orders()
        self.assert_fails(1, 'nothing was imported.*format 3', 'import', file)
        self.hubctl('reset', 'order/1', '--yes')
        self.assertTrue(self.export())


class PostgresqlBackupTest(OnPostgresql, BackupTest):
    pass

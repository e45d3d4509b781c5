"""What an operator sees of sent messages and reminders, and does with them."""

import json

from nodes import NodesTest, eventually, python_host


class StoredWorkTest(NodesTest):
    def setUp(self):
        super().setUp()
        (self.folder / 'config').write_text('[entity.clerk]\ndurable = true\n')
        self.start('a', python_host('tests/live/http/clerk_worker.py'), f'--config={self.folder}/config',
                   '--shutdown_timeout=1s')

    def give(self, verb, name, file, **fields):
        body = json.dumps({'path': str(self.folder / file), **fields})
        self.run_tool('hubctl', verb, 'clerk/1', name, body)

    def state(self):
        return self.hubctl('call', 'clerk/1', 'get')

    def tags(self, *flags):
        lines = self.run_tool('hubctl', 'messages', *flags).splitlines()
        return [line.split()[0] for line in lines if 'clerk/1' in line]

    def test_a_message_that_is_dropped_in_its_handler_is_undone_and_is_no_loss(self):
        for name in 'dropped', 'kept':
            self.give('send', 'wait_for', name)
        eventually((self.folder / 'dropped.begun').exists)
        self.run_tool('hubctl', 'messages', 'drop', self.tags()[0])
        for name in 'dropped', 'kept':
            (self.folder / name).touch()
        eventually(lambda: not self.tags())
        self.assertEqual(self.state(), ['kept'])
        self.assertNotIn('store_went_back', self.doctor())

    def test_the_log_and_doctor_name_a_handler_that_blocks_and_a_reminder_that_waits(self):
        self.give('call', 'plan', 'any', message='newer')
        eventually(lambda: 'reminders_need_upgrade' in self.doctor())
        self.give('cast', 'wait_for', 'gate')
        eventually(lambda: 'handler_blocks' in self.doctor())
        self.assertRegex(self.log('a'), "handler 'wait_for' has not answered.*ph::reentrant")
        (self.folder / 'gate').touch()
        self.assertEqual(self.state(), ['gate'])
        self.assertNotIn('handler_blocks', self.doctor())

    def test_a_stop_ends_a_sent_handler_that_blocks_its_thread(self):
        self.give('send', 'hang', 'begun')
        eventually((self.folder / 'begun').exists)
        self.run_tool('hubctl', '--timeout=20s', 'erase', 'clerk/1')
        self.assertEqual((len(self.tags()), len(self.tags('--dead'))), (0, 1))

    def test_a_dead_reminder_is_retried_with_its_call_id(self):
        self.give('call', 'plan', 'permit', message='require')
        tags = eventually(lambda: 'is a dead letter' in self.log('a') and self.tags('--dead'), limit=70)
        self.assertRegex(self.log('a'), "reminder's message 'require' has failed.*the file is missing")
        (self.folder / 'permit').touch()
        self.run_tool('hubctl', 'messages', 'retry', '--dead', '--message', 'require')
        self.assertEqual(eventually(self.state), tags)

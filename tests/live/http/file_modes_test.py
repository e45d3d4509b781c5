"""Files with users' data are closed to the other users of the machine, whatever the umask is."""

import os
import subprocess

from nodes import BUILD
from orders import OrdersTest

FILES = [name + end for name in ('store', 'crashes', 'registry') for end in ('', '-wal', '-shm')]


class FileModesTest(OrdersTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0))
        self.store = f'sqlite:{self.folder}/store'
        self.flags = f'--crash_file={self.folder}/crashes', f'--registry_file={self.folder}/registry'

    def mode(self, name):
        return oct((self.folder / name).stat().st_mode & 0o777)

    def hubd(self, *flags):
        return subprocess.run([BUILD / 'hubd', '--listen=tcp://127.0.0.1:0', '--hub.id',
                               self.folder.name, *flags], capture_output=True, text=True, timeout=20)

    def test_new_files_are_private_and_old_ones_keep_only_their_group(self):
        self.start_orders(*self.flags)
        self.add(5)
        self.assertEqual({name: self.mode(name) for name in FILES}, dict.fromkeys(FILES, '0o600'))
        self.processes['a'].kill()
        self.stop_all()
        for name in FILES:
            (self.folder / name).chmod(0o644)
        self.assertEqual(self.hubd('--check', '--store', self.store, *self.flags).returncode, 0)
        self.assertEqual(self.mode('store'), '0o644')
        self.start_orders(*self.flags)
        self.assertEqual(self.add(1).value, 6)
        self.assertEqual({name: self.mode(name) for name in FILES}, dict.fromkeys(FILES, '0o640'))

    def test_a_group_can_still_read_a_store_that_was_closed(self):
        self.start_orders()
        self.stop_all()
        (self.folder / 'store').chmod(0o644)
        self.start_orders()
        self.assertEqual([self.mode(name) for name in FILES[:3]], ['0o640'] * 3)

    def test_the_target_of_a_link_and_a_prepared_file_become_private(self):
        (self.folder / 'store').symlink_to('target')
        (self.folder / 'registry').touch()
        self.start_orders(*self.flags)
        for name in 'target', 'target-wal', 'registry', 'registry-wal':
            self.assertEqual(self.mode(name), '0o600', name)

    def test_a_file_of_another_program_keeps_its_mode(self):
        (self.folder / 'store').write_text('not a database\n' * 100)
        for flag in f'--store={self.store}', f'--registry_file={self.folder}/store':
            self.assertEqual((self.hubd(flag).returncode, self.mode('store')), (2, '0o666'))

    def test_an_export_is_private_unless_its_file_was_given_a_group(self):
        self.start_orders()
        self.add(5)
        (self.folder / 'for_group').touch(0o640)
        for name, mode in ('new', '0o600'), ('for_group', '0o640'):
            with open(self.folder / name, 'w') as file:
                subprocess.run(self.command('export'), stdout=file, check=True)
            self.assertIn('order/1', (self.folder / name).read_text())
            self.assertEqual(self.mode(name), mode)

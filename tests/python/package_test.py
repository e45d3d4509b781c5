"""The names of the client, which the package imports on first use, and the example."""

import pickle
import subprocess
import sys
import unittest

from support import ENVIRONMENT, ROOT
import processhub


class PackageTest(unittest.TestCase):
    def test_the_client_names_are_attributes(self):
        names = {'Client', 'Error', 'TopicMessage', 'to_datetime', 'CODES', 'IDLE_LIMIT', 'pack', 'worker'}
        imported = {}
        exec('from processhub import *', imported)
        self.assertLessEqual(names, imported.keys())
        self.assertNotIn('client', imported)
        self.assertLessEqual(names, set(dir(processhub)))
        self.assertFalse(hasattr(processhub, 'nothing'))

    def test_an_error_can_be_pickled(self):
        data = pickle.dumps(processhub.Error.of('overdrawn', 'too low'))
        self.assertNotIn(b'processhub.errors', data)
        self.assertEqual(pickle.loads(data).reason, 'overdrawn')

    def test_each_module_can_be_the_first_import(self):
        for module in 'processhub_shared', 'processhub_session', 'processhub_dispatch', 'processhub.testing':
            with self.subTest(module):
                subprocess.run([sys.executable, '-c', f'import {module}'], env=ENVIRONMENT, check=True)

    def test_the_example(self):
        done = subprocess.run([sys.executable, ROOT / 'examples/tally/tally_test.py'], env=ENVIRONMENT,
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

"""Bad input of any size gets a quick refusal, and takes little memory."""

import re
import struct
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

import processhub
from nodes import BUILD, NodesTest, plugin
from processhub_session import CONTROL, pack

SIZE = 20 << 20
NILS = b'\xdd' + struct.pack('>I', SIZE) + b'\xc0' * SIZE  # decoded, they take 24 times their size


class BadInputTest(NodesTest):
    def start_counter(self):
        self.start('a', plugin('counter'))
        client = self.enterContext(processhub.Client(self.addresses['a']))
        client.start({'id': 'c', 'type': 'counter'})
        return client

    def peak_of_node(self):
        status = Path(f'/proc/{self.processes["a"].pid}/status').read_text()
        return int(re.search(r'VmHWM:\s*(\d+)', status)[1]) << 10

    def test_millions_of_values_that_fit_no_field_are_not_decoded(self):
        client = self.start_counter()

        def ask(verb):
            return client._ask(CONTROL, 60, lambda number: pack([number, verb, NILS]))

        self.assertRaises(processhub.Error, client.call_raw, 'c', 'add', pack('x' * SIZE), 60)
        usual = self.peak_of_node()
        for message in 'add', 'ph.send', 'ph.find', 'ph.publish':
            self.assertRaisesRegex(processhub.Error, 'fit no field', client.call_raw, 'c', message, NILS, 60)
        self.assertRaises(processhub.Error, client.call_raw, 'c', 'ph.keyed', NILS, 60)
        for verb in 'status', 'start', 'subscribe', 'publish':
            self.assertRaisesRegex(processhub.Error, f'^invalid: {verb}: .* fit no field', ask, verb)
        self.assertLess(self.peak_of_node() - usual, 18 * SIZE)  # ASan keeps 256 MiB of freed memory
        self.assertEqual(client.call('c', 'add', {'by': 1}), {'total': 1})

    def test_a_body_in_another_encoding_is_refused_by_its_name(self):
        self.start_counter()
        for codec, name in ('utf-16', 'UTF-16'), ('utf-16-be', 'UTF-16'), ('utf-32-le', 'UTF-32'):
            request = urllib.request.Request(f'{self.urls["a"]}/v1/call/c/add', '{"by":1}'.encode(codec),
                                             {'Content-Type': 'application/json'})
            with self.assertRaises(urllib.error.HTTPError) as raised:
                urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=20)
            with raised.exception as answer:
                self.assertEqual(answer.code, 400)
                self.assertIn(f'expected JSON in UTF-8, not in {name}', answer.read().decode())

    def test_hubctl_refuses_an_endless_input_at_its_first_line(self):
        self.start('a')
        for words in ['import'], ['start', '--file', '-']:
            with subprocess.Popen(['yes'], stdout=subprocess.PIPE) as endless:
                done = subprocess.run([BUILD / 'hubctl', '--connect', self.addresses['a'], *words],
                                      stdin=endless.stdout, capture_output=True, text=True, timeout=60)
            self.assertIn("standard input:1: expected a JSON object in braces, not 'y'", done.stderr)

    def test_an_endless_key_file_is_refused(self):
        self.start('a')
        self.assertRaisesRegex(processhub.Error, 'has no `public`', processhub.Client, self.addresses['a'],
                               key_file='/dev/zero')

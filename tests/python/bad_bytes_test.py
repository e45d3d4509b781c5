"""Bytes that are not UTF-8 in keys and topics, and answers that are not msgpack."""

import random
import unittest

import support  # noqa: F401
import processhub
from processhub.encoding import decode_answer


def text_of(data):
    return data.decode(errors='surrogateescape')


class KeyTest(unittest.TestCase):
    def test_keys_are_those_of_cpp(self):  # as in tests/unit/core/subscriptions_test.cpp
        for data, key in [(b'\xff', '%FF'), (b'\xc3\xa9', '\xe9'), (b'\xc3\xa9 \xe9', '%C3%A9%20%E9'),
                          (b'\xed\xa0\x80', '%ED%A0%80'), (b'a\\-+\n', 'a%5C-+%0A'), (b'', '%')]:
            self.assertEqual(processhub.escape_key(text_of(data)), key)
            self.assertEqual(processhub.unescape_key(key), text_of(data))
        self.assertEqual(processhub.unescape_key('%4%zz%c3%a9%'), '%4%zz\xe9%')

    def test_any_bytes_give_utf8_and_come_back(self):
        generator = random.Random(1)
        for _ in range(2_000):
            text = text_of(bytes(generator.choices(b'a.%4 \xc3\xa9\xff\x00', k=generator.randrange(5))))
            key, part = processhub.escape_key(text), processhub.escape_topic_part(text)
            self.assertNotIn(b' ', (key + part).encode())
            self.assertEqual(processhub.unescape_key(key), text)
            self.assertEqual(processhub.unescape_topic_part(part), text)


class RefusalTest(unittest.TestCase):
    def test_an_answer_that_is_not_msgpack_is_a_short_error(self):
        for answer in b'\xc1', b'\x01' + b'x' * 100_000:
            with self.assertRaises(processhub.Error) as raised:
                decode_answer(answer)
            self.assertEqual((raised.exception.code, raised.exception.delivered), ('no_reply', 'yes'))
            self.assertRegex(raised.exception.text, '^the answer is not valid msgpack: .{5,99}$')

"""Tests how cases are listed and selected, and what they need."""
import unittest

import quick
from cases import all_cases, cases_in
from needs import needs


class SuiteTest(unittest.TestCase):
    def test_reads_each_form_of_a_case(self):
        text = 'TEST_CASE(\n "a, \\"b\\" "\n "{c}") {}\nTEST_CASE_FIXTURE(F, "d" * doctest::skip(x)) {}'
        self.assertEqual([case.title for case in cases_in('file', text)], ['a, "b" {c}', 'd'])

    def test_refuses_a_case_that_it_cannot_name(self):
        for text in 'TEST_CASE(kName) {}', 'TEST_CASE_TEMPLATE("a", T, int) {}':
            with self.assertRaisesRegex(ValueError, 'file:1'):
                list(cases_in('file', text))

    def test_each_entry_of_the_lists_names_a_case(self):
        names = [case.name for case in all_cases()]
        for start in *quick.LONG, *(f'live/{title}' for title in quick.LIVE):
            self.assertTrue(any(name.startswith(start) for name in names), start)

    def test_unit_tests_need_only_their_program(self):
        names = [case.name for case in all_cases() if case.label == 'unit']
        self.assertEqual(needs(names), ({'unit_tests'}, set(), set()))

    def test_a_live_test_needs_what_its_helpers_start(self):
        targets, _, servers = needs(['live/postgresql: calls wait while it restarts, and none fails'])
        self.assertLessEqual({'live_tests', 'hubd', 'plugin_ledger', 'example_ledger'}, targets)
        self.assertIn('initdb', servers)
        self.assertNotIn('plugin_bank', targets)


if __name__ == '__main__':
    unittest.main()

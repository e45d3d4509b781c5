"""Shows that every rule of api_pages.py fails on a bad sample and is silent on a good one, and that
Doxygen's input links to the entries."""
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import api_pages

ROOT = Path(__file__).resolve().parents[2]
HEADER = '''
class Hub;
class HubAccess { public: void of_another_class(); };
class PROCESSHUB_API Hub {
  void private_by_default();
 public:
  static constexpr ms kPatience{5'000};
  using Handler = std::function<void(int)>;
  struct Nested { public: void of_nested(); private: int hidden; };
  explicit Hub(int);
  Hub& operator=(Hub&&) noexcept;
  ~Hub();
  static Result<Hub> start(Config config = {});  // private: void in_comment();
  template <class R = Deduced, class M>
  Future<Answer<R, M>> call(const M& message) { if (message) { return in_body("}"); } }
  Future<Bytes> call(Bytes body);
 protected:
  virtual void for_subclasses() {}
 public:
  virtual const std::string& id() const = 0;
 private:
  void call_then();
};
void outside();
'''
ERRORS = '* **Errors:** none.\n'
THREAD = '* **Thread:** any.\n'


def entry(*functions: str, fields: str = ERRORS + THREAD) -> str:
    heading = ', '.join(f'`{function}`' for function in functions)
    signatures = ', '.join(f'`void {function}<R>(id)`' for function in functions)
    return f'### {heading}\n\n{signatures}\n\nIts effect.\n\n{fields}\n'


class Headers(unittest.TestCase):
    def test_only_public_functions_count(self) -> None:
        self.assertEqual(api_pages.public_functions(HEADER, 'Hub'), {'start', 'call', 'id'})

    def test_a_class_that_cannot_be_read_is_an_error(self) -> None:
        with self.assertRaisesRegex(ValueError, 'does not define'):
            api_pages.public_functions(HEADER, 'Client')
        with self.assertRaisesRegex(ValueError, 'base class'):
            api_pages.public_functions('class Hub final : public Base {};', 'Hub')


class Pages(unittest.TestCase):
    def check(self, page: str, *expected: str) -> None:
        self.assertEqual(list(api_pages.page_problems('Hub', {'call', 'cast'}, page)), list(expected))

    def test_complete(self) -> None:
        self.check('# Hub\n\n## Messages\n\n' + entry('call') + entry('cast').rstrip())
        self.check(entry('call', 'cast'))

    def test_missing_entry(self) -> None:
        self.check(entry('call') + 'See `cast(id)`.\n', 'Hub::cast has no entry')

    def test_duplicate_entry(self) -> None:
        self.check(entry('call', 'cast') + entry('cast'), 'Hub::cast has several entries')

    def test_unknown_function(self) -> None:
        self.check(entry('call', 'cast', 'gone'), 'Hub::gone has an entry, but is not a public function')

    def test_heading_without_function(self) -> None:
        self.check(entry('call', 'cast') + '### gone\n', 'the heading "gone" names no function of Hub')

    def test_missing_signature(self) -> None:
        self.check(entry('call', 'cast').replace('void cast', 'void broadcast'),
                   'the entry of Hub::cast lacks its signature')

    def test_missing_or_empty_field(self) -> None:
        for fields, field in ((THREAD, 'Errors'), (ERRORS, 'Thread'), ('* **Errors:**\n' + THREAD, 'Errors')):
            self.check(entry('call', fields=fields) + entry('cast'),
                       f'the entry of Hub::call lacks "* **{field}:** ..."')

    def test_an_entry_ends_at_the_next_section(self) -> None:
        self.check(entry('call') + entry('cast', fields=ERRORS) + '## More\n\n' + THREAD,
                   'the entry of Hub::cast lacks "* **Thread:** ..."')

    def test_each_group_needs_an_example(self) -> None:
        page = ('## Rules\n\n## Calls\n\n```cpp\nint i;\n```\n\n' + entry('call')
                + '## Casts\n\n```sh\nls\n```\n\n' + entry('cast'))
        self.assertEqual(list(api_pages.groups_without_example(page)), ['the group "Casts" has no example'])


class Doxygen(unittest.TestCase):
    def test_each_class_and_function_links_to_the_manual(self) -> None:
        for name, header, page in api_pages.CLASSES:
            path = ROOT / api_pages.HEADERS / header
            command = [sys.executable, '-B', str(ROOT / 'tools/docs/doxygen_filter.py'), str(path)]
            filtered = subprocess.check_output(command, text=True)
            link = rf'href="\.\./reference/{Path(page).stem}\.html'
            self.assertRegex(filtered, rf'{link}".*\bclass .*\b{name} ')
            linked = {function for anchor in re.findall(rf'{link}#([\w-]+)"', filtered)
                      for function in anchor.split('-')}
            self.assertEqual(linked, api_pages.public_functions(path.read_text(encoding='utf-8'), name))


class Program(unittest.TestCase):
    def run_with(self, functions: str) -> subprocess.CompletedProcess[str]:
        with tempfile.TemporaryDirectory() as root:
            for folder in (api_pages.HEADERS, api_pages.PAGES):
                Path(root, folder).mkdir(parents=True)
            for name, header, page in api_pages.CLASSES:
                Path(root, api_pages.HEADERS, header).write_text(f'class {name} {{ public: {functions} }};')
                Path(root, api_pages.PAGES, page).write_text(entry('call'))
            command = [sys.executable, '-B', api_pages.__file__, root]
            return subprocess.run(command, capture_output=True, text=True)

    def test_exit_code(self) -> None:
        self.assertEqual(self.run_with('void call();').returncode, 0)
        failed = self.run_with('void call(); void key();')
        self.assertEqual(failed.returncode, 1)
        self.assertIn('docs/reference/context.md: WorkerContext::key has no entry', failed.stdout)


if __name__ == '__main__':
    unittest.main()

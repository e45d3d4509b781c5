"""The checks of the manual fail when a link is broken or a tutorial step does not do what its page shows."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import docs
import tutorial
from precompiled import cached, with_precompiled

LINKS = Path(__file__).resolve().parents[2] / "tools/docs/links.py"


class Checks(unittest.TestCase):
    def links_work(self, link):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "a.md").write_text(f"[text]({link})\n", encoding="utf-8")
            Path(folder, "b.md").write_text("# Is it `on`?\n```sh\n# comment\n```\n", encoding="utf-8")
            return subprocess.run([sys.executable, LINKS, folder], capture_output=True).returncode == 0

    def step_works(self, console):
        with tempfile.TemporaryDirectory() as folder:
            steps = tutorial.follow([("page", "console", console)], Path(folder), "c++", Path(folder))
            return all(outcome.returncode == 0 for _, outcome in steps)

    def test_links(self):
        self.assertTrue(self.links_work("b.md#is-it-on"))
        for broken in ("c.md", "b.md#comment", "#is-it-on"):
            self.assertFalse(self.links_work(broken), broken)

    def test_tutorial(self):
        self.assertTrue(self.step_works("$ echo a   b c\na ... c\n"))
        self.assertFalse(self.step_works("$ echo 98\n100\n"))
        self.assertFalse(self.step_works("$ false\n"))

    def test_a_shown_config_file_must_equal_the_example(self):
        root = LINKS.parents[2]
        [(_, shown)] = docs.blocks(root / "README.md", "ini")
        self.assertFalse(docs.differs_from_example(root, shown))
        self.assertTrue(docs.differs_from_example(root, shown + "weight = 2\n"))

    def test_the_readme_runs_the_monitor_in_the_shell_of_its_nodes(self):
        [(_, script)] = docs.scripts(LINKS.parents[2] / "README.md")
        self.assertRegex(script, r"(?s)hubd --config \S+examples/counter/node\.ini.*\./zmq-monitor ")

    def test_a_cached_precompiled_header_follows_a_changed_comment(self):
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            compiler = ["env", f"CCACHE_DIR={folder}/cache", *cached("c++", folder, folder), f"-I{folder}"]
            for comment in ("old", "newer"):
                (folder / "one.hpp").write_text(f"#pragma once\nstruct A {{}};  // {comment}\n", "utf-8")
                (folder / "page.cpp").write_text(f"#include <one.hpp>\nA {comment};\n", "utf-8")
                command = with_precompiled(compiler, folder, "one.hpp")
                compiled = subprocess.run([*command, "-c", folder / "page.cpp", "-o", folder / "page.o"])
                self.assertEqual(compiled.returncode, 0, comment)


unittest.main()

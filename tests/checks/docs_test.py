"""The checks of the manual fail when a link is broken or a tutorial step does not do what its page shows."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import tutorial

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


unittest.main()

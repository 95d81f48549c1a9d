"""Builds small manuals with the real configuration."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
PAGES = {
    "README.md": "# Manual\n\n## Start\n\n- [Second](b.md)\n- [First](a.md), like [b](b.md)\n\n## Inside\n\n- [Why](why/README.md)\n",
    "a.md": "# A\n\n[to b](b.md#b--c), [script](../benches/run.sh)\n",
    "b.md": "# B & C\n",
    "why/README.md": "# Why\n\n| page |\n|---|\n| [one.md](one.md) |\n",
    "why/one.md": "# One reason\n",
    "old.md": "This page has moved to [a.md](a.md).\n",
}


class Manual(unittest.TestCase):
    def build(self, changes, source_url=""):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in (PAGES | changes).items():
            (folder / "docs" / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / "docs" / name).write_text(text)
        (folder / "mkdocs.yml").write_text(f"INHERIT: {HERE}/mkdocs.yml\ndocs_dir: docs\nhooks: [{HERE}/site_hooks.py]\n")
        result = subprocess.run([sys.executable, "-B", "-m", "mkdocs", "build", "--strict"], cwd=folder, check=False, text=True,
                                capture_output=True, env=os.environ | {"HOLDALL_SOURCE_URL": source_url})
        return result, folder / "site"

    def test_the_navigation_follows_the_index_and_pointers_are_left_out(self):
        result, site = self.build({})
        self.assertEqual(result.returncode, 0, result.stderr)
        page = (site / "a.html").read_text()
        self.assertRegex(page, r"(?s)>Start<.*>Second<.*>First<.*>Inside<.*>Why<.*>One reason<")
        self.assertIn("script (<code>benches/run.sh</code>)", page)
        self.assertIn("One reason", (site / "search/search_index.json").read_text())
        self.assertFalse((site / "old.html").exists())

    def test_links_that_leave_the_manual_can_point_to_the_repository(self):
        _, site = self.build({}, "https://example.net/tree/")
        self.assertIn('href="https://example.net/tree/benches/run.sh"', (site / "a.html").read_text())

    def test_numbered_steps_keep_their_code_and_their_numbers(self):
        _, site = self.build({"a.md": "# A\n\nDo this:\n1. Run:\n\n       first\n\n   Wait.\n2. Stop.\n"})
        steps = r"<ol>\s*<li>\s*<p>Run:</p>\s*<pre><code>first\s*</code></pre>\s*<p>Wait.</p>\s*</li>\s*<li>\s*<p>Stop."
        self.assertRegex((site / "a.html").read_text(), steps)

    def test_an_unlisted_page_and_a_dead_anchor_fail_the_build(self):
        for changes, named in [({"c.md": "# C\n"}, "c.md"), ({"b.md": "# Renamed\n"}, "#b--c")]:
            result, _ = self.build(changes)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(named, result.stderr)


if __name__ == "__main__":
    unittest.main()

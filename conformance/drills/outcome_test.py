"""Tests of the table of results."""

import pathlib
import tempfile
import unittest

from outcome import Outcome
from outcome import counts
from outcome import write_report
from recipes import RECIPES


class Report(unittest.TestCase):
    def test_every_row_has_all_columns_and_a_failure_is_visible(self):
        outcomes = [Outcome("killed", "kill -9 | restart", 1, acknowledged=7),
                    Outcome("frozen", "fsfreeze", 1, faults=["a | b"], figures=["p99 8 ms"]),
                    Outcome("slow", "blkio", 1, not_run="needs root")]
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory, "report.md")
            write_report(path, outcomes, "One run.")
            text = path.read_text(encoding="utf-8")
        self.assertIn("1 passed, 1 failed, 1 skipped.\nOne run.", text)
        rows = [line for line in text.splitlines() if line.startswith("|")]
        self.assertEqual({line.count("|") for line in rows}, {10}, rows)
        self.assertIn("**failed**: a / b", text)
        self.assertIn("skipped: needs root", text)
        self.assertIn("p99 8 ms", outcomes[1].line())

    def test_a_fault_counts_even_if_the_test_could_not_go_on(self):
        outcome = Outcome("slow", "blkio", 1, faults=["lost"], not_run="needs root")
        self.assertEqual(counts([outcome]), "0 passed, 1 failed, 0 skipped")
        self.assertTrue(outcome.line().startswith("FAILED"))

    def test_the_page_has_every_recipe_and_no_other_row(self):
        page = pathlib.Path(__file__).resolve().parents[2] / "docs/durability.md"
        rows = [line.split("|")[1].strip() for line in page.read_text(encoding="utf-8").splitlines() if line.startswith("| ")]
        self.assertEqual(rows[1:], [recipe.name for recipe in RECIPES], "CONTRIBUTING.md says how to write the page again")


if __name__ == "__main__":
    unittest.main()

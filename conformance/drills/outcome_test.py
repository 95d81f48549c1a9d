"""Tests of the table of results."""

import contextlib
import dataclasses
import io
import pathlib
import tempfile
import unittest
from unittest import mock

import torture
from outcome import Outcome
from outcome import append_to_journal
from outcome import counts
from outcome import read_journal
from outcome import write_report
from recipes import RECIPES


class Report(unittest.TestCase):
    def test_every_row_has_all_columns_and_a_failure_is_visible(self):
        outcomes = [Outcome("killed", "kill -9 | restart", 1, acknowledged=7, kills=1200, parity=2),
                    Outcome("frozen", "fsfreeze", 1, faults=["a | b"], figures=["p99 8 ms"]),
                    Outcome("slow", "blkio", 1, not_run="needs root")]
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory, "report.md")
            write_report(path, [dataclasses.replace(outcome, run="today.") for outcome in outcomes])
            text = path.read_text(encoding="utf-8")
        self.assertIn("1 passed, 1 failed, 1 skipped.\n", text)
        self.assertIn("1,200 kills and 0 power cuts, of which 1,200 and 0 were with parity", text)
        self.assertIn("from one run: today.", text)
        self.assertRegex(text, r"(?s)## With copies.*\| frozen .*## With parity 2.*\| killed ")
        rows = [line for line in text.splitlines() if line.startswith("|")]
        self.assertEqual({line.count("|") for line in rows}, {10}, rows)
        self.assertIn("**failed**: a / b", text)
        self.assertIn("skipped: needs root", text)
        self.assertIn("p99 8 ms", outcomes[1].line())

    def test_a_continued_page_names_each_run_and_keeps_a_failure(self):
        with tempfile.TemporaryDirectory() as directory:
            journal, path = pathlib.Path(directory, "journal"), pathlib.Path(directory, "report.md")
            for outcome in [Outcome("frozen", "", 1, run="first.", faults=["lost"]), Outcome("slow", "", 1, not_run="needs root"),
                            Outcome("frozen", "", 2, run="second."), Outcome("killed", "", 2, run="second.")]:
                append_to_journal(journal, outcome)
            write_report(path, list(read_journal(journal).values()))
            text = path.read_text(encoding="utf-8")
        self.assertIn("1 passed, 1 failed, 0 skipped.\n", text)
        self.assertIn("- Run 1: first.\n- Run 2: second.", text)
        self.assertRegex(text, r"\| frozen .*failed\*\* in run 1: lost \|\n\| killed .* passed in run 2 \|")

    def test_a_continued_run_does_not_repeat_a_failure(self):
        name = RECIPES[0].name
        with tempfile.TemporaryDirectory() as directory:
            journal = pathlib.Path(directory, "journal")
            for recipe in RECIPES:
                append_to_journal(journal, Outcome(recipe.name, "", 1, faults=["lost"] * (recipe.name == name)))
            before = journal.read_text(encoding="utf-8")
            with (mock.patch("sys.argv", ["torture.py", "--short", "--parity=0", f"--journal={journal}"]), mock.patch("torture.janitor"),
                  mock.patch("torture.binary", return_value="false"), contextlib.redirect_stdout(io.StringIO()) as output):
                self.assertEqual(torture.main(), 1)
            self.assertEqual(journal.read_text(encoding="utf-8"), before)
        self.assertIn(f"FAILED  {name}:", output.getvalue())

    def test_a_fault_counts_even_if_the_test_could_not_go_on(self):
        outcome = Outcome("slow", "blkio", 1, faults=["lost"], not_run="needs root")
        self.assertEqual(counts([outcome]), "0 passed, 1 failed, 0 skipped")
        self.assertTrue(outcome.line().startswith("FAILED"))

    def test_the_page_has_every_recipe_and_no_other_row(self):
        page = pathlib.Path(__file__).resolve().parents[2] / "conformance/drills/durability.md"
        rows = [line.split("|")[1].strip() for line in page.read_text(encoding="utf-8").splitlines() if line.startswith("| ")]
        expected = [name for parity in torture.PARITIES for name in ["test", *(recipe.name for recipe in RECIPES if recipe.runs_with(parity))]]
        self.assertEqual(rows, expected, "CONTRIBUTING.md says how to write the page again")


if __name__ == "__main__":
    unittest.main()

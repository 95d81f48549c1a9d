"""Tests that the steps reach all tests of the repository, and that no Rust test passes by doing nothing."""

import pathlib
import re
import unittest

import rust
from schedule import choose
from steps import STEPS

ROOT = pathlib.Path(__file__).resolve().parents[2]
EVERYTHING = choose(STEPS, ["test", "extra"])
COMMANDS = "\n".join(step.command for step in EVERYTHING)

# A test function at the left margin, up to its closing brace.
TEST = re.compile(r"^#\[(?:\w+::)?test\b.*?^(?:async )?fn (\w+)(.*?)^\}", re.MULTILINE | re.DOTALL)
# `return` in an `if` or a `let … else` directly in the body. In a loop it ends a search, after its assertions.
EARLY_RETURN = re.compile(r"^    (?:let .* else \{ return\b|(?:if |let |else |\} else ).*\{\n(?:        \w+ln!.*\n)?        return\b)", re.MULTILINE)
# This returns after the test has passed in a process of its own.
OWN_PROCESS = "let Some(clock) = TestClock::take() else { return };"


def rust_sources():
    return [(path, path.read_text(encoding="utf-8")) for folder in ("src", "crates", "tests") for path in (ROOT / folder).rglob("*.rs")
            if "target" not in path.relative_to(ROOT).parts]


def early_returns(text):
    return [name for name, body in TEST.findall(text) if EARLY_RETURN.search(body.replace(OWN_PROCESS, ""))]


class Steps(unittest.TestCase):
    def test_steps_have_their_own_names_and_wait_for_earlier_steps_only(self):
        earlier = set()
        for step in STEPS:
            self.assertNotIn(step.name, earlier)
            self.assertLessEqual({*step.needs, *step.after}, earlier, step.name)
            earlier.add(step.name)

    def test_test_all_has_every_step(self):
        # The step `cargo` runs the same programs.
        self.assertEqual([step.name for step in STEPS if step not in EVERYTHING], ["soak", "tidy"])

    def test_only_the_slow_suites_have_the_optimised_server(self):
        self.assertNotIn("optimised", [step.name for step in choose(STEPS, ["test"])])
        self.assertEqual([step.name for step in choose(STEPS, ["replication"])], ["optimised", "replication"])

    def test_test_all_has_every_quick_suite_and_every_fault_of_the_fleet(self):
        quick = re.search(r"^quick=\((.*)\)", (ROOT / "conformance/run.sh").read_text(), re.MULTILINE)[1].split()
        self.assertLessEqual(set(quick), {step.name for step in EVERYTHING})
        faults = [name for path in (ROOT / "conformance/fleet").glob("*.py") for name in re.findall(r'Fault\("(\w+)"', path.read_text())]
        self.assertCountEqual(faults, re.findall(r"drill\.py --short --only (\w+)", COMMANDS))

    def test_a_step_provides_what_each_ignored_test_needs(self):
        provided = {"HOLDALL_TEST_POSTGRES", "HOLDALL_TEST_ON_ROOT", "HOLDALL_TEST_PEBBLE", *rust.VARIABLE.findall(COMMANDS)}
        for path, text in rust_sources():
            for reason in re.findall(r"^ *#\[ignore(.*)\]", text, re.MULTILINE):
                variables = set(rust.VARIABLE.findall(reason))
                self.assertTrue(reason, f"{path}: #[ignore] without a reason")
                self.assertLessEqual(variables, provided, path)
                self.assertTrue(variables or "needs" not in reason, f"{path}: name the variable of what the test needs")

    def test_no_rust_test_returns_early(self):
        found = [f"{path}: {name}" for path, text in rust_sources() for name in early_returns(text)]
        self.assertEqual(found, [], 'cargo prints "ok" for these tests; use #[ignore = "needs …: HOLDALL_TEST_…"]')

    def test_early_returns_are_found(self):
        for body in ["    let Some(x) = y() else { return };", "    if !x {\n        return;\n    }",
                     '    let Ok(x) = y else {\n        eprintln!("no");\n        return;\n    };']:
            self.assertEqual(early_returns(f"#[tokio::test]\nasync fn f() {{\n{body}\n}}\n"), ["f"], body)
        self.assertEqual(early_returns("#[test]\nfn f() {\n    loop {\n        if x {\n            return;\n        }\n    }\n}\n"), [])

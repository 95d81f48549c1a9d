"""Tests of the runners for Rust and for unittest, with real test programs."""

import contextlib
import io
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import results
import rust
import soak

PROGRAM = """
#[test] fn passes() {}
#[test] fn passes_too() {}
#[test] fn fails() { panic!("wrong ETag") }
#[test] #[should_panic] fn panics() { panic!() }
#[test] fn exits() { std::process::exit(0) }
#[test] fn aborts() { std::process::abort() }
#[test] fn hangs() { println!("waiting"); loop { std::thread::park() } }
#[test] #[ignore = "needs a server: HOLDALL_TEST_THERE"] fn served() {}
#[test] #[ignore = "needs a server: HOLDALL_TEST_AWAY"] fn unserved() { panic!() }
#[test] #[ignore = "a measurement"] fn measures() { panic!() }
"""

UNITTESTS = """
import unittest
class T(unittest.TestCase):
    def test_passes(self): print("ok      not a result")
    def test_fails(self):
        with self.subTest(): self.fail("wrong ETag")
    def test_skips(self): self.skipTest("needs root")
"""


def verdicts(output):
    lines = output.splitlines()
    found = results.parse(lines)
    assert results.defect(lines, found) is None, output
    return {result.name: (result.verdict.value, "\n".join(result.detail)) for result in found}


class Adapters(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_only_rust_tests_that_ran_to_their_end_pass(self):
        program, cases = self.folder / "program", self.folder / "cases"
        subprocess.run(["rustc", "--test", "-o", program, "-"], input=PROGRAM, text=True, check=True)
        cases.write_text("#!/bin/sh\necho 'test result: ok. 2 passed; 0 failed'\n")
        cases.chmod(0o755)
        artifacts = "\n".join(json.dumps({"executable": str(path), "profile": {"test": is_test}, "target": {"name": name, "kind": ["test"]}})
                              for path, name, is_test in [(program, "it", True), (cases, "crash", True), ("absent", "server", False)])
        tests = rust.discover(artifacts, '[[test]]\nname = "crash"\nharness = false')
        [hanging] = [test for test in tests if test.name == "it: hangs"]
        self.assertEqual(rust.attempt(hanging, 0.5)[0].detail[-1], "it did not end within 0.5 s")
        tests.remove(hanging)
        with mock.patch.dict(os.environ, HOLDALL_TEST_THERE="yes"), contextlib.redirect_stdout(io.StringIO()) as output:
            self.assertEqual(results.finish(rust.run(tests, 2, 120)), 1)
        found = verdicts(output.getvalue())
        self.assertEqual({name: verdict for name, (verdict, _) in found.items()}, {
            "crash: case 1": "ok", "crash: case 2": "ok", "it: passes": "ok", "it: passes_too": "ok", "it: panics": "ok", "it: served": "ok",
            "it: fails": "FAILED", "it: exits": "FAILED", "it: aborts": "FAILED", "it: unserved": "skipped", "it: measures": "skipped"})
        self.assertIn("wrong ETag", found["it: fails"][1])
        self.assertEqual(found["it: unserved"][1], "needs a server: HOLDALL_TEST_AWAY")

    def test_each_test_has_a_folder_of_its_own_which_is_deleted(self):
        for name in ("it: wire::a", "sweep: a"):
            code, output = rust.execute(rust.Test(name, ("sh", "-c", 'ls "$TMPDIR"; touch "$TMPDIR/left"; echo "$TMPDIR"')), 120)
            [folder] = output.split()
            self.assertEqual((code, os.path.exists(folder)), (0, False))

    def test_an_interrupted_run_ends_its_tests_and_deletes_their_files(self):
        named = self.folder / "named"
        hanging = rust.Test("sweep: hangs", ("sh", "-c", f'echo "$TMPDIR" >{named}.new; mv {named}.new {named}; sleep 86400'))
        ending = rust.Test("it: ends", ("sh", "-c", f"until [ -e {named} ]; do sleep 0.01; done"))
        with mock.patch.object(results.Result, "text", side_effect=KeyboardInterrupt), self.assertRaises(KeyboardInterrupt):
            rust.run([hanging, ending], 2, 86400)
        self.assertFalse(os.path.exists(named.read_text().strip()))

    def test_each_run_of_a_soak_has_its_seed(self):
        test = rust.Test("it: a", ("sh", "-c", '[ "$HOLDALL_TEST_SEED" = 7 ] && echo "test result: ok. 1 passed; 0 failed"'))
        with mock.patch.dict(os.environ), contextlib.redirect_stdout(io.StringIO()), soak.busy_loops(1):
            found = [result for seed in (7, 8) for result in soak.run_with_seed([test], seed)]
        self.assertEqual([(result.name, result.verdict.value) for result in found], [("seed 7: it: a", "ok"), ("seed 8: it: a", "FAILED")])

    def test_unittests_are_reported_one_by_one(self):
        (self.folder / "a_test.py").write_text(UNITTESTS)
        (self.folder / "b_test.py").write_text("import absent")
        done = subprocess.run([sys.executable, pathlib.Path(__file__).with_name("unittests.py"), self.folder],
                              capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "1 passed, 2 failed, 1 skipped"))
        found = verdicts(done.stdout)
        self.assertIn("wrong ETag", found["a_test.T.test_fails"][1])
        self.assertEqual(found["a_test.T.test_skips"], ("skipped", "needs root"))

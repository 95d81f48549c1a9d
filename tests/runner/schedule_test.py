"""Tests of the runner, with real processes."""

import contextlib
import io
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

import main
from schedule import Kind
from schedule import Schedule
from schedule import Step
from schedule import choose

ONE_PASS = "echo 'ok      a (0.1 s)'; echo '1 passed, 0 failed, 0 skipped'"
ONE_SKIP = "printf 'skipped a (0.0 s)\\n        | needs root\\n0 passed, 0 failed, 1 skipped\\n'"


class Runner(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, GITHUB_ACTIONS="", FOLDER=str(self.folder)))

    def run_steps(self, *steps, capacity=2):
        """Returns the exit code and the lines of a run."""
        with contextlib.redirect_stdout(io.StringIO()) as output:
            code = main.summarize(Schedule(steps, self.folder, capacity).run(), self.folder, 0)
        return code, output.getvalue().splitlines()

    def daemon(self):
        """Returns a command that starts a process without its parent and outside its process group."""
        return """(setsid sh -c 'echo $$ >"$FOLDER/pid.new"; mv "$FOLDER/pid.new" "$FOLDER/pid"; exec sleep 999' &)
                  until [ -e "$FOLDER/pid" ]; do sleep 0.01; done\n"""

    def assert_daemon_is_gone(self):
        with self.assertRaises(ProcessLookupError):
            os.kill(int((self.folder / "pid").read_text()), 0)

    def wait_for(self, name):
        deadline = time.monotonic() + 120
        while not (self.folder / name).exists():
            self.assertLess(time.monotonic(), deadline, name)
            time.sleep(0.01)

    def test_skips_are_named_above_the_last_line(self):
        code, lines = self.run_steps(Step("suite", ONE_SKIP), Step("lint", "true", kind=Kind.CHECK), Step("build", "true", kind=Kind.BUILD),
                                     Step("tool", "echo one; echo needs helm; exit 77", kind=Kind.CHECK))
        self.assertEqual(code, 0)
        self.assertEqual(lines[-1], "1 passed, 0 failed, 2 skipped")
        self.assertCountEqual(lines[-3:-1], ["skipped a: needs root", "skipped all of tool: needs helm"])

    def test_failures_are_named_with_their_messages_after_the_skips(self):
        panic = ["step"] * 100 + ["thread 'a' panicked at a.rs:1:1:", "wrong ETag", "stack backtrace:"] + ["frame"] * 100
        report = ["FAILED  rust", *(f"  | {line}" for line in panic), "FAILED  python", "  | Traceback", "  | line 1", "  | KeyError: 7"]
        (self.folder / "report").write_text("\n".join([*report, "0 passed, 2 failed, 0 skipped\n"]))
        _, lines = self.run_steps(Step("failures", 'cat "$FOLDER/report"; exit 1'), Step("skips", ONE_SKIP))
        self.assertEqual(lines[-4:-1], ["skipped a: needs root", "FAILED rust: thread 'a' panicked at a.rs:1:1: wrong ETag",
                                        "FAILED python: line 1 KeyError: 7"])

    def test_a_missing_tool_is_a_failure_on_github(self):
        os.environ["GITHUB_ACTIONS"] = "true"
        self.assertEqual(self.run_steps(Step("tool", "echo needs helm; exit 77"))[0], 1)

    def test_a_test_that_another_step_has_run_is_not_skipped(self):
        self.assertEqual(self.run_steps(Step("without", ONE_SKIP), Step("with", ONE_PASS))[1][-1], "1 passed, 0 failed, 0 skipped")

    def test_a_suite_that_cannot_be_trusted_fails(self):
        for command, problem in [
            ("true", "it reported no test"),
            ("echo '0 passed, 0 failed, 0 skipped'", "it reported no test"),
            ("echo 'ok      a'", "it ended before its last line"),
            ("echo 'ok      a'; echo '2 passed, 0 failed, 0 skipped'", "its last line says 2 passed"),
            ("echo 'skipped a'; echo '0 passed, 0 failed, 1 skipped'", "it skipped a without a reason"),
            (f"{ONE_PASS}; exit 3", "it ended with the exit code 3"),
            (f"{ONE_PASS}; exit 77", "it ended with the exit code 77"),
            ("exit 77", "it ended with the exit code 77"),
            (f"{ONE_PASS}; kill -9 $$", "it ended with the exit code 137"),
        ]:
            with self.subTest(command):
                code, lines = self.run_steps(Step("suite", command))
                self.assertEqual(code, 1)
                self.assertIn(", 1 failed, ", lines[-1])
                self.assertIn(f"FAILED  suite: {problem}", "\n".join(lines))

    def test_a_failure_is_repeated_even_if_the_suite_exits_with_0(self):
        code, lines = self.run_steps(Step("suite", "printf 'FAILED  b\\n        | wrong ETag\\n0 passed, 1 failed, 0 skipped\\n'"))
        self.assertEqual((code, lines[-5:]), (1, ["FAILED  b", "        | wrong ETag", "", "FAILED b: wrong ETag", "0 passed, 1 failed, 0 skipped"]))

    def test_steps_fail_with_the_build_that_they_need_and_others_run(self):
        code, lines = self.run_steps(Step("build", "false", kind=Kind.BUILD), Step("needs", ONE_PASS, needs=("build",)),
                                     Step("after", ONE_PASS, after=("build", "absent")))
        self.assertEqual((code, lines[-1]), (1, "1 passed, 2 failed, 0 skipped"))
        self.assertIn("FAILED  needs: it did not start, because build has failed", lines)

    def test_steps_overlap_within_the_capacity_only(self):
        def meet(own, other):
            return Step(own, f'touch "$FOLDER/{own}"; until [ -e "$FOLDER/{other}" ]; do sleep 0.01; done', kind=Kind.CHECK, limit=120)

        self.assertEqual(self.run_steps(meet("a", "b"), meet("b", "a"))[0], 0)
        alone = 'mkdir "$FOLDER/lock"; sleep 0.3; rmdir "$FOLDER/lock"'
        self.assertEqual(self.run_steps(*(Step(name, alone, kind=Kind.CHECK, load=3) for name in "abc"))[0], 0)

    def test_no_process_outlives_its_step(self):
        self.assertEqual(self.run_steps(Step("leaves", self.daemon(), kind=Kind.CHECK))[0], 0)
        self.assert_daemon_is_gone()

    def test_a_step_that_hangs_is_named_ended_and_cleaned_up(self):
        code, lines = self.run_steps(Step("hangs", self.daemon() + "sleep 888", limit=5, cleanup='touch "$FOLDER/cleaned"'))
        self.assertEqual(code, 1)
        self.assertIn("FAILED  hangs: it did not end within 5 s", lines)
        self.assertIn("        |   sleep 888", lines)
        self.assert_daemon_is_gone()
        self.assertTrue((self.folder / "cleaned").exists())

    def test_no_process_outlives_an_interrupted_or_killed_runner(self):
        steps = [Step("first", self.daemon() + "sleep 888", cleanup='touch "$FOLDER/cleaned"'), Step("second", ONE_PASS)]
        steps = [(step.name, step.command, step.cleanup) for step in steps]
        program = (f"import main, pathlib, sys; steps = [main.Step(a, b, cleanup=c) for a, b, c in {steps!r}];"
                   f"sys.exit(main.run(steps, pathlib.Path({str(self.folder)!r}), 1))")
        for number in (signal.SIGINT, signal.SIGKILL):
            with subprocess.Popen([sys.executable, "-c", program], cwd=pathlib.Path(__file__).parent, stdout=subprocess.PIPE) as runner:
                self.wait_for("pid")
                runner.send_signal(number)
                output = runner.communicate(timeout=120)[0].decode()
            self.wait_for("cleaned")
            self.assert_daemon_is_gone()
            if number == signal.SIGINT:
                self.assertEqual((runner.returncode, output.splitlines()[-1]), (1, "0 passed, 2 failed, 0 skipped"))
            for name in ("pid", "cleaned"):
                (self.folder / name).unlink()

    def test_the_cpu_time_includes_that_of_children(self):
        command = f"{sys.executable} -c 'import time\nwhile time.process_time() < 0.5: pass'; true"
        with contextlib.redirect_stdout(io.StringIO()):
            [report] = Schedule([Step("busy", command, kind=Kind.CHECK)], self.folder, 1).run()
        self.assertGreaterEqual(report.cpu_seconds, 0.5)

    def test_a_name_selects_a_step_or_a_group_and_what_they_need(self):
        steps = [Step("a", ""), Step("b", "", needs=("a",)), Step("c", "", ("group",), needs=("b",), after=("d",)), Step("d", "")]
        self.assertEqual([step.name for step in choose(steps, ["group"])], ["a", "b", "c"])
        self.assertEqual([step.name for step in choose(steps, ["d"])], ["d"])
        with self.assertRaises(LookupError):
            choose(steps, ["e"])

"""Results of tests, and the lines in which every suite reports them:

    ok      boto3: put and get (0.1 s)
    FAILED  boto3: ranges (0.2 s)
            | the error
    skipped events: kafka (0.0 s)
            | the reason
    1 passed, 1 failed, 1 skipped
"""

import dataclasses
import enum
import re
from collections.abc import Sequence

RESULT_LINE = re.compile(r"(ok|FAILED|skipped) +(.+?)(?: \([\d.]+ s\))?")
DETAIL_LINE = re.compile(r" +\| ?(.*)")
COUNTS_LINE = re.compile(r"\d+ passed, \d+ failed, \d+ skipped")


class Verdict(enum.Enum):
    """How a test has ended. The value begins its line."""

    PASSED = "ok"
    FAILED = "FAILED"
    SKIPPED = "skipped"


@dataclasses.dataclass
class Result:
    """The result of one test. `detail` has the lines of its error, or the reason why it was skipped."""

    verdict: Verdict
    name: str
    detail: list[str] = dataclasses.field(default_factory=list)

    def text(self, seconds: float | None = None) -> str:
        """Returns the lines that report the result."""
        took = "" if seconds is None else f" ({seconds:.1f} s)"
        return "\n".join([f"{self.verdict.value:<8}{self.name}{took}", *(f"        | {line}" for line in self.detail)])


def count(results: Sequence[Result], verdict: Verdict) -> int:
    """Returns the number of results with this verdict."""
    return sum(result.verdict is verdict for result in results)


def counts(results: Sequence[Result]) -> str:
    """Returns the last line of a report."""
    return ", ".join(f"{count(results, verdict)} {verdict.name.lower()}" for verdict in Verdict)


def finish(results: Sequence[Result]) -> int:
    """Prints the last line of a report, and returns the exit code. A report without any test is a failure."""
    print(counts(results), flush=True)
    return 1 if count(results, Verdict.FAILED) or not results else 0


def parse(lines: Sequence[str]) -> list[Result]:
    """Returns the results in the output of a suite."""
    results: list[Result] = []
    is_below_result = False
    for line in lines:
        if found := RESULT_LINE.fullmatch(line):
            results.append(Result(Verdict(found[1]), found[2]))
            is_below_result = True
        elif is_below_result and (found := DETAIL_LINE.fullmatch(line)):
            results[-1].detail.append(found[1])
        else:
            is_below_result = False
    return results


def defect(lines: Sequence[str], results: Sequence[Result]) -> str | None:
    """Returns why the report of a suite cannot be trusted, or None if it is complete."""
    claimed = [line for line in lines if COUNTS_LINE.fullmatch(line)]
    if not results:
        return "it reported no test"
    if not claimed:
        return "it ended before its last line"
    if claimed[-1] != counts(results):
        return f"its last line says {claimed[-1]}, but it listed {counts(results)}"
    for result in results:
        if result.verdict is Verdict.SKIPPED and not result.detail:
            return f"it skipped {result.name} without a reason"
    return None


def without_needless_skips(results: Sequence[Result]) -> list[Result]:
    """Removes the skips of tests that another step has run."""
    run = {result.name for result in results if result.verdict is not Verdict.SKIPPED}
    return [result for result in results if result.verdict is not Verdict.SKIPPED or result.name not in run]

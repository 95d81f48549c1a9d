"""Runs the files `*_test.py` of a folder with unittest, and reports in the format of results.py.

    unittests.py FOLDER
"""

import sys
import unittest
from collections.abc import Iterator

import results
from results import Result
from results import Verdict


def cases(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    """Returns the tests of a suite and of the suites in it."""
    for test in suite:
        yield from cases(test) if isinstance(test, unittest.TestSuite) else [test]


def attempt(test: unittest.TestCase) -> Result:
    """Runs one test, with the fixtures of its class and its module."""
    outcome = unittest.TestResult()
    outcome.buffer = True
    unittest.TestSuite([test]).run(outcome)
    if not outcome.wasSuccessful():
        return Result(Verdict.FAILED, test.id(), "".join(text for _, text in outcome.errors + outcome.failures).splitlines())
    if outcome.skipped:
        return Result(Verdict.SKIPPED, test.id(), [reason for _, reason in outcome.skipped])
    return Result(Verdict.PASSED, test.id())


def main(folder: str) -> int:
    """Runs all tests of the folder."""
    found = []
    for test in cases(unittest.defaultTestLoader.discover(folder, "*_test.py")):
        found.append(attempt(test))
        print(found[-1].text(), flush=True)
    return results.finish(found)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

"""Runs a part of the suite that reads with boto3. The argument is its name: conflicts, table or history."""

import pathlib
import sys

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "fleet")]

import conflicts
import history
import table
from checks import main

if __name__ == "__main__":
    {"conflicts": conflicts.register, "table": table.register, "history": history.register}[sys.argv[1]]()
    try:
        main(f"replication/{sys.argv[1]}", None)
    finally:
        sys.stdout.writelines(f"        {line}\n" for line in table.summary() + history.SUMMARIES)

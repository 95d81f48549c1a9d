"""Runs the table of kinds and targets (table.py), or the random histories (history.py). The argument says which."""

import pathlib
import sys

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "fleet")]

import history
import table
from checks import main

if __name__ == "__main__":
    {"table": table.register, "history": history.register}[sys.argv[1]]()
    try:
        main(f"replication/{sys.argv[1]}", None)
    finally:
        sys.stdout.writelines(f"        {line}\n" for line in table.summary() + history.SUMMARIES)

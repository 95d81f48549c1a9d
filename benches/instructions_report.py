#!/usr/bin/env python3
"""Compares instruction counts with the recorded ones. benches/instructions.sh runs this script."""

import argparse
import pathlib
import re
import sys

from profile_layers import layer_of
from profile_layers import plain
from profile_layers import samples_of_callgrind

# Allowed relative difference. Counts vary a little, because hash tables have random seeds.
TOLERANCE = 0.05


def read_record(path):
    """Returns the recorded counts by name, and the compilers that were used."""
    counts, compilers = {}, ""
    if path.exists():
        for line in path.read_text(encoding="utf-8").splitlines():
            if line.startswith("# With "):
                compilers = line.removeprefix("# With ")
            elif line and not line.startswith("#"):
                count, name = line.strip().split(maxsplit=1)
                counts[name] = int(count.replace(",", ""))
    return counts, compilers


def write_record(path, counts, compilers):
    """Writes the record file."""
    head = ["# Instructions of one run of each operation, written by `make instructions ARGS=--record`.",
            "# benches/instructions.sh explains how they are counted.", f"# With {compilers}"]
    rows = [f"{count:>12,}  {name}" for name, count in counts.items()]
    path.write_text("\n".join(head + rows) + "\n", encoding="utf-8")


def total(dump):
    """Returns the total count of a callgrind dump."""
    found = re.search(r"^totals: (\d+)", dump.read_text(encoding="utf-8", errors="replace"), re.MULTILINE)
    return int(found.group(1)) if found else 0


def cheapest(dumps):
    """Returns the name of each operation with the dump of its cheapest run."""
    runs = {}
    for name, dump in dumps:
        runs.setdefault(name, []).append(dump)
    return [(name, min(of_name, key=total)) for name, of_name in runs.items()]


def differs(old, new):
    """Returns whether a count differs by more than the tolerance."""
    return old is None or abs(new - old) > old * TOLERANCE


def compare(recorded, counts):
    """Prints a comparison table and returns the names of operations that differ."""
    bad = [name for name, count in counts.items() if differs(recorded.get(name), count)]
    gone = [name for name in recorded if name not in counts]
    print(f"{'now':>12} {'recorded':>12} {'':>9}  operation")
    for name, count in counts.items():
        old = recorded.get(name)
        change = f"{(count / old - 1) * 100:+8.1f}%" if old else "      new"
        print(f"{count:12,} {old or 0:12,} {change}  {name}{'   <--' if name in bad else ''}")
    for name in gone:
        print(f"{'':12} {recorded[name]:12,}      gone  {name}   <--")
    return bad + gone


def explain(dumps, words):
    """Prints the functions with the highest counts, for operations whose name contains these words."""
    for name, dump in dumps:
        if not all(word.lower() in name.lower() for word in words.split()):
            continue
        with open(dump, encoding="utf-8", errors="replace") as file:
            samples = list(samples_of_callgrind(file))
        instructions = sum(sample.weight for sample in samples) or 1
        print(f"\n{name}: {instructions:,}")
        for sample in sorted(samples, key=lambda one: -one.weight)[:25]:
            print(f"{sample.weight / instructions * 100:6.1f} {sample.weight:12,}  {plain(sample.frames[0].name)[:100]}  [{layer_of(sample.frames)}]")


def main():
    """Runs the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--names", type=pathlib.Path, required=True, help="operations, in the order of the dumps")
    parser.add_argument("--counts", type=pathlib.Path, required=True, help="directory with the dumps of callgrind")
    parser.add_argument("--record-file", type=pathlib.Path, required=True)
    parser.add_argument("--compilers", required=True)
    parser.add_argument("--record", action="store_true")
    parser.add_argument("--explain", metavar="WORDS")
    options = parser.parse_args()
    names = options.names.read_text(encoding="utf-8").splitlines()
    dumps = cheapest((name, options.counts / f"out.{number}") for number, name in enumerate(names, start=1))
    counts = {name: total(dump) for name, dump in dumps}
    empty = [name for name, count in counts.items() if count == 0]
    if empty or not counts:
        print(f"no instructions were counted for: {', '.join(empty) or 'any operation'}", file=sys.stderr)
        return 1
    if options.explain:
        explain(dumps, options.explain)
        return 0
    if options.record:
        write_record(options.record_file, counts, options.compilers)
        print(f"written: {options.record_file}")
        return 0
    recorded, compilers = read_record(options.record_file)
    bad = compare(recorded, counts)
    if bad and compilers != options.compilers:
        print(f"\nThe record was made with {compilers},\nthis run with {options.compilers}. This alone can change the numbers.")
    print(f"\n{len(counts) - len(bad)} match the record within {TOLERANCE:.0%}, {len(bad)} do not" +
          (f" ({options.record_file}: make instructions ARGS=--record, and explain the change in the commit)" if bad else ""))
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Shows where CPU time is spent: by layer, function, line, and function of Holdall including its callees.

    profile_report.py show --format perf|callgrind [--binary FILE] [--run RUN.json] [--name NAME] [--json OUT] FILE
    profile_report.py page --version TEXT PROFILE.json…

`show` reads the output of `perf script --fields comm,ip,sym,dso` or of callgrind. `page` prints
benches/results/profile.md.
"""

import argparse
import collections
import datetime
import json
import os
import platform
import re
import sys

from profile_layers import ALLOCATOR
from profile_layers import COPIES
from profile_layers import layer_of
from profile_layers import layer_of_frame
from profile_layers import our_file
from profile_layers import plain
from profile_layers import samples_of_callgrind
from profile_layers import samples_of_perf


class Profile:
    """Costs by layer, function, line and thread."""

    def __init__(self, samples):
        self.total = 0
        self.layers, self.functions, self.threads = (collections.Counter() for _ in range(3))
        self.lines, self.inclusive, self.callers = (collections.Counter() for _ in range(3))
        for sample in samples:
            self.add(sample)

    def add(self, sample):
        """Adds a sample to all counters."""
        frames, weight = sample.frames, sample.weight
        layer = layer_of(frames)
        self.total += weight
        self.layers[layer] += weight
        self.functions[f"{plain(frames[0].name)[:90]}  [{layer}]"] += weight
        self.threads[re.sub(r"[-:]?\d+$", "", sample.thread)] += weight
        ours = [frame for frame in frames if our_file(frame.path) and not frame.is_kernel]
        for name in {f"{our_file(frame.path)}  {last(frame.name)}" for frame in ours}:
            self.inclusive[name] += weight
        if ours and layer.startswith("holdall"):
            self.lines[f"{our_file(ours[0].path)}:{ours[0].line}  {last(ours[0].name)}"] += weight
        if layer in (COPIES, ALLOCATOR):
            self.callers[f"{caller_of(frames)}  [{layer}]"] += weight

    def rows(self, counter, count=None):
        """Returns (share, name) pairs, the largest first."""
        return [(weight / max(self.total, 1), name) for name, weight in counter.most_common(count)]


def last(name):
    """Returns the last part of a function name."""
    return plain(name).rpartition("::")[2] or name


def caller_of(frames):
    """Returns the innermost function that is not part of copying or memory allocation."""
    for frame in frames:
        if layer_of_frame(frame) not in (None, COPIES, ALLOCATOR):
            path = our_file(frame.path)
            return f"{path}:{frame.line}  {last(frame.name)}" if path else plain(frame.name)[:90]
    return "?"


def show(options):
    """Prints the profile of a workload."""
    with open(options.file, encoding="utf-8", errors="replace") as file:
        samples = samples_of_perf(file, options.binary) if options.format == "perf" else samples_of_callgrind(file)
        profile = Profile(samples)
    run = {}
    if options.run and os.path.exists(options.run):
        with open(options.run, encoding="utf-8") as file:
            run = json.load(file)
    cpu = run.get("server_cpu_us") if options.format == "perf" else None
    unit = "samples" if options.format == "perf" else "instructions"
    rate = f": {run['ops_per_second']:.0f} operations per second, {cpu:.1f} us of CPU each" if cpu else ""
    print(f"\n=== {options.name}{rate} ({profile.total} {unit})")

    def table(title, counter, count=None):
        if not counter:
            return
        print("\n     %" + ("    us/op" if cpu else "") + f"  {title}")
        for share, name in profile.rows(counter, count):
            print(f"{share * 100:6.1f}" + (f"{share * cpu:9.2f}" if cpu else "") + f"  {name}")

    table("layer", profile.layers)
    table("function itself", profile.functions, options.top)
    if options.format == "perf":
        table("line of holdall itself", profile.lines, options.top)
        table("function of holdall, including its callees", profile.inclusive, options.top + 20)
        table("callers of copies and allocations", profile.callers, options.top)
        table("thread", profile.threads, 12)
    if options.json:
        kept = {
            "name": options.name,
            "operations_per_second": run.get("ops_per_second"),
            "cpu_us": cpu,
            "layers": {name: share for share, name in profile.rows(profile.layers)},
        }
        with open(options.json, "w", encoding="utf-8") as file:
            json.dump(kept, file)


def processor():
    """Returns the name of the processor."""
    try:
        with open("/proc/cpuinfo", encoding="utf-8") as file:
            found = re.search(r"^model name\s*: (.*)$", file.read(), re.MULTILINE)
            return found.group(1) if found else platform.machine()
    except OSError:
        return platform.machine()


READING = """
Notes:

- The table contains the CPU time of the server only, in user space and in the kernel. Waiting uses no CPU time, so it is
  not shown. The load generator runs on the same machine, as in [performance.md](../../benches/performance.md).
- A sample counts for the layer of the innermost function that has a layer, including inlined functions. The time of
  general libraries (`core`, `bytes`, `hashbrown`, `serde`, the C library) counts for their caller. Copies, the allocator
  and digests have their own layers. `holdall::meta` is the metadata code of Holdall, and `rocksdb` the database below it.
- In the kernel, the system call determines the layer. On a loopback connection, *socket: send* includes the TCP work of
  the receiver and the wake-up of the client. *file: sync* is the CPU time of syncs, without the wait for the disk. On a
  virtual machine, the sampling clock cannot fire while interrupts are disabled. That time is assigned to the function
  that enables them again (`_raw_spin_unlock_irqrestore`, `finish_task_switch`), which is still in the right system call.
- With 4,000 samples, a value of 1 % has an error of about 0.3 percentage points. The profiler itself adds a few percent,
  so the sums cannot be compared with performance.md.
- `make profile` prints more: functions and lines, functions of Holdall including their callees, the callers of copies and
  allocations, and threads. `ARGS="--only get:4KiB --duration 20"` profiles one workload for a longer time.
- Where perf is not permitted, callgrind counts instructions instead (select it with `--tool callgrind`). It does not see
  the kernel and the callers, and it runs digests without special processor instructions, so its shares are not shares of
  time.
"""


def page(options):
    """Prints a table of layers and workloads as a Markdown page."""
    profiles = []
    for file in options.files:
        with open(file, encoding="utf-8") as opened:
            profiles.append(json.load(opened))
    order = ["put:4KiB", "get:4KiB", "put:1MiB", "get:1MiB", "list"]
    profiles.sort(key=lambda one: order.index(one["name"]) if one["name"] in order else len(order))
    today = datetime.datetime.now(datetime.UTC).date()
    print("# CPU profile\n")
    print(f"Measured with `make profile ARGS=\"--markdown benches/results/profile.md\"` on {today}: {options.version},\n"
          f"{os.cpu_count()} cores ({processor()}), Linux {platform.release()}.")
    print(READING)
    print("Microseconds of CPU time per operation; one volume, durability strict, 16 connections (list: one).\n")
    layers = collections.Counter()
    for profile in profiles:
        for layer, share in profile["layers"].items():
            layers[layer] = max(layers[layer], share)
    print("| layer | " + " | ".join(one["name"].replace(":", " ") for one in profiles) + " |")
    print("|---|" + "---:|" * len(profiles))
    for layer in sorted(name for name, share in layers.items() if share >= 0.01):
        print(f"| {layer} | " + " | ".join(cell(one, one["layers"].get(layer, 0)) for one in profiles) + " |")
    rest = [sum(share for name, share in one["layers"].items() if layers[name] < 0.01) for one in profiles]
    print("| layers below 1 % in all workloads | " + " | ".join(cell(*pair) for pair in zip(profiles, rest)) + " |")
    print("| **all** | " + " | ".join(cell(one, 1.0) for one in profiles) + " |")


def cell(profile, share):
    """Formats a share, in microseconds if the CPU time is known."""
    if share < 0.0005:
        return ""
    cpu = profile["cpu_us"]
    if cpu is None:
        return f"{share * 100:.1f} %"
    micros = share * cpu
    return f"{micros:.{0 if micros >= 100 else 1 if micros >= 10 else 2}f} ({share * 100:.0f} %)"


def options():
    """Parses the command line."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    verbs = parser.add_subparsers(dest="verb", required=True)
    shown = verbs.add_parser("show")
    shown.add_argument("--format", choices=["perf", "callgrind"], required=True)
    shown.add_argument("--binary", help="program whose inlined functions are listed separately: its path in the output of perf")
    shown.add_argument("--run", help="the report of holdall bench, as JSON")
    shown.add_argument("--name", default="profile")
    shown.add_argument("--json", help="file for the shares of the layers")
    shown.add_argument("--top", type=int, default=25, help="functions to list")
    shown.add_argument("file")
    paged = verbs.add_parser("page")
    paged.add_argument("--version", required=True)
    paged.add_argument("files", nargs="+")
    return parser.parse_args()


if __name__ == "__main__":
    chosen = options()
    sys.exit({"show": show, "page": page}[chosen.verb](chosen))

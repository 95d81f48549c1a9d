#!/usr/bin/env python3
"""Prints benches/performance.md from the results of benches/run.sh: one table for each question.

    page.py RESULTS

For each table NAME, the folder RESULTS has NAME.json from `holdall bench compare`, and NAME.machine with the date and the
machine. uploads.disk has rates of the disk itself in MiB/s, one in each line. shards.json is from shards.py, and
capacity.json from conformance/drills/capacity.py. A table without results is left out.
"""

import dataclasses
import json
import pathlib
import statistics
import sys
import textwrap
from collections.abc import Iterable
from typing import Any

# Foreign load in percent of all cores, above which a row is marked as unreliable.
FOREIGN_LOAD_MAX = 5.0

# Targets for the rate, as a ratio to the other server, and for the CPU time of large uploads.
UPLOAD_RATE_TARGET = 3.0
UPLOAD_CPU_TARGET = 1 / 3
SLOW_DISK_TARGET = 1.0
SMALL_READ_TARGET = 0.7
READ_TARGET = 0.95
PARITY_RATE_TARGET = 1.5
PARITY_CPU_TARGET = 0.5
# Target for the rate of reads without two volumes, as a ratio to that with all.
DEGRADED_TARGET = 0.7

METHOD = f"""\
## Method

- **Compare only figures of one table.** The client and the servers run on the same machine, and the servers take turns. Each
  table is a run of its own, and the speed of a virtual machine changes between runs.
- **Foreign load** is the CPU time of all other processes, in percent of all cores: the highest median of the servers in that row.
  A row with more than {FOREIGN_LOAD_MAX:.0f} % has the mark †, and is not reliable.
- **Durability differs.** Holdall syncs data to disk before the reply. The other servers have their default settings: MinIO syncs
  files but not their directories; SeaweedFS and Garage reply when the data is in the page cache.
- **Requests** use HTTP/1.1 without TLS, keep-alive, and Signature Version 4 with `UNSIGNED-PAYLOAD`. Bodies are random. Objects are
  written just before they are read, so reads come from memory. The client drops the bodies of replies without copying them.
- **CPU** is the user and system time of the server for one operation: a request, a page of 1,000 keys, or a complete multipart
  upload. Each connection sends its parts of 8 MiB one after the other.
- **Ratios** divide Holdall's figure by that of the other server. For the rate, more is better; for CPU, less.

`benches/results/` has every round of every server, with latencies and memory, and the CPU time by layer (`make profile`).
`holdall bench` measures your own deployment. Other pages have the costs of [shared mode](../docs/guides/scale-out.md#when-to-use-it),
[traces](../docs/guides/monitoring.md#traces) and [many keys](../docs/guides/hardware.md#number-of-objects)."""


@dataclasses.dataclass(frozen=True)
class Result:
    """Medians of the rounds of one server in one workload."""

    server: str
    rate: float
    cpu: float | None
    p99: float
    foreign_load: float | None
    errors: int


@dataclasses.dataclass(frozen=True)
class Row:
    """Results of all servers in one workload."""

    workload: str
    connections: int
    size: int
    ours: Result
    others: list[Result]

    def fastest(self) -> Result | None:
        """Returns the other server with the highest rate."""
        return max(self.others, key=lambda other: other.rate, default=None)

    def rate_ratio(self) -> float | None:
        """Returns our rate divided by that of the fastest other server."""
        fastest = self.fastest()
        return self.ours.rate / fastest.rate if fastest and fastest.rate else None

    def cpu_ratio(self) -> float | None:
        """Returns our CPU time divided by the lowest of the other servers."""
        lowest = min((other.cpu for other in self.others if other.cpu), default=None)
        return self.ours.cpu / lowest if self.ours.cpu and lowest else None

    def foreign_load(self) -> float | None:
        """Returns the highest foreign load of all servers."""
        return max((one.foreign_load for one in [self.ours, *self.others] if one.foreign_load is not None), default=None)

    def is_disturbed(self) -> bool:
        """Returns whether other processes took so much CPU time that the row is not reliable."""
        return (self.foreign_load() or 0) > FOREIGN_LOAD_MAX


@dataclasses.dataclass(frozen=True)
class Run:
    """Results of one table."""

    rows: list[Row]
    rounds: int
    seconds: float
    descriptions: dict[str, str]
    machine: str


def median(values: Iterable[float | None]) -> float | None:
    """Returns the median of the values that are known."""
    known = [value for value in values if value is not None]
    return statistics.median(known) if known else None


def summarize(server: str, rounds: list[dict[str, Any]]) -> Result:
    """Returns the medians of the rounds of a server."""
    return Result(
        server=server,
        rate=statistics.median(one["ops_per_second"] for one in rounds),
        cpu=median(one["server_cpu_us"] for one in rounds),
        p99=statistics.median(one["latency_ms"]["p99"] for one in rounds),
        foreign_load=median(one["others_percent"] for one in rounds),
        errors=sum(sum(one["errors"].values()) for one in rounds),
    )


def read_run(folder: pathlib.Path, name: str) -> Run | None:
    """Reads the results of a table, if it was measured. The first target is Holdall."""
    path = folder / f"{name}.json"
    if not path.exists():
        return None
    document = json.loads(path.read_text(encoding="utf-8"))
    workloads: dict[tuple[str, int, int, int], dict[str, list[dict[str, Any]]]] = {}
    for one in document["runs"]:
        workload = (one["workload"], one["concurrency"], one["size"], one["objects"])
        workloads.setdefault(workload, {}).setdefault(one["target"], []).append(one)
    first, *others = document["targets"]
    rows = [
        Row(workload, connections, size, summarize(first, rounds[first]),
            [summarize(server, rounds[server]) for server in others if server in rounds])
        for (workload, connections, size, _), rounds in workloads.items()
    ]
    seconds = statistics.median(one["seconds"] for one in document["runs"])
    machine = (folder / f"{name}.machine").read_text(encoding="utf-8").strip()
    return Run(rows, document["rounds"], seconds, document["descriptions"], machine)


def number(value: float | None) -> str:
    """Formats a figure with three digits, or without a fraction if it has more."""
    if value is None:
        return "–"
    return f"{value:,.{0 if value >= 100 else 1 if value >= 10 else 2}f}"


def ratio(value: float | None) -> str:
    """Formats a ratio."""
    return "–" if value is None else f"{value:.2f}x"


def verdict(row: Row, rate_min: float, cpu_max: float | None = None) -> str:
    """Says whether a row meets its target, or which part of it is not met."""
    rate, cpu = row.rate_ratio(), row.cpu_ratio()
    missed = ["rate"] if rate is None or rate < rate_min else []
    if cpu_max is not None and (cpu is None or cpu > cpu_max):
        missed.append("CPU")
    return f"**not met: {', '.join(missed)}**" if missed else "met"


def absolute(row: Row) -> dict[str, str]:
    """Returns the cells with Holdall's own figures."""
    return {"per second": number(row.ours.rate), "p99 ms": number(row.ours.p99), "CPU µs": number(row.ours.cpu)}


def relative(row: Row) -> dict[str, str]:
    """Returns the cells that compare Holdall with the other servers."""
    return {"rate ratio": ratio(row.rate_ratio()), "CPU ratio": ratio(row.cpu_ratio())}


def cells(name: str, row: Row) -> dict[str, str]:
    """Returns the cells of a row by heading. Only the first two tables have the figures of one volume on a fast disk."""
    match name:
        case "servers":
            fastest = row.fastest()
            return absolute(row) | relative(row) | {"fastest other": fastest.server if fastest else "–"}
        case "uploads":
            return absolute(row) | relative(row) | {"target": verdict(row, UPLOAD_RATE_TARGET, UPLOAD_CPU_TARGET)}
        case "parity" | "parity-uncached":
            return absolute(row) | relative(row) | {"target": verdict(row, PARITY_RATE_TARGET, PARITY_CPU_TARGET)}
        case "syncing":
            return absolute(row) | relative(row) | {"target": verdict(row, SLOW_DISK_TARGET)}
        case "reading" | "uncached":
            target = SMALL_READ_TARGET if row.size < 64 << 10 else READ_TARGET
            return relative(row) | {"target": verdict(row, target) if row.workload.startswith("get") else "–"}
        case _:
            return relative(row)


def table(name: str, rows: list[Row]) -> str:
    """Formats rows as a Markdown table."""
    lines = []
    for row in rows:
        errors = "".join(f" (**{one.errors} errors** of {one.server})" for one in [row.ours, *row.others] if one.errors)
        load = row.foreign_load()
        lines.append({"workload": row.workload + errors, "connections": str(row.connections)} | cells(name, row)
                     | {"foreign load": "–" if load is None else f"{load:.1f} %" + " †" * row.is_disturbed()})
    return markdown(lines)


def markdown(lines: list[dict[str, str]]) -> str:
    """Formats cells by heading as a table."""
    text = ["| " + " | ".join(lines[0]) + " |", "|---|" + "---:|" * (len(lines[0]) - 1)]
    return "\n".join(text + ["| " + " | ".join(line.values()) + " |" for line in lines])


def paragraph(text: str) -> str:
    """Breaks a text into lines."""
    return textwrap.fill(text, 130, break_on_hyphens=False)


def upload_remarks(folder: pathlib.Path, repeated: list[Row]) -> str:
    """Says what limits large uploads. `repeated` are the same workloads in the run with all servers."""
    text = "With two connections, MD5 has only two lanes ([hardware.md](../docs/guides/hardware.md#cpu))."
    text += " Virtual disks limit their rate at times."
    disk = folder / "uploads.disk"
    if disk.exists():
        rates = [int(line) for line in disk.read_text(encoding="utf-8").split()]
        text += f" Before and after this run, four `dd` wrote {min(rates):,} to {max(rates):,} MiB/s past the page cache."
    if repeated:
        worst = min(repeated, key=lambda row: row.rate_ratio() or 0)
        text += f" The run with all servers had these uploads too, and its lowest ratio was {ratio(worst.rate_ratio())}"
        text += f" ({worst.workload})."
    return paragraph(text)


# Title and introduction of each table, in the order of the page.
QUESTIONS = {
    "servers": ("How fast is it beside other servers?",
                "One volume. The ratios are to the best of the other servers in each row: the fastest, and the one with the lowest "
                "CPU time."),
    "uploads": ("How fast are large uploads?",
                f"One volume, beside MinIO. The target is {UPLOAD_RATE_TARGET:g}x its rate with a third of its CPU time."),
    "volumes": ("What do three copies cost?", "Three volumes beside one volume. All of them are on the same disk."),
    "syncing": ("How fast is it on a slow disk?",
                "One volume, beside MinIO, on a disk that needs 10 ms for each flush. The target is at least MinIO's rate."),
    "reading": ("How close are reads to a static file server?",
                "Content in the [read cache](../docs/guides/hardware.md#memory), beside nginx. The target for GET is "
                f"{SMALL_READ_TARGET}x its rate below 64 KiB, and {READ_TARGET}x from there on."),
    "uncached": ("And without the read cache?",
                 "Every request reads its content from the page cache and verifies it. The ratios are to nginx, with the same "
                 "target."),
    "parity": ("How fast is it with parity?",
               "Six volumes with two parity shards, beside MinIO with six drives and `EC:2`. All of them are on the same disk. The "
               f"target is {PARITY_RATE_TARGET:g}x its rate with half of its CPU time."),
    "parity-uncached": ("And with parity, but without the read cache?",
                        "The same servers and the same target. Every request reads its shards and verifies them."),
}


def met(is_met: bool) -> str:
    """Says whether a target is met."""
    return "met" if is_met else "**not met**"


def degraded_cells(read: dict[str, Any]) -> dict[str, str]:
    """Returns the cells for reads without two volumes."""
    healthy, degraded = read["healthy"], read["degraded"]
    share = degraded["rate"] / healthy["rate"]
    return {"workload": f"get {read['size'] >> 20}MiB, {'cold' if read['is_cold'] else 'warm'}", "connections": str(read["connections"]),
            "per second with all volumes": number(healthy["rate"]), "rate ratio": ratio(share),
            "CPU ratio": ratio(degraded["cpu_us"] / healthy["cpu_us"]),
            "from the disk": f"{healthy['from_disk']:.0%} / {degraded['from_disk']:.0%}",
            "decoded": f"{degraded['decoded']:.0%}", "target": met(share >= DEGRADED_TARGET and degraded["decoded"] > 0)}


def shard_sections(folder: pathlib.Path) -> list[str]:
    """Returns the sections with the results of shards.py, if there are some."""
    if not (folder / "shards.json").exists():
        return []
    document = json.loads((folder / "shards.json").read_text(encoding="utf-8"))
    machine = (folder / "shards.machine").read_text(encoding="utf-8").strip()
    ranges, memory = document["ranges_by_volumes"], document["memory"]
    touched = ", ".join(f"{count} read {volumes} volume{'s' * (volumes != '1')}" for volumes, count in ranges.items())
    growth = memory["peak_mib"] - memory["idle_mib"]
    return [
        "## What do two lost disks cost?",
        paragraph("Six volumes with two parity shards and no read cache. The ratios compare reads without two volumes with reads of the "
                  f"same objects from all six. The target is {DEGRADED_TARGET}x. Before each cold pass, the part files are removed from "
                  "the page cache. The bytes from the disk (with six / four volumes) and the decoded bytes are shares of the content. "
                  f"Medians of {document['rounds']} rounds of {document['seconds']:.0f} s, {machine}. Foreign load was not measured."),
        markdown([degraded_cells(read) for read in document["reads"]]),
        "## What do ranges and many uploads need with parity?",
        paragraph(f"The same run. Of {sum(ranges.values())} aligned ranges of 4 KiB, {touched}, as inotify reports it. "
                  f"The target is one volume: {met(list(ranges) == ['1'])}."),
        paragraph(f"With {memory['uploads']} uploads of {memory['size'] >> 20} MiB at once, the memory of the process grew from "
                  f"{memory['idle_mib']:.0f} MiB to a peak of {memory['peak_mib']:.0f} MiB. {memory['completed']:,} uploads were "
                  f"completed, and {sum(memory['errors'].values()):,} failed. The target is a growth within the "
                  f"[budget](../docs/guides/hardware.md#memory) of {memory['budget_mib']} MiB: "
                  f"{met(growth <= memory['budget_mib'] and memory['completed'] > 0)}."),
    ]


def size_text(size: float) -> str:
    """Formats a number of bytes from 1 KiB on."""
    unit, name = next((unit, name) for unit, name in ((1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")) if size >= unit)
    return f"{size / unit:.3g} {name}" if size < 1000 * unit else f"{size / unit:.0f} {name}"


def capacity_cells(test: dict[str, Any]) -> dict[str, str]:
    """Returns the cells for a set of disks that was filled."""
    sizes = test["sizes"]
    disks = (f"{len(sizes)} × {size_text(test['bytes'] / len(sizes))}" if len(set(sizes)) == 1
             else f"{':'.join(map(str, sizes))}, {size_text(test['bytes'])} in all")
    return ({"disks": disks + ", extrapolated" * test["is_extrapolated"], "stored as": test["form"]}
            | {f"of the {name}": f"{share:.1f} %" for name, share in test["shares"].items()}
            | {"target": f"{test['bound']} % of the {test['basis']}: {met(test['is_met'])}"})


def log_cells(name: str, groups: list[dict[str, int]]) -> dict[str, str]:
    """Returns the cells with the bytes that a byte of these logs takes."""
    content = sum(group["count"] * group["size"] for group in groups)
    return {"objects": name} | {server: f"{sum(group[field] for group in groups) / content:.3f}"
                                for server, field in (("Holdall", "ours"), ("MinIO", "theirs"))}


def capacity_sections(folder: pathlib.Path) -> list[str]:
    """Returns the sections with the results of capacity.py, if there are some."""
    path, sections = folder / "capacity.json", []
    tests = list(json.loads(path.read_text(encoding="utf-8")).values()) if path.exists() else []
    if filled := [test for test in tests if "shares" in test]:
        sections += [
            "## How much fits on the disks?",
            paragraph("Clients write parts of 8 MiB until they get 507, with two parity shards or three copies. The table has the content "
                      "as a share of the size of the file systems, of their space without the [reserve](../docs/reference/limits.md) and the metadata, and "
                      "of the best possible use of that space. On small disks, the reserve is a tenth of the size. In the extrapolated rows, "
                      "an unwritten file takes most of each disk, and counts as content at the cost that was measured for the rest. "
                      f"`conformance/drills/capacity.py` measured this on {', '.join(sorted({test['date'] for test in filled}))}."),
            markdown([capacity_cells(test) for test in filled])]
    for test in (test for test in tests if "logs" in test):
        rows = [log_cells(f"{group['count']} × {size_text(group['size'])}", [group]) for group in test["logs"]]
        sections += [
            "## How much space do JSON logs take?",
            paragraph("Bytes on six volumes for each byte of generated logs. Both servers compress, and have two parity shards. Holdall's "
                      "figures include its metadata, but not the limited logs of RocksDB. The target is less than MinIO for all objects "
                      f"together: {met(test['is_met'])}. `conformance/drills/capacity.py` measured this on {test['date']}."),
            markdown([*rows, log_cells("all", test["logs"])])]
    return sections


def peers(runs: Iterable[Run]) -> str:
    """Returns a table of the other servers, or nothing if there were none."""
    described = {server: text for run in runs for server, text in run.descriptions.items()}
    lines = [f"| {server} | {text} |" for server, text in sorted(described.items()) if not server.startswith("holdall")]
    return "\n".join(["| other server | version and settings |", "|---|---|", *lines]) if lines else ""


def page(folder: pathlib.Path) -> str:
    """Returns the page."""
    runs = {name: run for name in QUESTIONS if (run := read_run(folder, name))}
    machines = {run.machine for run in runs.values()}
    uploads = {(row.workload, row.connections) for row in runs["uploads"].rows} if "uploads" in runs else set()
    repeated = [row for row in runs["servers"].rows if (row.workload, row.connections) in uploads] if "servers" in runs else []
    sections, shown = [], []
    for name, run in runs.items():
        rows = [row for row in run.rows if name != "servers" or row not in repeated]
        if not rows:
            continue
        title, introduction = QUESTIONS[name]
        method = f"Medians of {run.rounds} rounds of {run.seconds:.0f} s" + (f", {run.machine}." if len(machines) > 1 else ".")
        sections += [f"## {title}", paragraph(f"{introduction} {method}"), table(name, rows)]
        if name == "uploads":
            sections.append(upload_remarks(folder, repeated))
        shown += rows
    opening = "`make bench` measures and writes this page."
    if len(machines) == 1:
        opening += f" Measured on {machines.pop()}."
    disturbed = sum(row.is_disturbed() for row in shown)
    if disturbed:
        opening += f" **The machine was not quiet:** {disturbed} of the {len(shown)} rows"
        opening += " have too much [foreign load](#method) (†)."
    return "\n\n".join(["# Performance", paragraph(opening), *sections, *shard_sections(folder), *capacity_sections(folder), METHOD,
                        peers(runs.values())]).rstrip() + "\n"


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.stdout.write(page(pathlib.Path(sys.argv[1])))

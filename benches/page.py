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
import re
import statistics
import sys
import textwrap
from collections.abc import Iterable
from typing import Any

# Foreign load in percent of all cores, above which a row is marked as unreliable.
FOREIGN_LOAD_MAX = 5.0

METHOD = f"""\
## Method

- **Compare figures only within a table.** The client and the servers run on the same machine, and the servers take turns. Each
  table is a separate run, and the speed of a virtual machine varies between runs.
- **Foreign load** is the CPU time of all other processes, in percent of all cores: the highest median of the servers in that row.
  A row with more than {FOREIGN_LOAD_MAX:.0f} % is marked † and is not reliable.
- **Durability differs.** Holdall syncs data to disk before the reply. The other servers use their default settings: MinIO syncs
  files but not their directories; SeaweedFS and Garage reply when the data is in the page cache.
- **Requests** use HTTP/1.1 without TLS, keep-alive, and Signature Version 4 with `UNSIGNED-PAYLOAD`. Bodies are random. Objects are
  written just before they are read, so reads come from memory. The client discards response bodies without copying them.
- **CPU** is the user and system time of the server for one operation: a request, a page of 1,000 keys, or a complete multipart
  upload. Each connection sends its parts of 8 MiB one after the other.
- **Ratios** divide Holdall's figure by that of the other server. Higher is better for the rate, lower for CPU.

`benches/results/` contains every round of every server, with latencies and memory, and the CPU time by layer (`make profile`).
`holdall bench` measures your own deployment. See also the [load test with many users](crowd.md), the
[cost of shared mode](../conformance/fleet/README.md#cost-of-shared-mode) and [other measurements](figures.md)."""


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
        case "uploads" | "parity" | "parity-uncached" | "syncing":
            return absolute(row) | relative(row)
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
    text = "With two connections, MD5 has only two lanes (see [CPU](../docs/guides/hardware.md#cpu))."
    text += " Virtual disks are throttled at times."
    disk = folder / "uploads.disk"
    if disk.exists():
        rates = [int(line) for line in disk.read_text(encoding="utf-8").split()]
        text += f" Before and after this run, four `dd` processes wrote {min(rates):,} to {max(rates):,} MiB/s with direct I/O."
    if repeated:
        worst = min(repeated, key=lambda row: row.rate_ratio() or 0)
        text += f" The run with all servers also included these uploads; its lowest ratio was {ratio(worst.rate_ratio())}"
        text += f" ({worst.workload})."
    return paragraph(text)


# Title and introduction of each table, in the order of the page.
QUESTIONS = {
    "servers": ("How does it compare with other servers?",
                "One volume. Each ratio is relative to the best other server in that row: the fastest, or the one with the lowest "
                "CPU time."),
    "uploads": ("How fast are large uploads?", "One volume, compared with MinIO."),
    "volumes": ("What do three copies cost?", "Three volumes compared with one, all on the same disk."),
    "syncing": ("How fast is it on a slow disk?", "One volume, compared with MinIO, on a disk that takes 10 ms per flush."),
    "reading": ("How close are reads to a static file server?",
                "Content in the [read cache](../docs/guides/hardware.md#memory), compared with nginx."),
    "uncached": ("And without the read cache?",
                 "Every request reads its content from the page cache and verifies it. The ratios are relative to nginx."),
    "parity": ("How fast is it with parity?",
               "Six volumes with two parity shards, compared with MinIO with six drives and `EC:2`, all on the same disk."),
    "parity-uncached": ("And with parity, but without the read cache?",
                        "The same servers. Every request reads its shards and verifies them."),
}


def degraded_cells(read: dict[str, Any]) -> dict[str, str]:
    """Returns the cells for reads without two volumes."""
    healthy, degraded = read["healthy"], read["degraded"]
    share = degraded["rate"] / healthy["rate"]
    return {"workload": f"get {read['size'] >> 20}MiB, {'cold' if read['is_cold'] else 'warm'}", "connections": str(read["connections"]),
            "per second with all volumes": number(healthy["rate"]), "rate ratio": ratio(share),
            "CPU ratio": ratio(degraded["cpu_us"] / healthy["cpu_us"]),
            "from the disk": f"{healthy['from_disk']:.0%} / {degraded['from_disk']:.0%}",
            "decoded": f"{degraded['decoded']:.0%}"}


def shard_sections(folder: pathlib.Path) -> list[str]:
    """Returns the sections with the results of shards.py, if there are some."""
    if not (folder / "shards.json").exists():
        return []
    document = json.loads((folder / "shards.json").read_text(encoding="utf-8"))
    machine = (folder / "shards.machine").read_text(encoding="utf-8").strip()
    ranges, memory = document["ranges_by_volumes"], document["memory"]
    touched = ", ".join(f"{count} read {volumes} volume{'s' * (volumes != '1')}" for volumes, count in ranges.items())
    return [
        "## What do two lost disks cost?",
        paragraph("Six volumes with two parity shards and no read cache. The ratios compare reads from four volumes with reads of the "
                  "same objects from all six. Before each cold pass, the part files are removed from "
                  "the page cache. The bytes from the disk (with six / four volumes) and the decoded bytes are shares of the content. "
                  f"Medians of {document['rounds']} rounds of {document['seconds']:.0f} s, {machine}. Foreign load was not measured."),
        markdown([degraded_cells(read) for read in document["reads"]]),
        "## What do ranges and many uploads need with parity?",
        paragraph(f"The same run. Of {sum(ranges.values())} aligned ranges of 4 KiB, {touched}, according to inotify."),
        paragraph(f"With {memory['uploads']} concurrent uploads of {memory['size'] >> 20} MiB and a "
                  f"[memory budget](../docs/guides/hardware.md#memory) of {memory['budget_mib']} MiB, the process grew from "
                  f"{memory['idle_mib']:.0f} MiB to a peak of {memory['peak_mib']:.0f} MiB. {memory['completed']:,} uploads "
                  f"completed, and {sum(memory['errors'].values()):,} failed."),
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
            | {f"of the {name}": f"{share:.1f} %" for name, share in test["shares"].items()})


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
            paragraph("Clients write parts of 8 MiB until the server returns 507, with two parity shards or three copies. The table "
                      "shows the content as a share of the size of the file systems, of their space without the "
                      "[reserve](../docs/reference/limits.md) and the metadata, and of the best possible use of that space. On small "
                      "disks, the reserve is a tenth of the size. In the extrapolated rows, an unwritten file takes most of each "
                      "disk, and counts as content at the cost measured for the rest. "
                      f"`conformance/drills/capacity.py` measured this on {', '.join(sorted({test['date'] for test in filled}))}."),
            markdown([capacity_cells(test) for test in filled])]
    for test in (test for test in tests if "logs" in test):
        rows = [log_cells(f"{group['count']} × {size_text(group['size'])}", [group]) for group in test["logs"]]
        sections += [
            "## How much space do JSON logs take?",
            paragraph("Bytes on six volumes per byte of generated logs. Both servers compress and use two parity shards. Holdall's "
                      "figures include its metadata, but not RocksDB's logs, whose size is bounded. "
                      f"`conformance/drills/capacity.py` measured this on {test['date']}."),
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
    elif versions := sorted({version for machine in machines for version in re.findall(r"with holdall ([^,\s]+)", machine)}):
        opening += f" The figures are for **Holdall {' and '.join(versions)}**."
    disturbed = sum(row.is_disturbed() for row in shown)
    if disturbed:
        opening += f" **The machine was not quiet:** {disturbed} of the {len(shown)} rows"
        opening += " had too much [foreign load](#method) (†)."
    return "\n\n".join(["# Performance", paragraph(opening), *sections, *shard_sections(folder), *capacity_sections(folder), METHOD,
                        peers(runs.values())]).rstrip() + "\n"


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.stdout.write(page(pathlib.Path(sys.argv[1])))

"""The arithmetic and the tables of disks.py."""

import dataclasses
import math
import re
from collections.abc import Sequence
from typing import Any

Row = dict[str, Any]

UNITS = {"GiB": 1 << 30, "MiB": 1 << 20, "KiB": 1 << 10, "B": 1}
# Logs and statistics of an idle server change its used space by less than this.
NOISE_BYTES = 256 << 10

# For each measurement: its title, and the field and the heading of each column.
TABLES = {
    "writes": ("Writes", {
        "size": "object", "server": "server", "objects": "objects", "put_rate": "PUT/s", "put_cpu_us": "CPU µs per PUT",
        "put_total_cpu_us": "with later work", "client_cpu_us": "client's CPU µs", "writes": "disk writes per PUT",
        "flushes": "flushes per PUT", "written_per_byte": "bytes written per byte", "retries": "retries"}),
    "space": ("Space", {
        "size": "object", "server": "server", "bytes_per_byte": "bytes on disk per byte",
        "gross_per_byte": "with the empty server", "blobs_per_byte": "in `blobs/`",
        "metadata_bytes": "metadata bytes per object and replica", "metadata_length": "by file length",
        "empty_mib": "empty server, MiB", "changed_seconds": "last change, s", "is_quiet": "quiet"}),
    "reads": ("Cold reads", {
        "size": "object", "server": "server", "get_rate": "GET/s", "get_cpu_us": "CPU µs per GET",
        "reads": "disk reads per GET", "read_per_byte": "bytes read per byte"}),
    "rebuild": ("A replaced disk", {
        "server": "server", "objects": "objects", "seconds": "seconds", "start_seconds": "until ready",
        "content_seconds": "until the content is complete",
        "cpu_seconds": "CPU seconds", "requests": "disk requests per object", "reads": "reads", "writes": "writes",
        "refilled_percent": "new disk, % of the old"}),
    "deletion": ("Space after 90 % are deleted", {
        "server": "server", "objects": "objects", "full_mib": "before, MiB", "percent_at_60": "% after 1 min",
        "percent_at_120": "2 min", "percent_at_180": "3 min", "percent": "% at the end", "left_mib": "MiB",
        "seconds": "end, s", "changed_seconds": "last change, s", "is_quiet": "quiet"}),
    "age": ("Age", {
        "server": "server", "sixth": "sixth", "rate": "requests/s", "p99_ms": "p99, ms", "list_p99_ms": "p99 of listings, ms",
        "cpu_us": "CPU µs per request", "memory_mib": "memory, MiB", "bytes_per_byte": "bytes on disk per live byte",
        "retries": "retries"}),
}
DRIFTING = ("rate", "p99_ms", "list_p99_ms", "cpu_us", "memory_mib", "bytes_per_byte")


@dataclasses.dataclass(frozen=True)
class Counters:
    """Completed requests of block devices."""

    reads: int = 0
    read_bytes: int = 0
    writes: int = 0
    written_bytes: int = 0
    discards: int = 0
    flushes: int = 0

    @staticmethod
    def parse(text: str) -> Counters:
        """Reads the file `stat` of a device. Its sectors always have 512 bytes."""
        fields = [int(word) for word in text.split()]
        return Counters(fields[0], fields[2] * 512, fields[4], fields[6] * 512, fields[11], fields[15])

    def __add__(self, other: Counters) -> Counters:
        return Counters(*(one + two for one, two in zip(dataclasses.astuple(self), dataclasses.astuple(other))))

    def __sub__(self, other: Counters) -> Counters:
        return Counters(*(one - two for one, two in zip(dataclasses.astuple(self), dataclasses.astuple(other))))


class QuietWatch:
    """Samples of the used space, by the seconds since the last request."""

    def __init__(self, quiet: float, used: int) -> None:
        self.quiet = quiet
        self.samples = [(0.0, used)]
        self.seconds = self.changed_seconds = 0.0
        self.level = used

    def observe(self, seconds: float, used: int) -> None:
        """Adds a sample. Small changes count as soon as their sum is more than noise."""
        self.samples.append((seconds, used))
        self.seconds = seconds
        if abs(used - self.level) > NOISE_BYTES:
            self.changed_seconds, self.level = seconds, used

    def is_quiet(self) -> bool:
        """Returns `True` if the last change is old enough."""
        return self.seconds - self.changed_seconds >= self.quiet

    def used_at(self, seconds: float) -> int | None:
        """Returns the first sample from this time on, if the watch has lasted so long."""
        return next((used for at, used in self.samples if at >= seconds), None)


def parse_size(text: str) -> int:
    """Returns the bytes of a size such as 100KiB."""
    found = re.fullmatch(rf"(\d+)({'|'.join(UNITS)})?", text)
    if not found:
        raise ValueError(f"{text} is no size")
    return int(found[1]) * UNITS[found[2] or "B"]


def format_size(size: int) -> str:
    """Returns a size in the largest unit that divides it."""
    return next(f"{size // factor} {unit}" for unit, factor in UNITS.items() if size % factor == 0)


def percentile(values: Sequence[float], percent: int) -> float | None:
    """Returns the smallest value that this share of the values does not exceed."""
    return sorted(values)[math.ceil(len(values) * percent / 100) - 1] if values else None


def write_costs(spent: Counters, grown: int, count: int, size: int) -> Row:
    """Returns the figures of `count` objects, for which the used space has grown by `grown` bytes."""
    return {"writes": spent.writes / count, "flushes": spent.flushes / count, "discards": spent.discards / count,
            "written_per_byte": spent.written_bytes / (count * size), "bytes_per_byte": grown / (count * size)}


def share(used: int | None, empty: int, full: int) -> float | None:
    """Returns the used space beyond `empty` in percent of `full`. Little data can fit into preallocated files."""
    return (used - empty) / full * 100 if used is not None and full > 0 else None


def drift(sixths: list[Row]) -> Row:
    """Compares the last sixth of a run with the second one. The first one is its warm-up."""
    second, last = sixths[1], sixths[-1]
    return {"sixth": "last to second"} | {
        name: f"{(last[name] / second[name] - 1) * 100:+.0f} %" for name in DRIFTING if second.get(name) and last.get(name)}


def cell(value: object) -> str:
    """Formats a value. Fractions get three significant digits."""
    if value is None:
        return ""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, float) and abs(value) < 99.95:
        return f"{value:#.3g}" if abs(value) >= 0.001 else "0"
    return f"{value:,.0f}" if isinstance(value, int | float) else str(value)


def page(results: dict[str, Any]) -> str:
    """Returns the results as Markdown."""
    lines = [f"{results['machine']}. Disks: {results.get('disks', 'none')}.", ""]
    lines += [f"- {name}: {version}" for name, version in results["servers"].items()]
    for name, (title, columns) in TABLES.items():
        rows = results.get("space" if name in ("writes", "reads") else name)
        if rows:
            lines += ["", f"## {title}", "", f"| {' | '.join(columns.values())} |",
                      "|" + "".join("---|" if field in ("size", "server", "sixth") else "---:|" for field in columns)]
            for row in rows:
                cells = [format_size(row[field]) if field == "size" else cell(row.get(field)) for field in columns]
                lines.append(f"| {' | '.join(cells)} |")
    if results["failures"]:
        lines += ["", "## Failures", "", *(f"- {failure}" for failure in results["failures"])]
    return "\n".join(lines)

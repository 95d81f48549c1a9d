#!/usr/bin/env python3
"""Prints the chart of the README as SVG, from the results of benches/run.sh.

    chart.py RESULTS

It has one panel for each workload in WORKLOADS, with the rates of all servers. As in the tables, † marks foreign load.
"""

import pathlib
import sys
from xml.sax.saxutils import escape

import page

WORKLOADS = ("get 4KiB", "get 1MiB", "put 16MiB")
NAMES = {"holdall": "Holdall", "minio": "MinIO", "seaweedfs": "SeaweedFS", "garage": "Garage"}

# Lengths in pixels.
PANEL, LABEL, BAR, LINE, MARGIN = 290, 80, 140, 22, 14


def panel(row: page.Row, left: int) -> list[str]:
    """Returns the title and the bars of a workload. The longest bar fills the panel."""
    results = [row.ours, *row.others]
    title = f"{row.workload.replace('get', 'GET').replace('put', 'PUT')}{' †' if row.is_disturbed() else ''}, per second"
    shapes = [f'<text x="{left}" y="24" font-weight="bold">{escape(title)}</text>']
    for index, result in enumerate(results):
        top, width = 36 + index * LINE, round(BAR * result.rate / max(one.rate for one in results))
        colour = "#1f6feb" if result is row.ours else "#9aa4af"
        shapes += [f'<text x="{left}" y="{top + 12}">{escape(NAMES.get(result.server, result.server))}</text>',
                   f'<rect x="{left + LABEL}" y="{top}" width="{width}" height="16" fill="{colour}"/>',
                   f'<text x="{left + LABEL + width + 6}" y="{top + 12}">{page.number(result.rate)}</text>']
    return shapes


def chart(run: page.Run) -> str:
    """Returns the SVG file."""
    rows = [row for workload in WORKLOADS for row in run.rows if row.workload == workload]
    width, height = len(WORKLOADS) * PANEL + MARGIN, 62 + LINE * max((len(row.others) + 1 for row in rows), default=0)
    shapes = [shape for index, row in enumerate(rows) for shape in panel(row, MARGIN + index * PANEL)]
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" font-family="sans-serif" font-size="13" fill="#1f2328">',
        f'<rect width="{width}" height="{height}" rx="6" fill="#fff"/>', *shapes,
        f'<text x="{MARGIN}" y="{height - 10}" font-size="11" fill="#59636e">One volume; {escape(run.machine)}</text>', "</svg>\n"])


if __name__ == "__main__":
    if len(sys.argv) != 2 or not (measured := page.read_run(pathlib.Path(sys.argv[1]), "servers")):
        sys.exit(__doc__)
    sys.stdout.write(chart(measured))

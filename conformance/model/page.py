"""The tables of docs/reference/compatibility.md that come from AWS's model of S3 and from the answers of the server."""

import os
import pathlib

import botocore
import expectations
from model import listed

PAGE = pathlib.Path(__file__).parents[2] / "docs/reference/compatibility.md"
BEGIN = "<!-- Written by conformance/model/page.py; the suite `model` checks it, HOLDALL_RECORD=1 writes it again. -->\n"
END = "<!-- End of the generated part. -->\n"


def table(head, rows):
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *rows])


def grouped(names, reasons):
    """Returns the names that a table of expectations.py has, by its reason."""
    groups = {}
    for name in names:
        if pattern := listed(reasons, name):
            groups.setdefault(reasons[pattern], []).append(name)
    return sorted(groups.items())


def generated(world):
    names = sorted(world.clients["s3"].meta.service_model.operation_names)
    refused, stored = expectations.REFUSED_OPERATIONS["s3"], expectations.STORED_ONLY
    working = [name for name in names if not listed(refused, name) and not listed(stored, name)]
    operations = [[", ".join(working), "yes", ""]]
    for answer, reasons in (("stored only", stored), ("refused", refused)):
        operations += [[", ".join(group), answer, reason] for reason, group in grouped(names, reasons)]
    found = sorted((kind, reason, sorted(group)) for (kind, reason), group in world.findings.items())
    parameters = [[", ".join(f"`{name}`" for name in group), kind, reason] for kind, reason, group in found if kind != "document"]
    fields = [[", ".join(group), reason] for kind, reason, group in found if kind == "document"]
    return "\n".join([
        f"\nThe S3 model in botocore {botocore.__version__} has {len(names)} operations, and {len(working)} of them work.\n",
        table(["operations", "", "reason"], operations),
        "These operations honour all their parameters, as headers or in a signed query, except the following.\n",
        table(["parameter", "", "reason"], parameters),
        "They store every field of their request documents, except these, which they refuse.\n",
        table(["operations", "refused fields"], fields),
        "",
    ])


def check(world):
    before, _, rest = PAGE.read_text(encoding="utf-8").partition(BEGIN)
    written, _, after = rest.partition(END)
    if os.environ.get("HOLDALL_RECORD"):
        PAGE.write_text(before + BEGIN + generated(world) + END + after, encoding="utf-8")
    elif written != generated(world):
        raise AssertionError(f"{PAGE.name} is out of date; run this suite with HOLDALL_RECORD=1")

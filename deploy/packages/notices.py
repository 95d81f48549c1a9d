#!/usr/bin/env python3
"""Writes the files that accompany the program: its licence, the licences of all that it contains, and the bill of materials.

Usage: notices.py FEATURES FOLDER
"""

import json
import re
import shutil
import sys
from pathlib import Path

import sbom
from sbom import Entry

LICENCE_FILE = re.compile(r"(?!.*\.rs$)((un)?licen[cs]e|copying|copyright|notice)", re.IGNORECASE)
# Folders of a crate whose code is not compiled.
UNUSED = {"contrib", "examples", "programs", "snappy", "tests"}
INTRODUCTION = """\
The program holdall contains the following software of others. Where a component offers a choice of licences, all are reproduced.
The text of the Apache License 2.0 is that of Holdall's own licence.
"""


def crate_texts(package: Entry) -> list[str]:
    """Returns the licences in the source of a crate, including those of the libraries that it bundles."""
    folder = Path(package["manifest_path"]).parent
    files = [path for path in sorted(folder.rglob("*")) if LICENCE_FILE.match(path.name) and path.is_file()]
    texts = [path.read_text("utf-8", "replace") for path in files if not UNUSED & set(path.relative_to(folder).parts)]
    return texts or [standard_text(package["license"] or "", ", ".join(package["authors"]) or f"the authors of {package['name']}")]


def standard_text(licence: str, holders: str) -> str:
    """Returns the notice for a component that names its licence, but has no file with it."""
    choices = re.split("/| OR ", licence)
    if "Apache-2.0" in choices:
        return f"Copyright {holders}\n\nLicensed under the Apache License, Version 2.0."
    if "MIT" in choices:
        return f"Copyright {holders}\n\n{Path(__file__).with_name('MIT.txt').read_text()}"
    sys.exit(f"holdall: there is no text for the licence `{licence}` of {holders}")


def third_party(metadata: Entry) -> str:
    """Returns each text once, below the names of the components that have it."""
    found = [(f"{crate['name']} {crate['version']}", text) for crate in sbom.crates(metadata) if crate["source"] for text in crate_texts(crate)]
    for script in sbom.scripts():
        found.append((f"{script.name} {script.version}", script.notice or standard_text(script.licence, script.holders)))
    found.append(("the character maps and decoders of pdfjs-dist", (sbom.VENDOR / "pdf/LICENSE").read_text("utf-8")))
    found.append(("the standard library of Rust", standard_text("MIT", "The Rust Project Contributors")))
    users: dict[str, list[str]] = {}
    for name, text in sorted(set(found)):
        users.setdefault(text.strip("\n"), []).append(name)
    return "\n".join([INTRODUCTION, *("\n".join(["=" * 79, *names, "-" * 79, text, ""]) for text, names in users.items())])


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    metadata, folder = sbom.cargo_metadata(sys.argv[1]), Path(sys.argv[2])
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(sbom.ROOT / "LICENSE", folder / "copyright")
    (folder / "third-party.txt").write_text(third_party(metadata), "utf-8")
    (folder / "holdall.cdx.json").write_text(json.dumps(sbom.document(metadata), indent=1) + "\n")


if __name__ == "__main__":
    main()

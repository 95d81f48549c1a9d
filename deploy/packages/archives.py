#!/usr/bin/env python3
"""Builds the wheel and the npm package around finished programs. The same input gives the same bytes.

Usage: archives.py wheel FOLDER VERSION PLATFORM PROGRAM        PLATFORM is a tag such as manylinux_2_28_x86_64
       archives.py npm FOLDER VERSION CPU=PROGRAM...            CPU is x64 or arm64

The variable NOTICES names a folder of notices.py. Archives for tests can do without it.
"""

import base64
import gzip
import hashlib
import io
import json
import os
import re
import stat
import sys
import tarfile
import time
import zipfile
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
README = HERE / "README.package.md"
LICENSE = HERE.parents[1] / "LICENSE"
# ZIP has no dates before 1980.
TIME = max(int(os.environ.get("SOURCE_DATE_EPOCH", "0")), 315532800)

METADATA = """\
Metadata-Version: 2.4
Name: holdall
Version: {version}
Summary: An S3-compatible server for development and tests, with the program inside
License-Expression: Apache-2.0
License-File: LICENSE
Classifier: Framework :: Pytest
Classifier: Typing :: Typed
Requires-Python: >=3.9
Description-Content-Type: text/markdown

"""

ENTRY_POINTS = """\
[console_scripts]
holdall = holdall.__main__:main

[pytest11]
holdall = holdall.pytest_plugin
"""


class Member(NamedTuple):
    """A file in an archive."""

    name: str
    content: bytes
    mode: int = 0o644


def notices(licences: str, bills: str) -> list[Member]:
    """Returns the licences of others and the bill of materials, with these prefixes."""
    folder = os.environ.get("NOTICES")
    places = {"third-party.txt": licences, "holdall.cdx.json": bills}
    return [Member(prefix + name, Path(folder, name).read_bytes()) for name, prefix in places.items()] if folder else []


def record_line(member: Member) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(member.content).digest()).rstrip(b"=").decode()
    return f"{member.name},sha256={digest},{len(member.content)}\n"


def build_wheel(folder: Path, version: str, platform: str, program: str) -> None:
    # Cargo's 1.0.0-rc.1 is Python's 1.0.0rc1. A hyphen would end the version in the name of the file.
    version = re.sub(r"-(?:(a)lpha|(b)eta|(rc))\.?(?=\d+$)", r"\1\2\3", version)
    if "-" in version:
        sys.exit(f"holdall: a wheel cannot have the version {version}; use -alpha.N, -beta.N or -rc.N")
    info, tag = f"holdall-{version}.dist-info", f"py3-none-{platform}"
    sources = sorted(path for path in (HERE / "python" / "holdall").iterdir() if path.is_file())
    members = [
        *(Member(f"holdall/{path.name}", path.read_bytes()) for path in sources),
        Member("holdall/holdall", Path(program).read_bytes(), 0o755),
        Member(f"{info}/METADATA", METADATA.format(version=version).encode() + README.read_bytes()),
        Member(f"{info}/WHEEL", f"Wheel-Version: 1.0\nGenerator: holdall\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()),
        Member(f"{info}/entry_points.txt", ENTRY_POINTS.encode()),
        Member(f"{info}/licenses/LICENSE", LICENSE.read_bytes()),
        *notices(f"{info}/licenses/", f"{info}/sboms/"),
    ]
    members.append(Member(f"{info}/RECORD", ("".join(map(record_line, members)) + f"{info}/RECORD,,\n").encode()))
    with zipfile.ZipFile(folder / f"holdall-{version}-{tag}.whl", "w") as archive:
        for member in members:
            entry = zipfile.ZipInfo(member.name, time.gmtime(TIME)[:6])
            entry.external_attr = (stat.S_IFREG | member.mode) << 16
            archive.writestr(entry, member.content, zipfile.ZIP_DEFLATED)


def build_npm(folder: Path, version: str, programs: dict[str, str]) -> None:
    source = HERE / "npm"
    manifest = json.loads((source / "package.json").read_text()) | {"version": version, "cpu": sorted(programs)}
    members = [
        Member("package.json", json.dumps(manifest, indent=2).encode()),
        Member("README.md", README.read_bytes()),
        Member("LICENSE", LICENSE.read_bytes()),
        *notices("", ""),
        *(Member(name, (source / name).read_bytes()) for name in ("index.js", "index.d.ts")),
        Member("holdall", (source / "holdall").read_bytes(), 0o755),
        *(Member(f"programs/{cpu}/holdall", Path(path).read_bytes(), 0o755) for cpu, path in sorted(programs.items())),
    ]
    with (
        gzip.GzipFile(folder / f"holdall-{version}.tgz", "wb", compresslevel=6, mtime=TIME) as compressed,
        tarfile.open(fileobj=compressed, mode="w") as archive,
    ):
        for member in members:
            entry = tarfile.TarInfo(f"package/{member.name}")
            entry.size, entry.mode, entry.mtime = len(member.content), member.mode, TIME
            archive.addfile(entry, io.BytesIO(member.content))


def main() -> None:
    match sys.argv[1:]:
        case ["wheel", folder, version, platform, program]:
            build_wheel(Path(folder), version, platform, program)
        case ["npm", folder, version, *programs] if programs:
            build_npm(Path(folder), version, dict(program.split("=", 1) for program in programs))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()

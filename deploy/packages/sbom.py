#!/usr/bin/env python3
"""Prints the bill of materials of the program in the format CycloneDX: its crates, the libraries that they bundle, and its JavaScript.

Usage: sbom.py FEATURES
"""

import json
import re
import subprocess
import sys
import tomllib
from pathlib import Path
from typing import Any
from typing import NamedTuple
from urllib.parse import quote

ROOT = Path(__file__).resolve().parents[2]
VENDOR = ROOT / "crates/front/src/console/page/vendor"
BUNDLED = {
    "libmimalloc-sys": ("mimalloc", "MIT"),
    "librocksdb-sys": ("rocksdb", "(Apache-2.0 OR GPL-2.0-only) AND BSD-3-Clause"),
    "lz4-sys": ("lz4", "BSD-2-Clause"),
    "zstd-sys": ("zstd", "BSD-3-Clause OR GPL-2.0-only"),
}
SCRIPT_LICENCES = {"htm": "Apache-2.0", "marked": "MIT", "pdfjs-dist": "Apache-2.0 AND BSD-3-Clause", "preact": "MIT", "uqr": "MIT"}

Entry = dict[str, Any]


class Script(NamedTuple):
    """A JavaScript library, with its notice or else the holders of its copyright."""

    name: str
    version: str
    licence: str
    notice: str = ""
    holders: str = ""


def output(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def linked(resolve: Entry) -> dict[str, list[str]]:
    """The dependencies of each package that is part of the program. Those of build scripts and tests are not."""
    nodes = {node["id"]: node for node in resolve["nodes"]}
    found, waiting = {}, [resolve["root"]]
    while waiting:
        package = waiting.pop()
        if package not in found:
            dependencies = nodes[package]["deps"]
            normal = [d["pkg"] for d in dependencies if any(kind["kind"] is None for kind in d["dep_kinds"])]
            found[package] = sorted(normal)
            waiting += normal
    return found


def component(package: Entry, checksums: dict[tuple[str, str], str]) -> Entry:
    name, version = package["name"], package["version"]
    entry = library("cargo", name, version, package["license"])
    if checksum := checksums.get((name, version)):
        entry["hashes"] = [{"alg": "SHA-256", "content": checksum}]
    return entry


def library(kind: str, name: str, version: str, licence: str | None) -> Entry:
    purl = f"pkg:{kind}/{name}@{quote(version, safe='')}"
    entry: Entry = {"type": "library", "bom-ref": purl, "name": name, "version": version, "purl": purl}
    if licence:
        # Old manifests write "MIT/Apache-2.0".
        entry["licenses"] = [{"expression": licence.replace("/", " OR ")}]
    return entry


def bundled(package: Entry) -> Entry:
    """The library in C or C++ whose source is in a crate of BUNDLED."""
    name, licence = BUNDLED[package["name"]]
    if name == "mimalloc":
        header = (Path(package["manifest_path"]).parent / "mimalloc/include/mimalloc.h").read_text("utf-8")
        [numbers] = re.findall(r"define MI_MALLOC_VERSION (\d+)(\d\d)(\d\d)\b", header)
        version = ".".join(str(int(number)) for number in numbers)
    else:
        [version] = re.findall(r"(\d+\.\d+\.\d+)$", package["version"].partition("+")[2])
    return library("generic", name, version, licence)


def scripts() -> list[Script]:
    """The JavaScript libraries of the console. Each begins with a comment `/*! NAME VERSION, …`."""
    found = {}
    for path in sorted(VENDOR.glob("*.js")):
        text = path.read_text("utf-8")
        comments = re.findall(r"/\*! ((\S+) (\d[^,]*),.*?)\*/(?:\s*/\*\*(\s*\* @licstart.*?)\*/)?", text, re.DOTALL)
        if not comments or any(name not in SCRIPT_LICENCES for _, name, _, _ in comments):
            sys.exit(f"holdall: {path} needs a comment with its name and version, and an entry in SCRIPT_LICENCES")
        for comment, name, version, more in comments:
            found[name, version] = Script(name, version, SCRIPT_LICENCES[name], notice=comment + more)
        # PDF.js bundles this one without a comment.
        for version, holders in re.findall(r'version:"([\d.]+)",mode:[^,]*,copyright:"([^"]*zloirock[^"]*)"', text):
            found["core-js", version] = Script("core-js", version, "MIT", holders=holders)
    return list(found.values())


def compiler(field: str) -> str:
    return next(line.split()[1] for line in output("rustc", "-vV").splitlines() if line.startswith(f"{field}: "))


def cargo_metadata(features: str) -> Entry:
    options = ["--locked", "--format-version=1", f"--filter-platform={compiler('host')}", f"--features={features}"]
    return dict(json.loads(output("cargo", "metadata", *options)))


def crates(metadata: Entry) -> list[Entry]:
    graph = linked(metadata["resolve"])
    return [package for package in metadata["packages"] if package["id"] in graph]


def document(metadata: Entry) -> Entry:
    lock = tomllib.loads((ROOT / "Cargo.lock").read_text())
    checksums = {(p["name"], p["version"]): p.get("checksum") for p in lock["package"]}
    graph, root = linked(metadata["resolve"]), metadata["resolve"]["root"]
    components = {p["id"]: component(p, checksums) for p in crates(metadata)}
    others = [
        *((p["id"], bundled(p)) for p in crates(metadata) if p["name"] in BUNDLED),
        *((root, library("npm", script.name, script.version, script.licence)) for script in scripts()),
        (root, library("generic", "rust-std", compiler("release"), "MIT OR Apache-2.0")),
    ]
    for parent, entry in others:
        components[entry["purl"]], graph[entry["purl"]] = entry, []
        graph[parent].append(entry["purl"])
    reference = {package: entry["bom-ref"] for package, entry in components.items()}
    program = components.pop(root) | {"type": "application"}
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": program},
        "components": sorted(components.values(), key=lambda entry: entry["bom-ref"]),
        "dependencies": [
            {"ref": reference[package], "dependsOn": [reference[d] for d in dependencies]}
            for package, dependencies in sorted(graph.items())
        ],
    }


if __name__ == "__main__":
    print(json.dumps(document(cargo_metadata(sys.argv[1])), indent=1))

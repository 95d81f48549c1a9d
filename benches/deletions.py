#!/usr/bin/env python3
"""Measures what deleted objects still cost on an idle server with one volume, and prints the results as JSON.

    deletions.py PROGRAM DIRECTORY {listing,space} [--objects N]

- listing: the CPU time of a listing that returns one key, after all other keys of its prefix were deleted.
- space: the allocated bytes of the volume, after nine tenths of its objects of 32 KiB were deleted.
"""

import argparse
import base64
import concurrent.futures
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[1] / "conformance" / name) for name in ("drills", "fleet")]

from usage import cpu_seconds

import server as holdall
from s3 import Client

WRITERS = 16


def connect(server: holdall.Server) -> Client:
    """Returns a client of the root user."""
    return Client(server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=300)


def checked(reply: tuple[int, object, bytes]) -> bytes:
    """Returns the body of a reply, which must report no error."""
    status, _, body = reply
    if status != 200 or b"<Error>" in body:
        raise RuntimeError(f"{status}: {body[:300]!r}")
    return body


def put(server: holdall.Server, keys: list[str], size: int) -> None:
    """Writes objects with random content."""
    def write(first: int) -> None:
        client = connect(server)
        for key in keys[first::WRITERS]:
            checked(client.request("PUT", f"/aged/{key}", None, os.urandom(size)))

    with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, range(WRITERS)))


def delete(server: holdall.Server, keys: list[str]) -> None:
    """Deletes objects, a thousand with each request."""
    client = connect(server)
    for first in range(0, len(keys), 1000):
        objects = "".join(f"<Object><Key>{key}</Key></Object>" for key in keys[first:first + 1000])
        body = f"<Delete><Quiet>true</Quiet>{objects}</Delete>".encode()
        digest = base64.b64encode(hashlib.md5(body).digest()).decode()
        checked(client.request("POST", "/aged", {"delete": ""}, body, {"content-md5": digest}))


def listing(server: holdall.Server, keys: list[str]) -> dict[str, float]:
    """Returns the server's CPU time for a listing in milliseconds."""
    def cost() -> float:
        assert server.process
        client, before, end, count = connect(server), cpu_seconds([server.process.pid]), time.monotonic() + 2, 0
        while time.monotonic() < end:
            count += checked(client.request("GET", "/aged", {"list-type": "2", "prefix": "queue/"})).count(b"<Key>")
        return round((cpu_seconds([server.process.pid]) - before) * 1000 / count, 2)

    put(server, ["queue/last"], 0)
    fresh = cost()
    put(server, keys, 0)
    delete(server, keys)
    at_once = cost()
    time.sleep(28)
    return {"fresh_ms": fresh, "at_once_ms": at_once, "after_30_s_ms": cost()}


def space(server: holdall.Server, keys: list[str]) -> dict[str, float]:
    """Returns the size of the volume in MiB."""
    def size() -> int:
        # A file that RocksDB deletes during the count is no error.
        return int(subprocess.run(["du", "-sm", *server.volumes], capture_output=True, check=False).stdout.split()[0])

    put(server, keys, 32 << 10)
    sizes: dict[str, float] = {"full_mib": size()}
    delete(server, [key for number, key in enumerate(keys) if number % 10])
    for minute in range(1, 5):
        time.sleep(60)
        sizes[f"after_{minute}_min_mib"] = size()
    return sizes


def main() -> None:
    """Runs the measurement that the command line names."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("directory")
    parser.add_argument("measurement", choices=["listing", "space"])
    parser.add_argument("--objects", type=int, help="default: 300,000 for listing, 30,240 (945 MiB) for space")
    chosen = parser.parse_args()
    measure, count = (listing, 300_000) if chosen.measurement == "listing" else (space, 30_240)
    with tempfile.TemporaryDirectory(dir=chosen.directory) as folder:
        server = holdall.Server(chosen.program, [f"{folder}/volume"], f"{folder}/log")
        try:
            server.start()
            checked(connect(server).request("PUT", "/aged"))
            print(json.dumps(measure(server, [f"queue/{number:09}" for number in range(chosen.objects or count)])))
        finally:
            server.kill()


if __name__ == "__main__":
    main()

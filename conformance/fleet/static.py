#!/usr/bin/env python3
"""Compares downloads with those from nginx, with wrk as the client of both.

    conformance/fleet/static.py [--rounds 5]

Each size is measured with one object, which stays in the cache of the processor, and with 256 MiB of objects, which do not.
Holdall runs three times: as it is, without zero copy, and without its read cache. It needs wrk and nginx.
"""

import argparse
import contextlib
import os
import pathlib
import re
import resource
import statistics
import subprocess
import tempfile

from process import die_with_parent
from process import until
from usage import cpu_seconds

import server as holdall
from s3 import Client

SIZES = {"64 KiB": 64 << 10, "1 MiB": 1 << 20, "16 MiB": 16 << 20}
SET_BYTES = 256 << 20
NGINX = """daemon off; user root; worker_processes auto; pid nginx.pid; events {{ }}
http {{ sendfile on; tcp_nopush on; access_log off; keepalive_requests 1000000000; server {{ listen 127.0.0.1:{port}; root .; }}
client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t; }}"""
SCRIPT = """requests, n = {{}}, 0
init = function() for i, r in ipairs({{{0}}}) do requests[i] = wrk.format("GET", r[1], r[2]) end end
request = function() n = n % #requests + 1; return requests[n] end"""


def without_zero_copy() -> None:
    """Limits the addresses of a child, so that the server cannot reserve its immutable pages."""
    die_with_parent()
    resource.setrlimit(resource.RLIMIT_AS, (32 << 30, 32 << 30))


def start_servers(folder: pathlib.Path, ends: contextlib.ExitStack) -> dict[str, tuple[Client, int]]:
    """Starts all servers with the same objects. Returns a client and the process id of each."""
    port = holdall.free_port()
    (folder / "files").mkdir()
    (folder / "nginx.conf").write_text(NGINX.format(port=port))
    nginx = subprocess.Popen(["nginx", "-p", f"{folder}/", "-e", "nginx.log", "-c", "nginx.conf"])
    ends.callback(nginx.terminate)
    until("nginx", (folder / "nginx.pid").exists)
    servers = {"nginx": (Client(port, holdall.ACCESS_KEY, holdall.SECRET_KEY), nginx.pid)}
    for number, name in enumerate(("Holdall", "without zero copy", "without read cache")):
        (folder / str(number)).mkdir()
        server = holdall.Server(holdall.binary(), [str(folder / str(number))], str(folder / f"{number}.log"))
        server.settings = {"HOLDALL_READ_CACHE": "0" if number == 2 else "1GiB", "HOLDALL_LOG_LEVEL": "warn"}
        server.before = without_zero_copy if number == 1 else die_with_parent
        ends.callback(server.kill)
        server.start()
        servers[name] = (Client(server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY), server.process.pid)
        servers[name][0].request("PUT", "/files")
    return servers


def fill(folder: pathlib.Path, servers: dict[str, tuple[Client, int]], size: int) -> list[str]:
    """Stores objects of one size everywhere, and returns their paths."""
    paths = [f"/files/{size}-{number}" for number in range(SET_BYTES // size)]
    for path in paths:
        content = os.urandom(size)
        (folder / path[1:]).write_bytes(content)
        for client, _ in list(servers.values())[1:]:
            client.request("PUT", path, body=content, headers={"x-amz-content-sha256": "UNSIGNED-PAYLOAD"})
    return paths


def download(folder: pathlib.Path, server: tuple[Client, int], paths: list[str]) -> tuple[float, float]:
    """Runs wrk for a second. Returns the requests each second, and the server's microseconds for each."""
    client, pid = server
    headers = [", ".join(f'["{name}"] = "{value}"' for name, value in client.signed("GET", path, b"").items()) for path in paths]
    script = SCRIPT.format(", ".join(f'{{"{path}", {{{fields}}}}}' for path, fields in zip(paths, headers, strict=True)))
    (folder / "wrk.lua").write_text(script.replace('["host"]', '["Host"]'))
    before = cpu_seconds([pid])
    output = subprocess.check_output(["wrk", "-t1", "-c16", "-d1s", "-s", f"{folder}/wrk.lua", f"http://{client.host}/"], text=True)
    if re.search("Non-2xx|Socket errors", output):
        raise AssertionError(output)
    count, rate = int(re.findall(r"(\d+) requests in", output)[0]), float(re.findall(r"Requests/sec:\s*(\S+)", output)[0])
    return rate, (cpu_seconds([pid]) - before) * 1e6 / count


def main() -> None:
    """Prints the medians of rounds in which the servers alternate."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5, help="runs of each measurement, after two for the caches")
    rounds = parser.parse_args().rounds
    with tempfile.TemporaryDirectory() as text, contextlib.ExitStack() as ends:
        folder = pathlib.Path(text)
        servers = start_servers(folder, ends)
        for label, size in SIZES.items():
            every = fill(folder, servers, size)
            for paths in (every[:1], every):
                runs = [{name: download(folder, server, paths) for name, server in servers.items()} for _ in range(rounds + 2)][2:]
                ratios = {name: statistics.median(run[name][0] / run["nginx"][0] for run in runs) for name in servers}
                micros = {name: statistics.median(run[name][1] for run in runs) for name in servers}
                results = "; ".join(f"{name} {ratios[name]:.2f} ({micros[name]:.0f} µs)" for name in servers)
                print(f"{len(paths)} of {label}, nginx {statistics.median(run['nginx'][0] for run in runs):.0f}/s: {results}", flush=True)


if __name__ == "__main__":
    main()

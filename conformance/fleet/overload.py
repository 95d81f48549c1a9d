#!/usr/bin/env python3
"""Checks a server under overload, and prints the figures of benches/crowd.md.

    conformance/fleet/overload.py

It opens as many connections as the limit of open files allows, and starts 2,000 uploads at once. It needs 2 GB in TMPDIR.
"""

import asyncio
import collections
import os
import resource
import socket
import statistics
import tempfile
import time

from process import die_with_parent
from usage import resident_mib

import server as holdall
from s3 import Client

BUCKET = "crowd"
CONNECTIONS_MAX, CONNECTION_KIB_MAX = 18_500, 24
UPLOADS, UPLOAD_BYTES, UPLOADS_MIB_MAX = 2000, 1 << 20, 600
# Once half of the 28,000 local ports are in use between two addresses, Linux searches all of them for each further connection.
CONNECTIONS_OF_ADDRESS = 5000
# With this option, `connect` chooses the port instead of `bind`. Python has the name from 3.12 on.
IP_BIND_ADDRESS_NO_PORT = 24
UNSIGNED = {"x-amz-content-sha256": "UNSIGNED-PAYLOAD"}
USERS = ("ann", "bob")
SETUP = f'[[bucket]]\nname = "{BUCKET}"\n' + "".join(f"""
[[user]]
name = "{name}"
policies = ["AmazonS3FullAccess"]
[[key]]
user = "{name}"
access_key = "{name}-access-key"
secret_key_env = "HOLDALL_SECRET_KEY"
""" for name in USERS)

Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]


def head(client: Client, method: str, key: str, length: int = 0) -> bytes:
    """Returns the head of a signed request."""
    path = f"/{BUCKET}/{key}"
    headers = {**client.signed(method, path, b"", UNSIGNED), "content-length": length}
    return "".join([f"{method} {path} HTTP/1.1\r\n", *(f"{name}: {value}\r\n" for name, value in headers.items()), "\r\n"]).encode()


async def exchange(connection: Connection, request: bytes, body: bytes = b"") -> int:
    """Sends a request, reads the reply, and returns its status."""
    reader, writer = connection
    writer.write(request)
    for start in range(0, len(body), 64 << 10):
        writer.write(body[start:start + (64 << 10)])
        await writer.drain()
    lines = (await reader.readuntil(b"\r\n\r\n")).lower().split(b"\r\n")
    await reader.readexactly(sum(int(line[15:]) for line in lines if line.startswith(b"content-length:")))
    return int(lines[0].split()[1])


def connect(port: int, count: int) -> list[socket.socket]:
    """Opens connections. The server closes one that stays without a request, so callers must have their requests ready."""
    sockets = []
    for number in range(count):
        sockets.append(socket.socket())
        sockets[-1].setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
        sockets[-1].bind((f"127.0.0.{1 + number // CONNECTIONS_OF_ADDRESS}", 0))
        sockets[-1].connect(("127.0.0.1", port))
    return sockets


async def streams(sockets: list[socket.socket]) -> list[Connection]:
    """Hands connections to asyncio, which takes seconds for thousands of them."""
    return await asyncio.gather(*(asyncio.open_connection(sock=one) for one in sockets))


async def check_connections(server: holdall.Server, client: Client) -> bool:
    """Lets all connections download at once, and then upload at once."""
    count = min(CONNECTIONS_MAX, resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 16 * 15 - 100)
    downloads = [head(client, "GET", "small") for _ in range(count)]
    uploads = [head(client, "PUT", f"small-{number}", 1024) for number in range(count)]
    before, sockets = resident_mib(server.process.pid), connect(server.port, count)
    begun = time.monotonic()
    for one, request in zip(sockets, downloads):
        one.sendall(request)
    connections, is_good = await streams(sockets), True
    for method, body, requests in (("GET", b"", [b""] * count), ("PUT", bytes(1024), uploads)):
        statuses = collections.Counter(await asyncio.gather(*map(exchange, connections, requests, [body] * count)))
        seconds, kib = time.monotonic() - begun, (resident_mib(server.process.pid) - before) * 1024 / count
        print(f"{method} on {count} connections at once: {dict(statuses)} in {seconds:.1f} s; then {kib:.1f} KiB each", flush=True)
        is_good &= statuses == {200: count} and (bool(body) or kib < CONNECTION_KIB_MAX)
        begun = time.monotonic()
    for _, writer in connections:
        writer.close()
    return is_good


async def check_uploads(server: holdall.Server, client: Client, other: Client) -> bool:
    """Starts all uploads of one user at once, while another user uploads one after the other."""
    body = os.urandom(UPLOAD_BYTES)
    requests = [head(client, "PUT", f"large-{number}", len(body)) for number in range(UPLOADS)]
    own, *connections = await streams(connect(server.port, UPLOADS + 1))
    begun, waits = time.monotonic(), []
    crowd = asyncio.gather(*map(exchange, connections, requests, [body] * UPLOADS))
    statuses: collections.Counter[int] = collections.Counter()
    while not crowd.done():
        sent = time.monotonic()
        statuses[await exchange(own, head(other, "PUT", "other", len(body)), body)] += 1
        waits.append(time.monotonic() - sent)
    statuses.update(await crowd)
    seconds, peak = time.monotonic() - begun, resident_mib(server.process.pid, "VmHWM")
    print(f"{UPLOADS} uploads of 1 MiB at once: {dict(statuses)} in {seconds:.1f} s, at most {peak:.0f} MiB", flush=True)
    print(f"{len(waits)} of them by another user: median {statistics.median(waits):.2f} s, longest {max(waits):.2f} s", flush=True)
    for _, writer in (own, *connections):
        writer.close()
    return set(statuses) == {200} and peak <= UPLOADS_MIB_MAX and statistics.median(waits) < seconds / 4


def main() -> int:
    """Runs each check with a new server."""
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    with tempfile.TemporaryDirectory() as folder:
        with open(f"{folder}/setup.toml", "w", encoding="utf-8") as setup:
            setup.write(SETUP)
        server = holdall.Server(holdall.binary(), [f"{folder}/volume"], f"{folder}/server.log")
        server.settings, server.before = {"HOLDALL_SETUP_FILE": setup.name, "HOLDALL_LOG_LEVEL": "warn"}, die_with_parent
        os.mkdir(f"{folder}/volume")
        ann, bob = (Client(server.port, f"{name}-access-key", holdall.SECRET_KEY) for name in USERS)
        try:
            server.start()
            ann.request("PUT", f"/{BUCKET}/small", body=bytes(4096))
            serves_all = asyncio.run(check_connections(server, ann))
            server.stop()
            server.start()
            verdicts = {"all connections are served": serves_all, "uploads wait in turn": asyncio.run(check_uploads(server, ann, bob))}
            for title, is_good in verdicts.items():
                print(f"{'ok' if is_good else 'FAILED':<8}overload: {title}")
            passed = sum(verdicts.values())
            print(f"{passed} passed, {len(verdicts) - passed} failed, 0 skipped")
            return int(passed < len(verdicts))
        finally:
            server.kill()


if __name__ == "__main__":
    raise SystemExit(main())

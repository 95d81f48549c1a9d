"""Measures `holdall import` beside `mc mirror` and `rclone sync`, from one MinIO server to new Holdall servers.

    HOLDALL_BIN=target/release/holdall python conformance/import/measure.py 100000

The argument is the number of small objects. The others copy the latest versions only, without their ids and dates. They get the
bucket without versions, which has a quarter of the objects, because they are slower.
"""

import os
import pathlib
import resource
import shutil
import subprocess
import sys
import tempfile
import time

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "replication")]
sys.path.insert(0, str(CONFORMANCE / "import"))

import content
from checks import equal
from move import BUCKETS
from move import Move
from move import Source
from versions import list_versions

import server as holdall

CLIENTS = pathlib.Path(os.environ.get("HOLDALL_CACHE", pathlib.Path.home() / ".cache/holdall")) / "clients"


def timed(what: str, command: list[str], environment: dict[str, str]) -> float:
    """Runs a command, prints what it took, and returns the seconds."""
    before, begun = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic()
    done = subprocess.run(command, env={**os.environ, **environment}, capture_output=True, text=True, check=False)
    after, seconds = resource.getrusage(resource.RUSAGE_CHILDREN), time.monotonic() - begun
    if done.returncode:
        raise SystemExit(f"{what}: {done.stdout[-2000:]} {done.stderr[-2000:]}")
    cpu = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    print(f"{what}: {seconds:.1f} s, {cpu:.1f} s of CPU time", flush=True)
    return seconds


def target(folder: pathlib.Path, old: Source, name: str) -> Move:
    """Starts a new server."""
    (folder / name).mkdir()
    return Move(folder / name, old)


def measure(folder: pathlib.Path, old: Source) -> None:
    """Copies everything three times, to a new server each time."""
    move = target(folder, old, "holdall")
    begun = time.monotonic()
    print(move.run("--yes", "--skip-hidden"))
    seconds = time.monotonic() - begun
    versions = sum(len(list_versions(move.client(), bucket)) for bucket in BUCKETS)
    objects = sum(len(move.client().list(bucket)) for bucket in BUCKETS)
    print(f"holdall import: {seconds:.1f} s for {versions} versions, {objects} of them the latest; {versions / seconds:.0f}/s", flush=True)
    print(move.run("verify", "--skip-hidden"))
    move.new.kill()

    mc = shutil.which("mc") or str(CLIENTS / "minio-client/bin/mc")
    ports = {"old": old.port}
    for tool in ("mc mirror", "rclone sync"):
        other = target(folder, old, tool.split()[0])
        ports["new"] = other.new.port
        hosts = {f"MC_HOST_{name}": f"http://{holdall.ACCESS_KEY}:{holdall.SECRET_KEY}@127.0.0.1:{port}" for name, port in ports.items()}
        for name, port in ports.items():
            settings = {"TYPE": "s3", "PROVIDER": "Minio", "ENDPOINT": f"http://127.0.0.1:{port}", "ACCESS_KEY_ID": holdall.ACCESS_KEY,
                        "SECRET_ACCESS_KEY": holdall.SECRET_KEY}
            hosts.update({f"RCLONE_CONFIG_{name.upper()}_{key}": value for key, value in settings.items()})
        other.client().request("PUT", "/plain")
        command = {"mc mirror": [mc, "--config-dir", str(folder / "mc"), "mirror", "--quiet", "old/plain", "new/plain"],
                   "rclone sync": ["rclone", "sync", "--transfers", "32", "--checkers", "32", "old:plain", "new:plain"]}[tool]
        rate = len(move.old.client().list("plain")) / timed(tool, command, hosts)
        equal(len(other.client().list("plain")), len(move.old.client().list("plain")), "objects")
        print(f"{tool}: {rate:.0f}/s; holdall import has {versions / seconds / rate:.1f} times the rate", flush=True)
        other.new.kill()


def main() -> None:
    """Fills the old server, and measures."""
    count = int(sys.argv[1])
    with tempfile.TemporaryDirectory() as path, Source(pathlib.Path(path)) as old:
        begun = time.monotonic()
        content.create_buckets(old.client())
        content.create_users(old.client(), 50)
        content.put_every_kind(old.client())
        content.put_many(old.client, count)
        print(f"filled in {time.monotonic() - begun:.0f} s", flush=True)
        measure(pathlib.Path(path), old)


if __name__ == "__main__":
    main()

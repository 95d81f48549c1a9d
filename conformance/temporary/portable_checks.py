"""Tries the packages in HOLDALL_PACKAGES on other systems: a bare Debian 11 and 12, and arm64 under QEMU.

It needs root on x86-64, and the packages of both architectures. DEBIAN_MIRROR replaces the default mirror of debootstrap.
"""

import os
import shutil
import sys
import tarfile
import time
from pathlib import Path

from launch import CLIENTS
from launch import LIMIT
from launch import ROOT
from launch import bare
from launch import client
from launch import equal
from launch import http
from launch import main
from launch import run
from launch import scenario
from launch import started
from launch import true
from launch import wait_until

sys.path.insert(0, str(ROOT / "conformance" / "drills"))

from server import free_port

PACKAGES = Path(os.environ["HOLDALL_PACKAGES"])
CLIENT_SUITES = os.environ.get("PORTABLE_SUITES", "boto3 aws-cli features s3cmd s5cmd rclone minio-py tls").split()

FIRST_OBJECT_IN_PYTHON = """
python3 -m venv env && env/bin/pip install --quiet --no-index /packages/*_x86_64.whl && env/bin/python -c '
import holdall, urllib.request as web
with holdall.start(buckets=["photos:public"]) as server:
    web.urlopen(web.Request(server.endpoint + "/photos/first", b"meow", {"Content-Type": "text/plain"}, method="PUT"))
    print(web.urlopen(server.endpoint + "/photos/first").read().decode())'
"""

FIRST_OBJECT_IN_NODE = """
echo {} >package.json && npm install --silent --offline --no-audit /packages/*.tgz && node --no-warnings --input-type=module -e '
import { start } from "holdall";
const server = await start({ buckets: ["photos:public"] });
await fetch(`${server.endpoint}/photos/first`, { method: "PUT", body: "meow" });
console.log(await (await fetch(`${server.endpoint}/photos/first`)).text());
await server.stop();'
"""


def debian(release: str, packages: str) -> Path:
    """Returns the root of a minimal Debian with these further packages. It is installed once."""
    root = CLIENTS / "debian" / f"{release}-{packages.replace(' ', '-')}"
    if not (root / "complete").exists():
        shutil.rmtree(root, ignore_errors=True)
        root.mkdir(parents=True)
        run([ROOT / "setup" / "install.sh", "debootstrap:debootstrap"], root)
        run(["debootstrap", "--variant=minbase", release, root, *os.environ.get("DEBIAN_MIRROR", "").split()], root)
        run(["chroot", root, "apt-get", "install", "-y", "--no-install-recommends", *packages.split()], root)
        (root / "complete").touch()
    return root


def inside(root: Path, script: str, user: str = "nobody") -> str:
    """Runs a script in a Debian, with a new home directory and without a network."""
    mounts = 'mount -t proc proc "$0/proc" && mount -t tmpfs tmpfs "$0/tmp" && mkdir -p "$0/packages" && mount --bind "$1" "$0/packages"'
    enter = f'ip link set lo up && {mounts} && exec chroot --userspec={user}:nogroup "$0" sh -ec "cd; $2"'
    environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/tmp"}
    return run(["unshare", "--mount", "--net", "sh", "-c", enter, root, PACKAGES, script], root, environment)


def first_object(root: Path, script: str, name: str) -> None:
    begin, before = time.monotonic(), os.times()
    equal(inside(root, script), "meow\n")
    cpu = sum(os.times()[2:4]) - sum(before[2:4])
    print(f"{name}: {time.monotonic() - begin:.1f} s, {cpu:.1f} s of CPU time", file=sys.__stdout__)


def program(architecture: str, folder: Path) -> Path:
    """Returns a command that runs the program from the tarball of an architecture."""
    [tarball] = PACKAGES.glob(f"*-{architecture}.tar.gz")
    with tarfile.open(tarball) as archive:
        archive.extractall(folder)
    [unpacked] = folder.glob(f"*-{architecture}/usr/bin/holdall")
    if architecture == "amd64":
        return unpacked
    run([ROOT / "setup" / "install.sh", "qemu-aarch64-static:qemu-user-static", "/usr/aarch64-linux-gnu/lib/libgcc_s.so.1:libgcc-s1-arm64-cross"], folder)
    emulated = folder / "holdall"
    emulated.write_text(f'#!/bin/sh\nexec qemu-aarch64-static -L /usr/aarch64-linux-gnu {unpacked} "$@"\n')
    emulated.chmod(0o755)
    return emulated


@scenario("a bare Debian 12 with Python gets from the wheel to the first object")
def python(_: Path) -> None:
    first_object(debian("bookworm", "python3-venv"), FIRST_OBJECT_IN_PYTHON, "Python")


@scenario("a bare Debian 12 with Node.js gets from the npm package to the first object")
def node(_: Path) -> None:
    first_object(debian("bookworm", "npm"), FIRST_OBJECT_IN_NODE, "Node.js")


@scenario("Debian 11 runs the wheel, and installs and runs the .deb")
def debian_11(_: Path) -> None:
    first_object(debian("bullseye", "python3-venv ca-certificates systemd"), FIRST_OBJECT_IN_PYTHON, "Python in Debian 11")
    script = "dpkg --install /packages/*_amd64.deb; timeout 5 holdall serve --temporary || true; dpkg --purge holdall"
    true('"endpoint"' in inside(debian("bullseye", "python3-venv ca-certificates systemd"), script, "root"), "the server starts")


@scenario("each architecture reads and checks the data of the other")
def exchange(folder: Path) -> None:
    volumes = [folder / f"volume{number}" for number in range(4)]
    environment = bare(folder, HOLDALL_ACCESS_KEY="tester", HOLDALL_SECRET_KEY="tester-secret", HOLDALL_CONSOLE_ADDRESS="off")
    bodies: dict[str, bytes] = {}
    for turn, architecture in enumerate(["amd64", "arm64", "amd64"]):
        holdall, s3_port, admin = program(architecture, folder), free_port(), free_port()
        addresses = [f"--address=127.0.0.1:{s3_port}", f"--admin-address=127.0.0.1:{admin}"]
        with started([holdall, "serve", *addresses, "--parity=1", "--compression=zstd", "--bucket=photos", *volumes], environment) as server:
            assert server.stderr is not None
            true(any(b" ready " in line for line in server.stderr), f"{architecture} starts")
            wait_until(lambda port=admin: http("GET", f"http://127.0.0.1:{port}/health/ready")[0] == 200, "the server is ready")  # type: ignore[misc]
            s3 = client({"endpoint": f"http://127.0.0.1:{s3_port}", "access_key": "tester", "secret_key": "tester-secret", "region": "us-east-1"})
            for key, body in bodies.items():
                true(s3.get_object(Bucket="photos", Key=key, ChecksumMode="ENABLED")["Body"].read() == body, f"{key} on {architecture}")
            for size in (0, 1000, 300_000, 9_000_000):
                for kind, options in {"plain": {"ChecksumAlgorithm": "CRC32"}, "encrypted": {"ServerSideEncryption": "AES256"}}.items():
                    key = f"{turn}/{kind}/{size}"
                    bodies[key] = os.urandom(size // 2) + bytes(size // 2)
                    s3.put_object(Bucket="photos", Key=key, Body=bodies[key], **options)
            server.terminate()
            equal(server.wait(LIMIT), 0, "exit code")
        other = "arm64" if architecture == "amd64" else "amd64"
        run([program(other, folder), "check", "--deep", "--parity=1", *volumes], folder, environment)


@scenario("the arm64 program passes the client suites under QEMU")
def suites(folder: Path) -> None:
    environment = {name: value for name, value in os.environ.items() if name != "HOLDALL_ENDPOINT"}
    environment |= {"HOLDALL_BIN": str(program("arm64", folder)), "CONFORMANCE_QUICK": "1"}
    print("arm64:", run([ROOT / "conformance" / "run.sh", *CLIENT_SUITES], folder, environment).splitlines()[-1], file=sys.__stdout__)


if __name__ == "__main__":
    main("temporary/portable", None)

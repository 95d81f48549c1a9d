"""The images and both compose files, under Podman. check.sh starts this in new namespaces."""

import contextlib
import os
import pathlib
import tomllib
from collections.abc import Iterator

import checks
from checks import equal
from checks import true
from deployed import ACCESS_KEY
from deployed import SECRET_KEY
from deployed import WORK
from deployed import expect_objects
from deployed import expect_previews
from deployed import run_in_order
from deployed import shell
from deployed import store_objects
from deployed import wait
from process import Process
from process import Unavailable
from process import exit_with

from s3 import Client

CREDENTIALS = f"HOLDALL_ACCESS_KEY={ACCESS_KEY} HOLDALL_SECRET_KEY={SECRET_KEY}"
ONE = "docker-compose --file docker/compose.yaml"
MANY = f"{CREDENTIALS} HOLDALL_MASTER_KEY={'5a' * 32} HOLDALL_DATABASE_PASSWORD=secret docker-compose --file docker/compose.scale-out.yaml"
UP = "up --detach --no-build --pull never"


def connect(port: int = 9000) -> Client:
    return Client(port, ACCESS_KEY, SECRET_KEY, timeout=120)


@contextlib.contextmanager
def container(image: str, options: str = "") -> Iterator[None]:
    """Runs the container `server`. After a failure it stays, for its log."""
    shell(f"{CREDENTIALS} podman run --detach --pull never --name server --env HOLDALL_ACCESS_KEY --env HOLDALL_SECRET_KEY "
          f"--publish 127.0.0.1:9000:9000 --publish 127.0.0.1:9002:9002 {options} docker.io/library/holdall:{image}")
    store_objects(connect())
    yield
    shell("podman stop --time 300 server")
    equal(shell("podman wait server"), "0", "the exit code after SIGTERM")
    shell("podman rm --volumes server")


def expect_commands(prefix: str, volumes: str) -> None:
    """Fails unless commands find the server of their container, and its settings."""
    for command in ("holdall-health", "mc ready local", "holdall status", "holdall user list"):
        shell(f"{prefix} {command}")
    true("kept" in shell(f"{prefix} holdall bucket list"), "the bucket is not listed")
    # The exit code 1 stands for findings, which depend on the host.
    report = shell(f"{prefix} holdall doctor || [ $? = 1 ]")
    true("The server is running" in report, report)
    shell(f"{prefix} holdall config show | grep '^storage.volumes .*{volumes}'")


def slim() -> None:
    """The image serves without a command, and has the licences."""
    with container("latest"):
        expect_objects(connect())
        expect_commands("podman exec server", "/data")
        shell("podman healthcheck run server")
        equal(shell("podman exec server ls /usr/share/doc/holdall").split(), ["copyright", "holdall.cdx.json", "third-party.txt"])
        equal(shell("podman exec server sha256sum /usr/local/bin/holdall")[:64], shell("sha256sum $WORK/built/programs/*/*")[:64], "the program")


def full() -> None:
    """The full image makes previews with the restrictions of the chart."""
    with container("latest-full", "--read-only --read-only-tmpfs=false --cap-drop all --security-opt no-new-privileges"):
        expect_previews(connect(), connect(9002))
        true("LibreOffice" in shell("podman exec server soffice --version"), "LibreOffice does not run")
        shell("podman exec server ldconfig --print-cache | grep librados.so.2")


def with_generated_credentials() -> Client:
    keys = tomllib.loads(shell(f"{ONE} exec -T holdall cat /volumes/1/credentials.toml"))
    keys = keys.get("credentials", keys)
    return Client(9000, keys["access_key"], keys["secret_key"], timeout=120)


def one_server() -> None:
    """compose.yaml keeps its data in a new container, and commands need no options."""
    shell(f"{ONE} {UP} --wait")
    store_objects(with_generated_credentials())
    shell(f"{ONE} down; {ONE} {UP} --wait")
    expect_objects(with_generated_credentials())
    expect_commands(f"{ONE} exec -T holdall", "/volumes/")
    equal(checks.http("GET", "http://127.0.0.1:9002/")[0], 200, "the console")
    shell(f"{ONE} down")


def empty_volumes() -> None:
    """compose.yaml refuses empty volumes in place of its own."""
    shell(f"podman volume rm docker_disk{{1..3}}; {ONE} {UP}")
    wait("the refusal", lambda: "held a deployment until now" in shell("podman logs docker-holdall-1 2>&1 || true"))
    shell(f"{ONE} down")


def several_servers() -> None:
    """compose.scale-out.yaml starts after the other file, and serves with one of three servers."""
    shell(f"{MANY} {UP} --wait")
    store_objects(connect())
    shell(f"{MANY} exec -T server1 sh -ec 'holdall status; holdall database list; holdall check'")
    shell(f"{MANY} stop server1 server2")
    expect_objects(connect())
    shell(f"{MANY} down --volumes")


def main() -> int:
    socket = pathlib.Path("/run/podman.socket")
    for name in [name for name in os.environ if name.startswith(("HOLDALL_", "DOCKER_", "COMPOSE_"))]:
        del os.environ[name]
    os.environ.update(DOCKER_HOST=f"unix://{socket}", DISABLE_HC_SYSTEMD="true")
    # Podman's name server would forward unknown names to that of the host. With systemd-resolved, the file is a link into /run.
    shell('echo nameserver 127.0.0.1 >/run/resolver; file=$(realpath -m /etc/resolv.conf)\n'
          'if [ -e "$file" ]; then mount --bind /run/resolver "$file"; else install -D /run/resolver "$file"; fi')
    shell("podman rm --all --force --time 0; podman volume rm --all")
    try:
        shell("podman run --rm --pull never docker.io/library/debian:bookworm-slim true")
    except AssertionError as reason:
        raise Unavailable(f"Podman cannot run a container here: {str(reason).splitlines()[-1]}") from None
    Process(["podman", "system", "service", "--time", "0", f"unix://{socket}"], WORK / "podman.log", os.environ).start()
    # Podman needs systemd for the timers of health checks.
    timer = "while sleep 5; do podman ps --quiet --filter health=starting | xargs -rn1 podman healthcheck run; done"
    Process(["sh", "-c", timer], WORK / "health.log", os.environ).start()
    wait("Podman", socket.exists)
    return run_in_order("image", [slim, full, one_server, empty_volumes, several_servers],
                        lambda: shell("podman ps --all; podman ps --all --quiet | xargs -rn1 podman logs --names --tail 15 2>&1 || true"))


if __name__ == "__main__":
    exit_with(main)

"""Volumes on the file systems of a NAS: a replaced disk, a mount without modes, and memory. It also runs the checks of pools."""

import checks
import pool_backups  # noqa: F401
import pool_volumes  # noqa: F401
from checks import true
from nas import check
from nas import command
from nas import disk
from nas import disks
from nas import mounted
from nas import refusal
from nas import round_trip

import server as holdall


@check("a replaced first disk starts no empty deployment, whether or not other disks were added")
def replaced_disk(_: None) -> None:
    with disks("first", "added", "new") as folder:
        server = holdall.Server(holdall.binary(), [str(folder / "first/data")], str(folder / "log"))
        with disk(folder, "added"), disk(folder, "first"):
            try:
                server.start()
                command(server, "volume", "add", folder / "added/data")
            finally:
                server.kill()
        with disk(folder, "new", "first"):
            true("held a deployment until now" in refusal(server), server.last_words())
            with disk(folder, "added"):
                true(f"another volume, {folder / 'added/data'}" in refusal(server), server.last_words())


@check("a mount without modes can be restarted, and is not healthy")
def without_modes(_: None) -> None:
    with mounted("bindfs", "--perms=0777", "--chmod-ignore") as mount:
        output = round_trip(mount)
        true(output.startswith("DEGRADED") and output.count("keeps no file modes") > 1, output)


@check("a volume in memory is not called durable")
def memory(_: None) -> None:
    with mounted("mount", "-t", "tmpfs") as mount:
        output = round_trip(mount)
        true("NONE FOR VOLUMES IN MEMORY" in output and "survive a power cut" not in output, output)


if __name__ == "__main__":
    checks.main("file-systems", None)

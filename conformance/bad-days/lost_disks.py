"""Three of six disks with parity 2 lose all their part files, and the server rescues every object without a command."""

import contextlib
import pathlib
import time
from collections.abc import Callable

from place import Place
from place import scratch
from place import started
from process import until

from s3 import Interrupted

SOURCES = ("a backup", "a standby")


def part_files(volumes: list[pathlib.Path]) -> list[pathlib.Path]:
    """Returns the part files of some volumes."""
    return [file for volume in volumes for file in volume.glob("blobs/*/*")]


def lose_files(place: Place) -> None:
    """Deletes the part files of three disks, and reads one object."""
    for file in part_files(place.volumes[:3]):
        file.unlink(missing_ok=True)
    with contextlib.suppress(Interrupted):
        place.client().request("GET", "/photos/large/0")


def lose_files_during_outage(place: Place) -> None:
    """The same while the backup target is unreachable. It returns once the job `rescue` has reported that."""
    target = pathlib.Path(place.variables["BACKUP"])
    absent = target.rename(target.with_name("unmounted"))
    lose_files(place)
    until("the error of the rescue", lambda: any(job["last_error"] for job in place.json("holdall job list")["jobs"]
                                                 if job["name"] == "rescue"))
    absent.rename(target)


def lose_directories(place: Place) -> None:
    """Empties `blobs/` on three disks of a server that no client uses."""
    for number, directory in enumerate([directory for volume in place.volumes[:3] for directory in volume.glob("blobs/*")]):
        directory.rename(place.folder / f"lost{number}")


def rescue_all(source: str, count: int, patience: float, lose: Callable[[Place], None] = lose_files) -> str:
    """Loses `count` objects, and returns the figures of their rescue."""
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        first.volumes = [first.folder / f"disk{number}" for number in range(1, 7)]
        first.server.volumes = [str(volume) for volume in first.volumes]
        for volume in first.volumes:
            volume.mkdir(exist_ok=True)
        record, large = started(first, HOLDALL_PARITY="2"), count // 1000 + 1
        record.put_many([f"small/{number}" for number in range(count - large)], 8 << 10)
        record.put_many([f"large/{number}" for number in range(large)], 2 << 20)
        first.type("holdall job start pack")
        until("the packs", lambda: len(part_files(first.volumes)) < count / 20 + 20, patience)
        if source == "a backup":
            first.type("holdall backup create $BACKUP")
        else:
            second.server.start()
            first.type(f"holdall site add {second.admin_url}")
            first.await_standby()
        until("the end of the census", lambda: all(job["state"] == "idle" for job in first.json("holdall job list")["jobs"]
                                                   if job["name"] in ("pack", "rebalance")), patience)
        last_census = first.json("holdall status")["redundancy"]["last_census"]
        lose(first)
        begun, cpu = time.monotonic(), first.cpu_seconds()

        def is_repaired() -> bool:
            time.sleep(count / 100_000)
            now = first.json("holdall status")["redundancy"]
            return bool(now["last_census"] != last_census and now["queued"] == 0)

        until("the rescue", is_repaired, patience)
        [job] = [job for job in first.json("holdall job list")["jobs"] if job["name"] == "rescue"]
        figures = f"{time.monotonic() - begun:.0f} s, {first.cpu_seconds() - cpu:.0f} s of CPU time, {job['done_bytes']:,} bytes"
        record.compare()
        return figures

"""Backups and a second site under load, with kills, damage and a cut network."""

import random
import shutil
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import checks
from checks import equal
from checks import md5
from checks import true
from link import Link
from others import Minio
from place import JSON
from place import QUICK
from place import Place
from place import check
from place import scratch
from process import until
from record import Record
from record import Written
from record import moment
from versions import ask

import server as holdall
from s3 import Client
from s3 import Interrupted

SIZES = [100, 2000, 2000, 60_000]


class Writers:
    """Sixteen clients. Each writes the numbers 0, 1, 2 and so on, and sends a number again until it is acknowledged."""

    def __init__(self, connect: Callable[[], Client], slots: int):
        """A writer uses this many keys in turn."""
        self.connect, self.slots, self.is_stopped = connect, slots, False
        # For each writer and number, when it was first sent and when it was acknowledged.
        self.times: list[list[tuple[float, float]]] = [[] for _ in range(16)]
        self.threads = [threading.Thread(target=self._write, args=(writer,), daemon=True) for writer in range(16)]
        for thread in self.threads:
            thread.start()

    @staticmethod
    def body(writer: int, number: int) -> bytes:
        """Returns the content of a write."""
        return f"{number:010}".encode() + random.Random(f"{writer}/{number}").randbytes(SIZES[number % len(SIZES)])

    def key(self, writer: int, number: int) -> str:
        """Returns the key of a write."""
        return f"{writer}/{number % self.slots}"

    def _write(self, writer: int) -> None:
        client, sent = self.connect(), time.time()
        while not self.is_stopped:
            number, status = len(self.times[writer]), 0
            try:
                status = client.request("PUT", f"/photos/{self.key(writer, number)}", None, self.body(writer, number))[0]
            except Interrupted:
                client.connection.close()
            if status == 200:
                self.times[writer].append((sent, time.time()))
            else:
                client = self.connect()
            time.sleep(0.05)
            sent = time.time() if status == 200 else sent

    def advance(self, writes: int = 10) -> None:
        """Waits until each writer has got this many further acknowledgements."""
        wanted = [len(times) + writes for times in self.times]
        until("the writers", lambda: all(len(times) >= count for times, count in zip(self.times, wanted, strict=True)), 300)

    def stop(self) -> None:
        """Ends the writers."""
        self.is_stopped = True
        for thread in self.threads:
            thread.join()

    def expect_one_moment(self, client: Client) -> None:
        """Checks that the bucket has a beginning of each writer's sequence, and that all of them existed at the same time."""
        keys, earliest, latest = [key for key, _, _ in client.list("photos")], 0.0, float("inf")
        for writer, times in enumerate(self.times):
            bodies = [ask(client, "GET", f"/photos/{key}")[1] for key in keys if key.startswith(f"{writer}/")]
            last = max(int(body[:10]) for body in bodies)
            expected = [self.body(writer, number) for number in range(max(0, last + 1 - self.slots), last + 1)]
            equal(sorted(map(md5, bodies)), sorted(map(md5, expected)), f"the objects of writer {writer}")
            earliest, latest = max(earliest, times[last][0]), min(latest, times[last + 1][1])
        true(earliest <= latest, f"the backup has a write that began {earliest - latest:.3f} s after one that it lacks had ended")


def started(place: Place, bucket: str = "photos") -> Record:
    """Starts the server, and creates a bucket."""
    place.server.start()
    ask(place.client(), "PUT", f"/{bucket}")
    return Record(place.client, bucket)


def backup_under_load(shared: bool) -> None:
    """Kills the server in the middle of a backup. The next start must finish it. It is restored on the other engine."""
    with scratch() as (folder, ends):
        place, backup = Place(folder / "first", ends, shared), folder / "first" / "backup"
        started(place)
        ask(place.client(), "PUT", "/still")
        still, writers = Record(place.client, "still"), Writers(place.client, slots=5)
        ends.callback(writers.stop)
        for round_ in range(1 if QUICK else 4):
            still.put_many([f"{round_}/{number}" for number in range(150)], 300_000)
            files, complete = len(list(backup.glob("parts/*/*"))), len(list(backup.glob("backups/*")))
            with ThreadPoolExecutor(1) as pool:
                command = pool.submit(place.shell, "holdall backup create $BACKUP --keep 2")
                wanted = files + random.randrange(10, 60)
                until("the middle of the backup", lambda wanted=wanted: len(list(backup.glob("parts/*/*"))) > wanted, 120)  # type: ignore[misc]
                place.server.kill()
                equal(command.result().returncode, 1, "the exit code of the command")
            equal(len(list(backup.glob("backups/*"))), complete, "complete backups after the kill")
            if not complete:
                true("no complete backup" in place.type("holdall backup verify $BACKUP", code=1), "an incomplete backup is refused")
            place.server.start()
            until("the end of the backup", lambda: not place.json("holdall backup list")["plans"][0]["requested"], 300)
            equal(place.json("holdall backup list")["plans"][0]["error"], None, "the error of the backup")
            writers.advance(2)
            restored = Place(folder / f"restored{round_}", ends, not shared and round_ == 0)
            restored.type(f"holdall backup restore {backup} $VOLUMES")
            restored.server.start()
            writers.expect_one_moment(restored.client())
            still.compare(restored.client)
            restored.check()


check("a backup under 16 writers and a kill restores one moment, from RocksDB to PostgreSQL")(lambda _: backup_under_load(False))
check("a backup under 16 writers and a kill restores one moment, from PostgreSQL to RocksDB")(lambda _: backup_under_load(True))


@check("each damaged or missing file of a backup is refused by name, and no server starts on a part of it")
def damage(_: None) -> None:
    with scratch() as (folder, ends):
        place, backup = Place(folder / "first", ends), folder / "first" / "backup"
        record = started(place)
        record.fill()
        place.type("holdall backup create $BACKUP")
        files = [min(backup.glob(pattern)) for pattern in ("backups/*", "pages/*", "packs/*", "parts/*/*-1-*", "holdall-backup.json")]
        # With its spare, the description would not stop a restore.
        (backup / "holdall-backup.spare").unlink()
        for number, (path, harm) in enumerate((path, harm) for path in files for harm in ("cut", "remove")):
            content, new = path.read_bytes(), Place(folder / f"new{number}", ends)
            if harm == "cut":
                path.write_bytes(content[:-1])
            else:
                path.unlink()
            name = "no complete backup" if harm == "remove" and path.parent.name == "backups" else path.name
            for command in (f"holdall backup verify {backup}", f"holdall backup restore {backup} $VOLUMES"):
                true(name in (said := new.type(command, code=1)), f"{harm} {path}: {said}")
            if any(new.volumes[0].iterdir()):
                expect_no_start(new)
            path.write_bytes(content)
            new.type(f"holdall backup restore {backup} $VOLUMES")
            new.server.start()
            record.compare(new.client)
            new.server.kill()
            shutil.rmtree(new.folder)


def expect_no_start(place: Place) -> None:
    """Checks that a server refuses the storage of an unfinished restore."""
    try:
        place.server.start()
    except AssertionError as error:
        true("has not finished" in str(error), str(error))
    else:
        raise AssertionError("a server has started on a part of a backup")


@check("encrypted backups in MinIO: a schedule keeps two, and none shows a name or a byte")
def in_minio(_: None) -> None:
    with scratch() as (folder, ends), Minio(folder) as minio:
        place, new = Place(folder / "first", ends), Place(folder / "new", ends)
        record = started(place)
        record.fill()
        ask(place.client(), "PUT", "/photos/plain", None, b"a readable sentence " * 9000)
        record.objects["plain"] = Written(md5(b"a readable sentence " * 9000))
        ask(minio.client(), "PUT", "/backups")
        (folder / "passphrase").write_text("correct horse\n")
        place.variables |= {"BACKUP": f"s3+http://backups@127.0.0.1:{minio.port}/site", "HOLDALL_BACKUP_ACCESS_KEY": holdall.ACCESS_KEY,
                            "HOLDALL_BACKUP_SECRET_KEY": holdall.SECRET_KEY, "HOLDALL_BACKUP_PASSPHRASE_FILE": str(folder / "passphrase")}
        first = place.json("holdall backup create $BACKUP --every 1s --keep 2")["last"]["id"]
        record.delete(["2026/film"])
        deleted = moment()[:23]
        until("two later backups", lambda: all(backup["time"] > deleted for backup in place.json("holdall backup list $BACKUP").get("backups", [])))
        place.type("holdall backup create $BACKUP --every 1d")
        ids = [backup["id"] for backup in place.json("holdall backup list $BACKUP")["backups"]]
        true(len(ids) == 2 and first not in ids, f"the backups are {ids}")
        files = minio.client().list("backups")
        true(sum(size for _, size, _ in files) < 11 << 20, "the parts of the deleted object are gone")
        for key, _, _ in files:
            content = ask(minio.client(), "GET", f"/backups/{key}")[1]
            true(b"readable" not in content and b"photos" not in content, f"{key} is not encrypted")
        new.variables |= {name: value for name, value in place.variables.items() if "BACKUP" in name}
        new.type("holdall backup restore $BACKUP $VOLUMES")
        new.server.start()
        record.compare(new.client)
        (folder / "passphrase").write_text("wrong\n")
        true("passphrase" in new.type("holdall backup verify $BACKUP", code=1), "another passphrase is refused")


@check("a restore of many keys goes on after a kill")
def killed_restore(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        place.server.settings["HOLDALL_TRASH"] = "1d"
        record = started(place)
        record.put_many([f"{number}" for number in range(3000)], 10)
        before, to = record.copy(), moment()
        record.delete(record.objects)
        with ThreadPoolExecutor(1) as pool:
            pool.submit(place.shell, f"holdall restore photos --to {to} --yes")
            until("the first key", lambda: place.client().request("HEAD", "/photos/0")[0] == 200)
            place.server.kill()
        place.server.start()
        until("the end", lambda: place.json("holdall restore --list")["restores"][0]["state"] == "done", 120)
        before.compare()
        place.check()


def split_brain(shared: bool) -> None:
    """Cuts the network under load, lets both sites accept writes, and goes back to the first."""
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends, shared), Place(folder / "second", ends)
        started(first)
        second.server.start()
        key, link, target = first.new_key("application", "s3:PutObject"), Link(second.server.admin_port), [first]
        writers = Writers(lambda: target[0].client(key), slots=1 << 30)
        ends.callback(writers.stop)
        first.type(f"holdall site add http://127.0.0.1:{link.port}")
        writers.advance()
        link.cut()
        true("has not handed over" in second.type("holdall site promote"), "the promotion names the gap")
        true(first.json("holdall site status")["lag_seconds"] > 3, "the lag of the old primary")
        target[0] = second
        link.mend()
        until("the retirement", lambda: first.json("holdall site status")["role"] == "retired", 120)
        writers.advance()
        second.type(f"holdall site add {first.admin_url}")
        writers.advance()
        target[0] = first
        true("has not handed over" not in first.type("holdall site promote"), "the second site hands over")
        writers.advance()
        writers.stop()
        recover_diverged(first, writers)
        first.type(f"holdall site add {second.admin_url}")
        first.await_standby()
        equal(second.client().list("photos"), first.client().list("photos"), "the objects of both sites")
        first.check()
        second.check()


def recover_diverged(place: Place, writers: Writers) -> None:
    """Checks that each acknowledged write is in the bucket, or comes back from the trash."""
    client = place.client()
    present = {key: etag.strip('"') for key, _, etag in client.list("photos")}
    expected = {writers.key(writer, number): md5(writers.body(writer, number))
                for writer, times in enumerate(writers.times) for number in range(len(times))}
    missing = sorted(set(expected) - set(present))
    true(len(missing) > 0, "the sites have diverged")
    admin = Client(place.server.admin_port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
    place.type(f"holdall trash restore photos/{missing[0]}")
    for key in missing[1:]:
        ask(admin, "POST", "/admin/v1/buckets/photos/trash/restore", None, f'{{"key":"{key}"}}'.encode(), JSON)
    for key, digest in expected.items():
        equal(md5(ask(client, "GET", f"/photos/{key}")[1]), digest, key)


check("failover and failback under load with a cut network lose no acknowledged write")(lambda _: split_brain(False))
check("the same with PostgreSQL on the first site")(lambda _: split_brain(True))

if __name__ == "__main__":
    checks.main("bad days under load", None)

"""Ways back on damaged data, with a wrong clock, and beside another copy of the deployment."""

import datetime
import json
import pathlib
import re
import shutil
import subprocess

import checks
import lost_disks
from checks import equal
from checks import true
from code_blocks import commands_of
from others import Minio
from place import JSON
from place import Place
from place import check
from place import scratch
from place import shifted_clock
from place import started
from process import until
from record import VERSIONING
from record import moment
from record import with_md5
from versions import ask
from versions import list_versions

import server as holdall
from s3 import Client

COLD = {"x-amz-storage-class": "GLACIER_IR"}
LOCK_RULE = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode>"
             b"<Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>")


def part_files(place: Place) -> list[pathlib.Path]:
    """Returns the part files on the volumes, or the files of the part store."""
    return list(place.folder.glob("**/parts/*/**/part.1" if place.shared else "disk*/blobs/*/*"))


def destroy_parts(place: Place) -> None:
    """Damages all part files while the server is stopped."""
    place.server.stop()
    true(bool(part_files(place)), "there are parts")
    for path in part_files(place):
        if place.shared:
            shutil.rmtree(path.parents[1])
        else:
            path.write_bytes(b"damage")
    place.server.start()


def backup_ids(place: Place) -> list[str]:
    """Returns the ids in the target, oldest first."""
    return [backup["id"] for backup in place.json("holdall backup list $BACKUP")["backups"]]


def paused_jobs(place: Place) -> set[str]:
    """Returns the names of the jobs that are paused or held."""
    return {job["name"] for job in place.json("holdall job list")["jobs"] if job["state"] == "paused"}


def archive_settings(minio: Minio) -> dict[str, str]:
    """Creates the bucket of an archive."""
    ask(minio.client(), "PUT", "/cold")
    return {"HOLDALL_ARCHIVE_ENDPOINT": f"http://127.0.0.1:{minio.port}", "HOLDALL_ARCHIVE_BUCKET": "cold",
            "HOLDALL_ARCHIVE_ACCESS_KEY": holdall.ACCESS_KEY, "HOLDALL_ARCHIVE_SECRET_KEY": holdall.SECRET_KEY}


@check("a primary on an old snapshot changes neither its standby nor its backups until the operator says so")
def old_snapshot(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        record = started(first)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}\nholdall backup create $BACKUP --keep 1")
        first.server.stop()
        first.type("mkdir snapshot; cp -a $VOLUMES snapshot")
        first.server.start()
        record.put("later", 100_000)
        first.type("holdall backup create $BACKUP")
        first.await_standby()
        first.server.stop()
        first.type("mkdir later; mv $VOLUMES later; mv snapshot/* .")
        first.server.start()
        until("the hold", lambda: "replication" in paused_jobs(first))
        for command in ("status", "backup create $BACKUP", f"site add {second.admin_url}"):
            true("later state" in first.type(f"holdall {command}", code=1), command)
        record.compare(second.client)
        first.type(f"holdall backup create $BACKUP --take-over\nholdall site add {second.admin_url} --force")
        true("later" in second.type("holdall trash list photos"), "the standby keeps the newer object")
        until("the end of the hold", lambda: not paused_jobs(first) and first.json("holdall status")["healthy"])
        first.server.stop()
        first.type("rm -r $VOLUMES; mv later/* .")
        first.server.start()
        true(second.admin_url in first.type("holdall status", code=1), "the abandoned branch is refused")
        equal((second.client().list("photos"), len(backup_ids(first))), ([], 2), "the standby, and the backups of both branches")


@check("a trial on a copy of the volumes serves reads, and changes neither them nor the targets of the original")
def trial_on_volumes(_: None) -> None:
    with scratch() as (folder, ends):
        first, second, copy = (Place(folder / name, ends) for name in ("first", "second", "copy"))
        record = started(first)
        record.put("kept", 100_000)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}\nholdall backup create $BACKUP")
        first.server.stop()
        true("no volume" in copy.type("holdall serve --trial $VOLUMES", code=1), "empty directories")
        first.type(f"cp -a $VOLUMES {copy.folder}")
        true("no copy of the volume" in copy.type("holdall serve --trial disk1", code=1), "a part of the copy")
        true("original" in copy.type(f"holdall serve --trial disk1 {first.volumes[1]}", code=1), "a copy beside an original")
        lost = pathlib.Path(first.volumes[0])
        moved = lost.rename(lost.with_name("moved"))
        true("original" in copy.type("holdall serve --trial disk1", code=1), "the copy of a lost disk")
        moved.rename(lost)
        copy.server.volumes.append("--trial")
        copy.server.start()
        equal([copy.client().request(method, "/photos/kept")[0] for method in ("PUT", "DELETE")], [403, 403], "changes")
        for command in ("status", f"backup create {first.variables['BACKUP']} --take-over", "user create ann"):
            true("trial" in copy.type(f"holdall {command}", code=1), command)
        record.compare(copy.client)
        first.server.start()
        record.put("later", 100)
        first.type("holdall backup create $BACKUP")
        first.await_standby()
        record.compare(second.client)


def rescue(shared: bool) -> None:
    """Loses all parts, of which the backup has some and the standby the others."""
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends, shared), Place(folder / "second", ends)
        record = started(first)
        record.put("backed up", 5_000_000)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}\nholdall backup create $BACKUP")
        destroy_parts(second)
        record.put("on the standby", 5_000_000)
        first.await_standby()
        destroy_parts(first)
        first.type("holdall job start scrub")
        until("the rescue", lambda: any(job["name"] == "rescue" and job["done_items"] >= 2 for job in first.json("holdall job list")["jobs"]))
        record.compare()
        until("an empty queue", lambda: first.json("holdall status")["redundancy"]["queued"] == 0)


check("lost parts come back from a backup and from the standby")(lambda _: rescue(False))
check("lost parts come back in shared mode")(lambda _: rescue(True))
check("one failed read brings back all that three of six disks have lost")(lambda _: print(lost_disks.rescue_all("a backup", 200, 120)))
check("the rescue continues soon after a short outage of the backup target")(
    lambda _: print(lost_disks.rescue_all("a backup", 20, 120, lost_disks.lose_files_during_outage)))
check("a standby brings back all that was in the deleted directories of three of six disks, without a read")(
    lambda _: print(lost_disks.rescue_all("a standby", 200, 120, lost_disks.lose_directories)))


@check("one damaged object stops neither the backups of the others nor the writes after a handover that it prevents")
def damaged_object(_: None) -> None:
    with scratch() as (folder, ends):
        first, second, new, third = (Place(folder / name, ends) for name in ("first", "second", "new", "third"))
        record = started(first)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}\nholdall backup create $BACKUP --keep 1")
        second.server.stop()
        complete = backup_ids(first)
        record.put("damaged", 300_000)
        destroy_parts(first)
        record.put("sound", 300_000)
        for command in ("create", "create", "verify"):
            true("damaged" in first.type(f"holdall backup {command} $BACKUP", code=1), "the object is named")
        equal(backup_ids(first)[:-1], complete, "the last complete backup")
        new.type(f"holdall backup restore {first.variables['BACKUP']} $VOLUMES --skip-damaged", code=1)
        new.server.start()
        third.server.start()
        new.type(f"holdall site add --no-wait {third.admin_url}")
        until("the hold on the standby of a restored site", lambda: "was restored" in third.shell("holdall status").stdout)
        equal(ask(new.client(), "GET", "/photos/sound")[1], ask(first.client(), "GET", "/photos/sound")[1], "the sound object")
        second.server.start()
        until("the contact", lambda: second.client().request("HEAD", "/photos/sound")[0] == 200)
        true("cannot hand over" in second.type("holdall site promote", code=1), "the refusal")
        until("a write", lambda: first.client().request("PUT", "/photos/damaged")[0] == 200)
        first.await_standby()
        promoted = second.type("holdall site promote")
        true("has not handed over" not in promoted, "the handover")
        true("Restores that were running" in promoted, "the notice about restores")


@check("a full standby gets revocations and the deletions that make room, and keeps a moved file")
def full_standby(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        disk = second.volumes[0]
        if second.shell(f"mount -t tmpfs -o size=400m tmpfs {disk}").returncode:
            raise checks.Skipped("cannot mount a file system")
        ends.callback(second.shell, f"umount --lazy {disk}")
        second.server.volumes = [str(disk)]
        second.server.start()
        record = started(first)
        record.put_many(["moved", "deleted"], 200_000)
        key = first.new_key("reader", "s3:GetObject")
        first.type(f"holdall site add {second.admin_url}")
        second.type(f"fallocate -l {shutil.disk_usage(disk).free - (10 << 20)} {disk}/filler")
        record.put("film", 20 << 20)
        record.put_many([f"small/{number}" for number in range(270)], 10)
        ask(first.client(), "PUT", "/photos/new name", headers={"x-amz-copy-source": "photos/moved"})
        record.objects["new name"] = record.objects["moved"]
        record.delete(["moved", "deleted"])
        until("the deletion", lambda: second.client().request("HEAD", "/photos/deleted")[0] == 404)
        first.type(f"holdall key disable {key[0]}")
        until("the revocation", lambda: second.client(key).request("HEAD", "/photos/moved")[0] == 403)
        ask(second.client(), "HEAD", "/photos/moved")
        (disk / "filler").unlink()
        first.await_standby()
        record.compare(second.client)


@check("a start with a fast clock empties no trash, and backups go on after its correction")
def fast_clock(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        record = started(place, HOLDALL_TRASH="7d", **shifted_clock())
        record.put("deleted", 100)
        record.delete(["deleted"])
        place.type("holdall backup create $BACKUP --every 1h")
        for count, (offset, held) in enumerate([("+400d", {"trash", "lifecycle", "events"}), ("+0", set())], 2):
            place.server.stop()
            place.server.settings["FAKETIME"] = offset
            place.server.start()
            wanted = (count, held, not held)
            until(offset, lambda wanted=wanted:  # type: ignore[misc]
                  (len(backup_ids(place)), paused_jobs(place), place.json("holdall status")["healthy"]) == wanted)
        place.type("holdall trash restore photos/deleted")


@check("during a switch from MinIO, listings with pages of any size have all objects")
def listed_source(_: None) -> None:
    with scratch() as (folder, ends), Minio(folder) as minio:
        place = Place(folder / "first", ends)
        record = started(place, HOLDALL_IMPORT_SOURCE=f"http://127.0.0.1:{minio.port}", HOLDALL_IMPORT_ACCESS_KEY=holdall.ACCESS_KEY,
                         HOLDALL_IMPORT_SECRET_KEY=holdall.SECRET_KEY)
        for key in [f"img{separator}{number:02}" for separator in "-/" for number in range(25)] + ["a b", "img0", "z[1]", "z[2]", "ü"]:
            record.put(key, 1, minio.client())
        for key in ("c/../x", "img/105"):
            record.put(key, 1)
        for size in (1, 2, 7, 1000):
            equal([key for key, _, _ in place.client().list("photos", **{"max-keys": str(size)})], sorted(record.objects), f"pages of {size}")


@check("a rebuild of the metadata finds archived objects, sets an incomplete one aside, and holds the archive")
def rebuilt_archive(_: None) -> None:
    with scratch() as (folder, ends), Minio(folder) as minio:
        place = Place(folder / "first", ends)
        record = started(place, HOLDALL_TRASH="1d", **archive_settings(minio))
        record.put("cold", 200_000, headers=COLD | {"x-amz-server-side-encryption": "AES256"})
        record.put("replaced", 200_000, headers=COLD)
        record.put_parts("film", COLD)
        until("the moves", lambda: not part_files(place))
        record.put("replaced", 300_000)
        place.server.stop()
        rebuild = "holdall check --rebuild-metadata --yes $VOLUMES"
        true("archive.*" in place.type(f"rm -r disk*/meta; HOLDALL_ARCHIVE_SECRET_KEY=mistyped {rebuild}", code=2), "the way out")
        ask(minio.client(), "PUT", f"/cold/{'0' * 32}/{'1' * 32}/00000", None, b"a slice without a tail")
        report = place.type(rebuild)
        true(f"{'1' * 32}/tail is not in the archive" in report, report)
        aside = re.findall(r"recovered-[0-9a-f]+", report)[0]
        place.server.start()
        del record.objects["film"]
        record.compare()
        equal([len(ask(place.client(), "GET", f"/{aside}/{key}")[1]) for key, _, _ in place.client().list(aside)], [5 << 20, 200_000])
        until("the hold", lambda: paused_jobs(place) == {"archive"})
        place.type("holdall adopt --yes")
        place.check()


@check("archived content outlasts a delete marker, a deletion after a backup, and a trial of that backup")
def archived(_: None) -> None:
    with scratch() as (folder, ends), Minio(folder) as minio:
        first, trial, settings = Place(folder / "first", ends), Place(folder / "trial", ends), archive_settings(minio)
        record = started(first, **settings)
        ask(first.client(), "PUT", "/photos", {"versioning": ""}, VERSIONING, with_md5(VERSIONING))
        record.put("cold", 200_000, headers=COLD)
        until("the move", lambda: not part_files(first))
        before, files = moment(), minio.client().list("cold")
        ask(first.client(), "DELETE", "/photos/cold")
        first.type(f"holdall restore photos --to {before} --yes\nholdall backup create $BACKUP")
        ask(first.client(), "PUT", "/photos/later", None, bytes(200_000), COLD)
        until("the second move", lambda: not part_files(first))

        def delete_version(place: Place, key: str) -> None:
            ask(place.client(), "DELETE", key, {"versionId": ask(place.client(), "HEAD", key)[0]["x-amz-version-id"]})

        first.type("holdall backup forget $BACKUP")
        delete_version(first, "/photos/cold")
        delete_version(first, "/photos/later")
        until("the deletion of the object that no backup has", lambda: minio.client().list("cold") == files)
        trial.type(f"holdall backup restore {first.variables['BACKUP']} $VOLUMES")
        trial.server.settings |= settings
        trial.server.start()
        record.compare(trial.client)
        delete_version(trial, "/photos/cold")
        until("the hold", lambda: paused_jobs(trial) == {"lifecycle", "trash", "events", "archive", "replication", "event-delivery"})
        true("holdall adopt" in trial.type("holdall status", code=1), "the advice")
        trial.type("holdall job pause trash\nholdall adopt", "no", code=1)
        trial.type("holdall adopt", "adopt")
        until("the adoption", lambda: paused_jobs(trial) == {"trash"})
        ask(trial.client(), "PUT", "/photos/later", None, bytes(200_000), COLD)
        until("the third move", lambda: not part_files(trial))
        delete_version(trial, "/photos/later")
        until("only the content of the backup", lambda: minio.client().list("cold") == files)
        trial.type(f"holdall backup forget {first.variables['BACKUP']} --release-archive")
        until("the deletion", lambda: not minio.client().list("cold"))


@check("a server that has archived objects is not healthy without the settings of its archive")
def archive_without_settings(_: None) -> None:
    with scratch() as (folder, ends), Minio(folder) as minio:
        place, settings = Place(folder / "first", ends), archive_settings(minio)
        started(place, **settings).put("cold", 200_000, headers=COLD)
        until("the move", lambda: not part_files(place))
        place.server.stop()
        place.server.settings = {name: value for name, value in place.server.settings.items() if name not in settings}
        place.server.start()
        until("the finding", lambda: "no archive is configured" in place.shell("holdall status").stdout)
        place.type("holdall status", code=1)
        ask(place.client(), "DELETE", "/photos/cold")
        place.type("holdall job start archive-scrub")
        until("the end of the finding", lambda: place.json("holdall status")["healthy"])


@check("damage in the archive is reported or repaired, and a backup brings back a bucket and a lost archive")
def lost_archive(_: None) -> None:
    with scratch() as (folder, ends), Minio(folder) as minio:
        first, new, settings = Place(folder / "first", ends), Place(folder / "new", ends), archive_settings(minio)
        record = started(first, **settings)
        record.put("cold", 17 << 20, headers=COLD)
        first.type("holdall bucket trash photos --keep 1d")
        ask(first.client(), "PUT", "/photos/trashed", None, bytes(100_000), COLD)
        until("the move", lambda: not part_files(first))
        files = minio.client().list("cold")
        ask(first.client(), "DELETE", "/photos/trashed")
        first.type("holdall backup create $BACKUP --keep 1\nholdall backup restore $BACKUP --bucket photos --into again")
        until("the second move", lambda: not part_files(first))
        record.compare(bucket="again")
        first.type("holdall bucket trash again --keep off")
        ask(first.client(), "DELETE", "/again/cold")
        sound = ask(minio.client(), "GET", f"/cold/{files[0][0]}")[1]

        def damage() -> None:
            ask(minio.client(), "PUT", f"/cold/{files[0][0]}", None, bytes(100) + sound[100:])
            equal(first.client().request("GET", "/photos/cold")[0], 500, "the damaged object")

        damage()
        until("the finding", lambda: "damaged in the archive: 1" in first.shell("holdall status").stdout)
        first.type("holdall backup create $BACKUP --include-archived", code=1)
        true("damaged in the archive" in first.type("holdall job pause archive-scrub\nholdall status", code=1), "a pause hides nothing")
        ask(minio.client(), "PUT", f"/cold/{files[0][0]}", None, sound)
        first.type("holdall backup create $BACKUP\nholdall backup create $BACKUP\nholdall job start archive-scrub")
        until("the end of the finding", lambda: first.json("holdall status")["healthy"])
        damage()
        until("the repair", lambda: ask(minio.client(), "GET", f"/cold/{files[0][0]}")[1] == sound)
        first.server.stop()
        ask(minio.client(), "PUT", "/empty")
        new.variables["BACKUP"] = first.variables["BACKUP"]
        new.type("holdall backup restore $BACKUP $VOLUMES")
        new.server.settings |= settings | {"HOLDALL_ARCHIVE_BUCKET": "empty"}
        new.server.start()
        new.type(commands_of("guides/archive.md", "fill the archive"))
        until("the new archive", lambda: minio.client().list("empty") == files)
        record.compare(new.client)
        new.check()


@check("targets that would be lost with the server are refused, and the next backup frees the space of a deleted one")
def targets(_: None) -> None:
    with scratch() as (folder, ends):
        place, backup = Place(folder / "first", ends), folder / "first" / "backup"
        record = started(place)
        keys = f"--access-key {holdall.ACCESS_KEY} --secret-key {holdall.SECRET_KEY}"
        (place.folder / "link").symlink_to(place.volumes[0])
        for target in ("link/backup", f"s3+http://photos@127.0.0.1:{place.server.port}/backup {keys}"):
            true("would be lost" in place.type(f"holdall backup create {target}", code=1), target)
        record.put("deleted", 200_000)
        true("7 daily" in place.type("holdall backup create $BACKUP --keep 5 --keep-daily 7"), "the retention")
        record.delete(["deleted"])
        place.type(f"holdall backup delete $BACKUP --id {backup_ids(place)[0]} --id typo --yes", code=1)
        place.type(f"holdall backup delete $BACKUP --id {backup_ids(place)[0]}\nholdall backup create $BACKUP", "delete")
        equal((len(backup_ids(place)), list(backup.glob("parts/*/*"))), (1, []), "backups and parts")
        place.type('cp -a $BACKUP other; for _ in 1 2 3; do holdall backup create $BACKUP; mv $BACKUP was; mv other $BACKUP; mv was other; done')
        shutil.rmtree(backup)
        true("mounted" in place.type("holdall backup create $BACKUP", code=1), "a known target is empty")
        place.type("holdall backup create $BACKUP --take-over")


@check("a locked bucket restores the deployment after a thief has deleted all that it allows, later than its retention")
def stolen_server(_: None) -> None:
    with scratch() as (folder, ends):
        first, target, new = (Place(folder / name, ends) for name in ("first", "target", "new"))
        clock = shifted_clock()
        record = started(first, **clock)
        started(target, **clock)
        ask(target.client(), "PUT", "/backups", headers={"x-amz-bucket-object-lock-enabled": "true"})
        ask(target.client(), "PUT", "/backups", {"object-lock": ""}, LOCK_RULE, with_md5(LOCK_RULE))
        for place in (first, new):
            place.variables |= {"BACKUP": f"s3+http://backups@127.0.0.1:{target.server.port}/site",
                                "HOLDALL_BACKUP_ACCESS_KEY": holdall.ACCESS_KEY, "HOLDALL_BACKUP_SECRET_KEY": holdall.SECRET_KEY}

        def on_day(day: int, place: Place) -> Client:
            client = place.client()
            client.skew = lambda: day * 86400
            return client

        def go_to(day: int) -> None:
            record.connect = lambda: on_day(day, first)
            for place in (first, target):
                place.server.stop()
                place.server.settings["FAKETIME"] = f"+{day}d"
                place.server.start()

        # The locks are renewed on day 25, and the file of day 26 needs a longer one than it gets by default.
        for day in (0, 25, 26, 30):
            go_to(day)
            record.put(f"day {day}", 100_000)
            true("locked until" in first.type("holdall backup create $BACKUP --keep 1"), "the date")
        go_to(59)
        thief = on_day(59, target)
        for key, version, *_rest in list_versions(thief, "backups"):
            thief.request("DELETE", f"/backups/{key}", {"versionId": version})
            ask(thief, "PUT", f"/backups/{key}", None, b"ransom", with_md5(b"ransom"))
            ask(thief, "DELETE", f"/backups/{key}")
        new.variables |= {**clock, "FAKETIME": "+59d", "DATE": (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=58)).isoformat()}
        true("--as-of" in new.type("holdall backup list $BACKUP", code=1), "the advice")
        new.type(commands_of("guides/backup.md", "restore from a locked bucket"))
        new.server.start()
        record.compare(new.client)


@check("a rebuild of the metadata joins appends, and names an object that ends at a lost one")
def appends(_: None) -> None:
    with scratch() as (folder, ends):
        place, pieces = Place(folder / "first", ends), [checks.random_bytes(70_000 + number) for number in range(18)]
        started(place)
        objects = {"long": pieces, "secret": pieces[:3], "gap": [*pieces[:2], b"inline", pieces[2]], "replaced": pieces[:2]}
        for key, own in objects.items():
            for number, piece in enumerate(own):
                offset = {"x-amz-write-offset-bytes": str(sum(map(len, own[:number])))}
                first = {"x-amz-server-side-encryption": "AES256"} if key == "secret" else offset
                ask(place.client(), "PUT", f"/photos/{key}", None, piece, offset if number else first)
        place.type("holdall job pause reclaim")
        ask(place.client(), "PUT", "/photos/replaced", None, pieces[0])
        place.server.stop()
        true("photos/gap: the first 140001 bytes" in place.type("rm -r disk*/meta\nholdall check --rebuild-metadata --yes $VOLUMES"), "the gap")
        place.server.start()
        for key, count in (("long", 18), ("secret", 3), ("gap", 2), ("replaced", 1)):
            true(ask(place.client(), "GET", f"/photos/{key}")[1] == b"".join(pieces[:count]), key)
        recovered = re.findall(r"recovered-\w+", ask(place.client(), "GET", "/")[1].decode())[0]
        [(older, *_rest)] = place.client().list(recovered)
        true(older.startswith("photos/replaced/") and ask(place.client(), "GET", f"/{recovered}/{older}")[1] == pieces[0], "the older version")
        place.server.stop()
        place.type("holdall check --deep $VOLUMES")


@check("a restore that a failover has interrupted does not go on after the failback")
def restore_before_failover(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first, HOLDALL_TRASH="1d")
        second.server.start()
        first.type(f"holdall site add {second.admin_url}; holdall job pause restore")
        admin = Client(first.server.admin_port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        equal(admin.request("POST", "/admin/v1/buckets/photos/restores", None, json.dumps({"to": moment()}).encode(), JSON)[0], 202)
        first.await_standby()
        second.type(f"holdall site promote; holdall site add {first.admin_url}")
        second.await_standby()
        true("the other site took over" in first.type("holdall site promote; holdall restore --list --json"), "the end of the restore")


@check("a recovery of the metadata refuses a read-only disk, and names the ways out")
def read_only_disk(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "place", ends)
        record = started(place)
        record.put("file", 500_000)
        place.server.stop()
        writable, failed = place.volumes
        if subprocess.run(["mount", "--bind", "-o", "ro", failed, failed], capture_output=True, check=False).returncode:
            raise checks.Skipped("needs the permission to mount")
        ends.callback(lambda: subprocess.run(["umount", "--lazy", failed], check=True))
        for recovery in f"adopt --from {writable}", "rebuild --force":
            true("or unmount it" in place.type(f"holdall metadata {recovery} --yes $VOLUMES", code=1), f"the refusal of {recovery}")
        equal(list(writable.glob("meta.*")), [], "the traces of the refusals")
        subprocess.run(["mount", "-o", "remount,bind,rw", failed], check=True)
        place.type(f"holdall metadata adopt --from {writable} --yes $VOLUMES")
        place.server.start()
        record.compare(place.client)


@check("a standby that has lost parts does not replace a running primary unless it is forced")
def damaged_standby(_: object) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        record = started(first)
        record.put("large", 5_000_000)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        destroy_parts(second)
        second.type("holdall job start scrub")
        until("the loss", lambda: second.json("holdall status")["redundancy"]["lost"] > 0)
        until("the report of the primary", lambda: "the standby has lost parts" in str(first.json("holdall status")["reasons"]))
        true("this standby has lost" in second.type("holdall site promote", code=1), "the refusal")
        record.put("later", 100)
        first.await_standby()
        second.type(f"holdall site promote --force\nholdall site add {first.admin_url}")
        until("the rescue", lambda: second.json("holdall status")["redundancy"]["lost"] == 0)
        record.compare(second.client)


@check("in shared mode, a server refuses to copy a part that another process has found lost")
def loss_found_elsewhere(_: object) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "place", ends, shared=True)
        place.server.start()
        ask(place.client(), "PUT", "/papers")
        ask(place.client(), "PUT", "/papers/large", body=bytes(range(256)) * 20_000)
        destroy_parts(place)
        place.type("holdall job start scrub")
        until("the loss", lambda: place.json("holdall status")["redundancy"]["queued"] > 0)
        place.type("holdall job pause repair")
        place.server.stop()
        place.server.start()
        true(place.json("holdall status")["redundancy"]["queued"] > 0, "the loss is still known")
        equal(place.client().request("PUT", "/papers/copy", headers={"x-amz-copy-source": "papers/large"})[0], 500, "the copy")


@check("a standby that was emptied counts as incomplete until it is built again")
def emptied_standby(_: object) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        record = started(first)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        second.server.kill()
        for volume in second.volumes:
            shutil.rmtree(volume)
        second.server.start()
        until("the report of the primary", lambda: not first.json("holdall site status")["complete"])
        first.type(f"holdall site add {second.admin_url}")
        record.compare(second.client)


if __name__ == "__main__":
    checks.main("bad days, hazards", None)

"""The rotation of the key of a deployment, with sessions, backups, a second site and lost metadata."""

import os
import signal

import checks
from checks import equal
from checks import true
from place import Place
from place import check
from place import scratch
from place import started
from process import until
from versions import ask

from s3 import without_namespace

ENCRYPTED = {"x-amz-server-side-encryption": "AES256"}
ROTATE = "holdall deployment-key rotate --yes $VOLUMES"


def session_of(place: Place, key: tuple[str, str]) -> list[str]:
    """Returns the id, the secret and the token of new temporary credentials."""
    client = place.client(key)
    client.service = "sts"
    reply = ask(client, "POST", "/", None, b"Action=GetSessionToken&Version=2011-06-15", {"content-type": "application/x-www-form-urlencoded"})
    return [without_namespace(reply[1]).findtext(f".//{name}") for name in ("AccessKeyId", "SecretAccessKey", "SessionToken")]


def can_list(place: Place, session: list[str]) -> bool:
    """Returns whether the server accepts temporary credentials."""
    return bool(place.client((session[0], session[1])).request("GET", "/photos", headers={"x-amz-security-token": session[2]})[0] == 200)


@check("keys and objects outlast a rotation, and a copy from before it can issue no session")
def stolen_backup(_: None) -> None:
    for shared in (False, True):
        with scratch() as (folder, ends):
            place, copy = Place(folder / "site", ends, shared), Place(folder / "copy", ends)
            record, backup = started(place), place.variables["BACKUP"]
            key = place.new_key("ann", "s3:*")
            record.put("before", 100_000, headers=ENCRYPTED)
            place.type("holdall backup create $BACKUP")
            copy.type(f"holdall backup restore {backup} $VOLUMES")
            copy.server.start()
            true(can_list(place, session_of(copy, key)), "a session from the copy, before the rotation")
            place.type(ROTATE, code=1)
            place.rotate_key()
            equal([can_list(place, session_of(issuer, key)) for issuer in (copy, place)], [False, True])
            place.type("holdall backup restore $BACKUP --bucket photos --into earlier")
            record.compare(bucket="earlier")
            record.put("after", 100_000, client=place.client(key), headers=ENCRYPTED)
            record.compare()
            place.type("holdall backup create $BACKUP")
            true("later state" in copy.type(f"holdall backup restore {backup} --bucket photos --into later", code=1), "the refusal")
            restored = Place(folder / "restored", ends)
            restored.type(f"holdall backup restore {backup} $VOLUMES")
            restored.server.start()
            record.compare(restored.client)


@check("both sites rotate the key while they are apart, and no object is lost")
def two_sites(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        record = started(first)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        first.rotate_key()
        record.put("on both", 700, headers=ENCRYPTED)
        first.await_standby()
        second.server.stop()
        true("primary" in second.type(ROTATE, code=1), "the refusal of a standby")
        first.rotate_key()
        record.put("only-first", 700, headers=ENCRYPTED)
        first.server.stop()
        second.server.start()
        second.type("holdall site promote")
        second.rotate_key()
        record.put("only-second", 700, client=second.client(), headers=ENCRYPTED)
        first.server.start()
        second.type(f"holdall site add {first.admin_url}")
        second.await_standby()
        first.type("holdall site promote")
        first.type("holdall trash restore photos/only-first")
        first.type(f"holdall site add {second.admin_url}")
        first.await_standby()
        record.compare()
        record.compare(second.client)


@check("a rebuild of the metadata finds the new key beside an outdated file")
def lost_metadata(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "site", ends)
        record, file = started(place), place.volumes[0] / "master-key.hex"
        record.put("before", 100_000, headers=ENCRYPTED)
        outdated = file.read_bytes()
        place.rotate_key()
        record.put("after", 100_000, headers=ENCRYPTED)
        place.server.stop()
        file.write_bytes(outdated)
        place.type("rm -r disk*/meta; holdall check --rebuild-metadata --yes $VOLUMES")
        place.server.start()
        record.compare()


@check("after a rebuild without the key, the status reports objects that cannot be decrypted")
def lost_key_file(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "site", ends)
        record = started(place)
        record.put("secret", 100_000, headers=ENCRYPTED)
        place.server.stop()
        place.type("mv disk1/master-key.hex saved; rm -r disk*/meta disk*/master-key.hex; holdall check --rebuild-metadata --yes $VOLUMES")
        place.server.start()
        equal(place.client().request("GET", "/photos/secret")[0], 500)
        true("cannot be decrypted" in place.shell("holdall status").stdout, "the status")
        place.server.stop()
        place.type("mv saved disk1/master-key.hex")
        place.server.start()
        record.compare()
        true("cannot be decrypted" not in place.shell("holdall status").stdout, "the status with the key")


@check("a rollback of the metadata alone does not undo a rotation, and the restore of an earlier backup says that it does")
def rollback(_: None) -> None:
    with scratch() as (folder, ends):
        place, copy = Place(folder / "site", ends), Place(folder / "copy", ends)
        started(place)
        key = place.new_key("ann", "s3:*")
        place.type("holdall backup create $BACKUP")
        earlier = place.json("holdall backup list $BACKUP")["backups"][0]["id"]
        place.server.stop()
        place.type("tar cf meta.tar disk*/meta")
        place.server.start()
        place.rotate_key()
        place.type("holdall backup create $BACKUP")
        true("was rotated after" in copy.type(f"holdall backup restore {place.variables['BACKUP']} --id {earlier} $VOLUMES"), "the note")
        place.server.stop()
        place.type("rm -r disk*/meta; tar xf meta.tar")
        place.server.start()
        copy.server.start()
        equal([can_list(place, session_of(issuer, key)) for issuer in (copy, place)], [False, True])


@check("the command reports generated root credentials, another user, and a key file that it cannot write")
def obstacles(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "site", ends)
        started(place)
        place.server.stop()
        true("disk2/credentials.toml" in place.type(f"touch disk2/credentials.toml; {ROTATE}", code=1), "the generated credentials")
        place.type(f"{ROTATE} --keep-root-credentials; rm disk2/credentials.toml")
        true("disk1/master-key.hex" in place.type(f"mkdir disk1/master-key.new; {ROTATE}", code=1), "the file")
        place.server.start()
        true("disk1/master-key.hex cannot be written" in place.shell("holdall status").stdout, "the status")
        place.server.stop()
        if os.geteuid() == 0:
            true("another user" in place.type(f"chown -R nobody $VOLUMES; {ROTATE}", code=1), "the owner")
            for command in ("deployment-key give-up --yes", "metadata adopt --yes --from disk1", "metadata rebuild --yes --force",
                            "serve --trial"):
                true("another user" in place.type(f"holdall {command} $VOLUMES", code=1), command)
            place.type('rm disk1/lock; holdall check $VOLUMES; test -z "$(find $VOLUMES -user root)"')


@check("a server that was frozen during a rotation stops if it cannot open the new key")
def frozen_server(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "site", ends, shared=True)
        started(place)
        place.server.process.send_signal(signal.SIGSTOP)
        line = f"HOLDALL_OLD_MASTER_KEY=$HOLDALL_MASTER_KEY HOLDALL_MASTER_KEY={os.urandom(32).hex()} {ROTATE}"
        until("the rotation", lambda: place.shell(line).returncode == 0, pause=2)
        place.server.process.send_signal(signal.SIGCONT)
        until("the end of the server", lambda: place.server.process.poll() == 1)


if __name__ == "__main__":
    checks.main("bad days, key rotation", None)

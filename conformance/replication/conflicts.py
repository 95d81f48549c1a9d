"""Single situations in which the sides disagree: locks, deletions, several sites, a target that is away or restored."""

import contextlib
import functools
import itertools
import pathlib
import shutil
import tempfile
import time
from collections.abc import Callable
from collections.abc import Iterator

from checks import check
from checks import equal
from checks import true
from kinds import PART
from link import Link
from others import Minio
from reader import Reader
from reader import compare
from reader import flat
from sites import PATIENCE
from sites import Site
from strict import Strict
from writer import BYPASS
from writer import ENCRYPTION
from writer import in_hours
from writer import legal_hold
from writer import retention
from writer import tagging

from server import ACCESS_KEY


@contextlib.contextmanager
def running(count: int) -> Iterator[list[Site]]:
    """Starts servers whose buckets have object lock."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        sites = [Site(pathlib.Path(folder), f"site{number}") for number in range(count)]
        for site in sites:
            site.server.settings["HOLDALL_CUSTOMER_KEYS_WITHOUT_TLS"] = "true"
        yield [stack.enter_context(site) for site in sites]


def until(what: str, condition: Callable[[], object]) -> None:
    """Waits for a condition."""
    end = time.monotonic() + PATIENCE
    while not condition():
        true(time.monotonic() < end, f"this does not happen: {what}")
        time.sleep(0.3)


def put(site: Site, key: str, headers: dict[str, str] | None = None) -> str:
    """Writes a version, and returns its id."""
    return site.ask("PUT", f"/photos/{key}", body=key.encode(), headers=headers)[0]["x-amz-version-id"]


def update(site: Site, key: str, resource: str, document: bytes) -> None:
    """Changes the tags, the retention or the hold of the latest version."""
    site.ask("PUT", f"/photos/{key}", {resource: ""}, document, BYPASS if resource == "retention" else {})


def field(site: Site, name: str) -> dict[str, object]:
    """Returns a field of the oldest version of each key."""
    return {version.key: version.fields.get(name) for version in flat(Reader(site.port).read())}


def rest(*sites: Site) -> None:
    """Waits until a whole round over the sites finds no new copies. Then they must be healthy and equal."""
    counters: list[object] = []

    def is_resting() -> bool:
        for site in sites:
            if site.command("list")["targets"]:
                site.settle()
        counters.append([[target["copied"] for target in site.command("list")["targets"]] for site in sites])
        return len(counters) > 1 and counters[-1] == counters[-2] and all(site.status()["healthy"] for site in sites)

    until("the sites come to rest", is_resting)
    first = Reader(sites[0].port).read()
    for site in sites[1:]:
        equal(list(map(str, compare(first, Reader(site.port).read(), "Holdall"))), [], f"differences at {site.name}")


def pause(_: object) -> None:
    """a paused job copies nothing, also after a restart, and the status says so"""
    with running(2) as (one, two):
        one.copy_to(two.port)
        one.settle()
        one.job("pause")
        put(one, "a")
        time.sleep(2)
        one.kill()
        one.launch()
        put(one, "b")
        time.sleep(2)
        equal((two.versions(), one.target()["waiting"]), ([], 2), "copies, and changes that wait")
        true("paused" in " ".join(one.status()["reasons"]), "the status names the pause")
        one.job("resume")
        rest(one, two)


def three_sites(pairs: list[tuple[int, int]]) -> None:
    """Writes, changes and deletes at each of three sites that copy along these pairs."""
    with running(3) as sites:
        for origin, target in pairs:
            sites[origin].copy_to(sites[target].port, "--deletes")
        kept = {site.name: put(site, site.name) for site in sites}
        doomed = [put(site, "doomed") for site in sites]
        for site in sites:
            site.ask("DELETE", "/photos/brief", {"versionId": put(site, "brief")})
        rest(*sites)
        for site, other, version in zip(sites, sites[1:] + sites[:1], doomed, strict=True):
            update(site, other.name, "tagging", tagging({"by": site.name}))
            site.ask("DELETE", "/photos/doomed", {"versionId": version})
        rest(*sites)
        equal({key: version for key, version, *_ in sites[0].versions()}, kept, "the versions that are left")
        equal(field(sites[0], "tags"), {f"site{(number + 1) % 3}": {"by": f"site{number}"} for number in range(3)}, "tags")


def circle(_: object) -> None:
    """three sites in a circle come to rest, and deleted versions do not come back"""
    three_sites([(0, 1), (1, 2), (2, 0)])


def mesh(_: object) -> None:
    """so do three sites that all copy to each other"""
    three_sites(list(itertools.permutations(range(3), 2)))


def locks_of_the_target(_: object) -> None:
    """locks that only the target has survive other tags, a shorter retention, a repair and a deletion"""
    with running(2) as (one, two):
        target = one.copy_to(two.port, "--deletes")
        written = {key: put(one, key) for key in ("COMPLIANCE", "GOVERNANCE", "hold")}
        one.settle()
        for mode in ("COMPLIANCE", "GOVERNANCE"):
            update(two, mode, "retention", retention(mode, in_hours(48)))
        update(two, "hold", "legal-hold", legal_hold("ON"))
        locks = [field(two, name) for name in ("mode", "until", "hold")]
        for key in written:
            update(one, key, "tagging", tagging({"new": "tag"}))
        for document in (retention("GOVERNANCE", in_hours(24)), retention("GOVERNANCE", in_hours(12)), retention("none", "")):
            for key in written:
                update(one, key, "retention", document)
            one.drain()
        one.command("verify", target, "--repair")
        equal(one.drain()["refused"], 0, "refusals before the deletions")
        equal(field(two, "tags"), {key: {"new": "tag"} for key in written}, "tags")
        for key, version in written.items():
            one.ask("DELETE", f"/photos/{key}", {"versionId": version}, headers=BYPASS)
        one.drain()
        equal([field(two, name) for name in ("mode", "until", "hold")], locks, "the locks of the target")
        equal({failure["key"]: failure["version"] for failure in one.failures()}, written, "refused deletions")
        equal(one.status()["healthy"], False, "healthy")


def unlock_and_delete(_: object) -> None:
    """a version that is unlocked and deleted during an outage is deleted at the target"""
    with running(2) as (one, two):
        link = Link(two.port)
        one.copy_to(link.port, "--deletes")
        locked = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": in_hours(48)}
        written = {"hold": put(one, "hold", {"x-amz-object-lock-legal-hold": "ON"})}
        written |= {key: put(one, key, locked) for key in ("removed", "shortened")}
        rest(one, two)
        link.cut()
        update(one, "hold", "legal-hold", legal_hold("OFF"))
        update(one, "removed", "retention", retention("none", ""))
        update(one, "shortened", "retention", retention("GOVERNANCE", in_hours(24)))
        for key, version in written.items():
            one.ask("DELETE", f"/photos/{key}", {"versionId": version}, headers=BYPASS if key == "shortened" else {})
        link.mend()
        one.drain()
        equal((two.versions(), one.failures()), ([], []), "copies and refusals")


def changes_of_both_sides(_: object) -> None:
    """of two retentions the stricter one stays, and a deletion that meets new tags leaves the sides equal"""
    with running(2) as (one, two):
        links = [Link(two.port), Link(one.port)]
        one.copy_to(links[0].port, "--deletes")
        two.copy_to(links[1].port, "--deletes")
        short, long = in_hours(24), in_hours(48)
        cases = {f"{mode}-{first == long}": [(mode, first), (mode, second)]
                 for mode in ("COMPLIANCE", "GOVERNANCE") for first, second in ((short, long), (long, short))}
        cases["modes"] = [("COMPLIANCE", long), ("GOVERNANCE", short)]
        written = {key: put(one, key) for key in (*cases, "deleted")}
        rest(one, two)
        for link in links:
            link.cut()
        for key, retentions in cases.items():
            for site, (mode, date) in zip((one, two), retentions, strict=True):
                update(site, key, "retention", retention(mode, date))
        two.ask("DELETE", "/photos/deleted", {"versionId": written["deleted"]})
        update(one, "deleted", "tagging", tagging({"too": "late"}))
        for link in links:
            link.mend()
        rest(one, two)
        modes, dates = field(one, "mode"), field(one, "until")
        equal({key: (modes[key], dates[key]) for key in cases},
              {key: (retentions[0][0], long.replace("Z", "+00:00")) for key, retentions in cases.items()}, "retentions")


def contradicting_retentions(_: object) -> None:
    """a stricter mode on one side and a later date on the other are both refused, until one retention has both"""
    with running(2) as (one, two):
        links = [Link(two.port), Link(one.port)]
        one.copy_to(links[0].port)
        two.copy_to(links[1].port)
        put(one, "key")
        rest(one, two)
        for link in links:
            link.cut()
        later = in_hours(48)
        update(one, "key", "retention", retention("COMPLIANCE", in_hours(24)))
        update(two, "key", "retention", retention("GOVERNANCE", later))
        for link in links:
            link.mend()
        equal([(site.drain()["refused"], site.status()["healthy"]) for site in (one, two)], [(1, False)] * 2, "refusals and health")
        update(one, "key", "retention", retention("COMPLIANCE", later))
        for site in (one, two):
            until("the refusal ends", functools.partial(is_caught_up, site))
        equal([(field(site, "mode"), field(site, "until")) for site in (one, two)],
              [({"key": "COMPLIANCE"}, {"key": later.replace("Z", "+00:00")})] * 2, "retentions")


def is_caught_up(site: Site) -> bool:
    """Returns whether no change waits. Refused changes are tried again."""
    site.job("start")
    return not site.target()["waiting"]


def drop(_: object) -> None:
    """`failures --drop` gives up refused changes and skipped versions, and later changes are copied"""
    with running(2) as (one, two):
        target = one.copy_to(two.port, "--deletes")
        version = put(one, "held")
        put(one, "secret", ENCRYPTION["SSE-C"])
        one.drain()
        update(two, "held", "legal-hold", legal_hold("ON"))
        one.ask("DELETE", "/photos/held", {"versionId": version})
        one.drain()
        equal({failure["key"]: failure["retried"] for failure in one.failures()}, {"held": True, "secret": False}, "failures")
        equal(one.status()["healthy"], False, "healthy")
        one.command("failures", target, "--drop")
        equal(one.failures(), [], "failures after --drop")
        put(one, "later")
        until("the status is healthy", lambda: one.status()["healthy"] and not one.target()["waiting"])
        equal([key for key, *_ in two.versions()], ["held", "later"], "copies")


def target_away(_: object) -> None:
    """a target that is away makes `verify` fail and the status degraded, although nothing waits"""
    with running(2) as (one, two):
        target = one.copy_to(two.port)
        put(one, "a")
        rest(one, two)
        two.kill()
        until("the status is degraded", lambda: not one.status()["healthy"])
        one.command("verify", target, fails=True)
        two.launch()
        one.command("verify", target)
        rest(one, two)


def restored_minio(_: object) -> None:
    """the status reports a MinIO that was restored from a backup, until `verify --repair`"""
    with running(1) as (one,), Minio(one.data.parent, lock=True) as minio:
        target, backup = one.copy_to(minio.port, key=minio.key_for_copies()), one.data.with_name("backup")
        put(one, "old")
        one.settle()
        shutil.copytree(minio.data / "photos", backup)
        update(one, "old", "tagging", tagging({"new": "tag"}))
        one.settle()
        put(one, "new")
        one.settle()
        minio.kill()
        shutil.rmtree(minio.data / "photos")
        backup.rename(minio.data / "photos")
        minio.launch()
        until("the status asks for a repair", lambda: "--repair" in " ".join(one.status()["reasons"]))
        one.command("verify", target, "--repair")
        until("the status is healthy", lambda: one.status()["healthy"] and not one.target()["waiting"])
        equal(list(map(str, compare(Reader(one.port).read(), Reader(minio.port).read(), "MinIO"))), [], "differences")


def marker_twice(_: object) -> None:
    """a delete marker that MinIO has already stays there, although MinIO removes a marker that it gets twice"""
    with running(1) as (one,), Minio(one.data.parent, lock=True) as minio:
        put(one, "a")
        one.ask("DELETE", "/photos/a")
        put(one, "a")
        one.ask("DELETE", "/photos/a")
        key = minio.key_for_copies()
        for _turn in range(2):
            target = one.copy_to(minio.port, key=key)
            one.settle()
            equal(list(map(str, compare(Reader(one.port).read(), Reader(minio.port).read(), "MinIO"))), [], "differences")
            one.command("remove", target)


def suspended_minio(_: object) -> None:
    """a delete marker waits while the versioning of MinIO is suspended"""
    with running(1) as (one,), Minio(one.data.parent) as minio:
        def versioning(status: str) -> None:
            document = f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>".encode()
            equal(minio.client().request("PUT", "/photos", {"versioning": ""}, document)[0], 200, status)

        one.ask("PUT", "/plain")
        one.ask("PUT", "/plain", {"versioning": ""}, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        one.command("add", "plain", f"http://127.0.0.1:{minio.port}/photos", "--access-key", minio.key_for_copies(), "--secret-key-env", "SECRET")
        one.ask("PUT", "/plain/a", body=b"a")
        one.settle()
        versioning("Suspended")
        one.ask("DELETE", "/plain/a")
        until("the marker is refused", lambda: one.target()["refused"])
        versioning("Enabled")
        one.job("start")
        one.settle()
        equal(minio.client().request("HEAD", "/photos/a")[0], 404, "the deleted object")


def restored_holdall(_: object) -> None:
    """a restored Holdall keeps its deleted versions and its locks, until an operator asks for a repair"""
    with running(2) as (one, two):
        one.copy_to(two.port, "--deletes")
        erased = put(one, "erased")
        for key in ("undeleted", "locked"):
            put(one, key)
        marker = one.ask("DELETE", "/photos/undeleted")[0]["x-amz-version-id"]
        update(one, "locked", "retention", retention("GOVERNANCE", in_hours(72)))
        rest(one, two)
        two.kill()
        backup = shutil.copytree(two.data, two.data.with_name("backup"))
        two.launch()
        put(one, "new")
        one.ask("DELETE", "/photos/erased", {"versionId": erased})
        one.ask("DELETE", "/photos/undeleted", {"versionId": marker})
        update(one, "locked", "retention", retention("GOVERNANCE", in_hours(2)))
        rest(one, two)
        two.kill()
        shutil.rmtree(two.data)
        backup.rename(two.data)
        two.launch()
        until("the status asks for a repair", lambda: "--repair" in " ".join(one.status()["reasons"]))
        until("the lost copy comes back by itself", lambda: two.client().request("HEAD", "/photos/new")[0] == 200)
        equal(two.ask("GET", "/photos/erased")[1], b"erased", "a version that the backup has brought back")
        one.command("verify", one.target()["id"], fails=True)
        true(not one.status()["healthy"], "a comparison alone ends no alarm")
        examples = one.command("verify", one.target()["id"], "--repair")["targets"][0]["pass"]["examples"]
        true(any("the repair deletes it at the target: erased" in line for line in examples), f"the deletion is named: {examples}")
        rest(one, two)


def changed_rules(_: object) -> None:
    """locks that were set while the rule was disabled are copied later, and a second `add` does not ignore its options"""
    with running(2) as (one, two):
        one.copy_to(two.port)
        put(one, "a")
        rest(one, two)
        enabled = one.ask("GET", "/photos", {"replication": ""})[1]
        disabled = enabled.replace(b"</Priority><Status>Enabled", b"</Priority><Status>Disabled")
        true(disabled != enabled, "the rule can be disabled")
        one.ask("PUT", "/photos", {"replication": ""}, disabled)
        update(one, "a", "legal-hold", legal_hold("ON"))
        one.ask("PUT", "/photos", {"replication": ""}, enabled)
        rest(one, two)
        put(one, "b")
        one.settle()
        update(two, "b", "legal-hold", legal_hold("ON"))
        update(one, "b", "legal-hold", legal_hold("OFF"))
        one.settle()
        equal(two.ask("HEAD", "/photos/b")[0]["x-amz-object-lock-legal-hold"], "ON", "a hold that the source never had")
        again = ("add", "photos", f"http://127.0.0.1:{two.port}/photos", "--access-key", "any", "--secret-key-env", "SECRET")
        true("exists with another prefix" in one.run("replication", *again, "--deletes").stderr, "another option is refused")


def before_versioning(_: object) -> None:
    """an object from before versioning neither replaces nor deletes such an object of the target"""
    with running(2) as (one, two):
        for site in (two, one):
            site.ask("PUT", "/old")
            site.ask("PUT", "/old/same", body=site.name.encode())
            site.ask("PUT", f"/old/{site.name}", body=b"x")
            site.ask("PUT", "/old", {"versioning": ""}, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        one.command("add", "old", f"http://127.0.0.1:{two.port}/old", "--access-key", ACCESS_KEY, "--secret-key-env", "SECRET", "--deletes")
        one.settle()
        equal([failure["key"] for failure in one.failures()], ["same"], "skipped versions")
        two.ask("HEAD", f"/old/{one.name}")
        for key in ("same", one.name):
            one.ask("DELETE", f"/old/{key}", {"versionId": "null"})
        one.settle()
        equal(two.ask("GET", "/old/same")[1], two.name.encode(), "the object of the target")
        equal(two.client().request("HEAD", f"/old/{one.name}")[0], 404, "the copy of a deleted object")


def other_headers(_: object) -> None:
    """an object from before versioning whose twin at the target has other headers is reported, also after a repair"""
    with running(2) as (one, two):
        for site in (two, one):
            site.ask("PUT", "/old")
            site.ask("PUT", "/old/same", body=b"x", headers={"content-type": f"text/{site.name}"})
            site.ask("PUT", "/old", {"versioning": ""}, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        one.command("add", "old", f"http://127.0.0.1:{two.port}/old", "--access-key", ACCESS_KEY, "--secret-key-env", "SECRET")
        one.settle()
        equal([failure["key"] for failure in one.failures()], ["same"], "skipped versions")
        one.command("verify", one.target()["id"], "--repair")
        one.settle()
        one.job("start")
        until("the version is listed once", lambda: [failure["key"] for failure in one.failures()] == ["same"])
        two.ask("DELETE", "/old/same", {"versionId": "null"})
        one.command("verify", one.target()["id"], "--repair")
        one.settle()
        equal(two.ask("HEAD", "/old/same")[0]["content-type"], f"text/{one.name}", "the copy at last")
        one.job("start")
        until("the status is healthy", lambda: one.status()["healthy"])


def old_target_of_a_new_site(_: object) -> None:
    """a target gets the newer tags and locks of the replicas of a new site; tags of its own are reported, until `verify --repair`"""
    with running(4) as (lost, second, new, third):
        targets = [lost.copy_to(site.port) for site in (second, third)]
        put(lost, "a")
        put(lost, "b")
        put(lost, "own")
        put(lost, "same")
        lost.settle()
        for target in targets:
            lost.command("remove", target)
        update(second, "a", "tagging", tagging({"new": "tag"}))
        update(second, "b", "legal-hold", legal_hold("ON"))
        update(third, "own", "tagging", tagging({"own": "tag"}))
        second.copy_to(new.port)
        second.settle()
        target = new.copy_to(third.port)
        new.drain()
        equal(sorted(failure["key"] for failure in new.failures()), ["own"], "refused changes")
        equal(field(third, "tags")["a"], {"new": "tag"}, "tags before the repair")
        new.command("verify", target, "--repair")
        new.drain()
        new.job("start")
        new.settle()
        equal(list(map(str, compare(Reader(new.port).read(), Reader(third.port).read(), "Holdall"))), [], "differences")


def lost_history(_: object) -> None:
    """an older version that a target with ids of its own has lost is a difference, also after a repair"""
    with running(1) as (one,), Strict(one.data.parent) as strict:
        target = one.copy_to(strict.port, key=strict.key_for_copies())
        for _turn in range(2):
            put(one, "a")
            one.settle()
        there = Reader(strict.port)
        older = next(version for version in flat(there.listing()) if not version.is_latest)
        there.s3.delete_object(Bucket="photos", Key="a", VersionId=older.id)
        one.command("verify", target, "--repair", fails=True)
        equal(one.status()["healthy"], False, "healthy after a repair")
        equal(one.run("replication", "verify", target).returncode, 1, "the exit code of verify")
        one.command("failures", target, "--drop")
        is_repeated = False

        def is_healthy() -> bool:
            nonlocal is_repeated
            # If the lost copy is the witness, the server's own comparison can find the difference once more.
            if not is_repeated and one.target()["differences"]:
                one.command("failures", target, "--drop")
                is_repeated = True
            return bool(one.status()["healthy"])

        until("the status is healthy", is_healthy)


def impossible_keys(_: object) -> None:
    """deleting a version whose key MinIO cannot store ends its refusal, and changes no other object"""
    with running(1) as (one,), Minio(one.data.parent, lock=True) as minio:
        one.copy_to(minio.port, "--deletes", key=minio.key_for_copies())
        written = {key: put(one, key) for key in ("w/", "x//y", "w__XLDIR__")}
        one.drain()
        equal(sorted(failure["key"] for failure in one.failures()), ["w__XLDIR__", "x//y"], "failures")
        for key in ("x//y", "w__XLDIR__"):
            one.ask("DELETE", f"/photos/{key}", {"versionId": written[key]})
        one.drain()
        one.job("start")
        until("the status is healthy", lambda: one.status()["healthy"])
        equal(list(map(str, compare(Reader(one.port).read(), Reader(minio.port).read(), "MinIO"))), [], "differences")


def refused_before_the_body(_: object) -> None:
    """the reason is shown if MinIO refuses a large object before it has read the body"""
    with running(1) as (one,), Minio(one.data.parent, lock=True) as minio:
        one.copy_to(minio.port, key=minio.key_for_copies())
        one.ask("PUT", "/photos/large", body=bytes(24 << 20), headers=ENCRYPTION["SSE-S3"])
        one.drain()
        true("NotImplemented" in one.failures()[0]["reason"], f"the reason: {one.failures()}")


def overtaken_by_a_deletion(_: object) -> None:
    """a change of a hold that is copied on does not bring back a version that the next site has deleted"""
    with running(3) as (one, two, three):
        one.copy_to(two.port, "--deletes")
        two.copy_to(three.port, "--deletes")
        version = put(one, "a")
        one.settle()
        two.settle()
        three.ask("DELETE", "/photos/a", {"versionId": version})
        update(one, "a", "legal-hold", legal_hold("ON"))
        one.settle()
        two.settle()
        equal(three.versions(), [], "versions at the last site")


def revived_with_other_tags(_: object) -> None:
    """a deleted version that comes back with other tags brings them to the targets that still have it"""
    with running(3) as (one, two, three), Minio(one.data.parent, lock=True) as minio:
        one.copy_to(two.port, "--deletes")
        two.copy_to(one.port, "--deletes")
        version = put(one, "a")
        one.copy_to(three.port, "--deletes")
        one.copy_to(minio.port, "--deletes", key=minio.key_for_copies())
        one.settle()
        two.settle()
        one.job("pause")
        one.ask("DELETE", "/photos/a", {"versionId": version})
        update(two, "a", "tagging", tagging({"new": "tag"}))
        two.settle()
        one.job("resume")
        rest(one, two, three)
        equal(field(three, "tags"), {"a": {"new": "tag"}}, "tags at the third site")
        equal(list(map(str, compare(Reader(one.port).read(), Reader(minio.port).read(), "MinIO"))), [], "differences at MinIO")


def tags_set_back(_: object) -> None:
    """a change that restores the tags of a version wins over an older change that arrives later"""
    with running(3) as (hub, early, late):
        for site in (early, late):
            hub.copy_to(site.port)
            site.copy_to(hub.port)
        put(hub, "a", {"x-amz-tagging": "state=draft"})
        rest(hub, early, late)
        for site, states in ((early, ["review"]), (late, ["final", "draft"])):
            site.job("pause")
            for state in states:
                update(site, "a", "tagging", tagging({"state": state}))
        for site in (late, early):
            site.job("resume")
            site.settle()
        rest(hub, early, late)
        equal(field(hub, "tags"), {"a": {"state": "draft"}}, "tags")


def changed_during_the_copy(_: object) -> None:
    """tags and locks that change while a copy is interrupted arrive at MinIO, also those that were removed"""
    first = {"x-amz-tagging": "old=tag", "x-amz-object-lock-legal-hold": "ON"}
    changes = {"added": ({}, tagging({"new": "tag"}), "ON"), "removed": (first, tagging({}), "OFF")}
    with running(1) as (one,), Minio(one.data.parent, lock=True) as minio:
        one.copy_to(minio.port, key=minio.key_for_copies())
        for key, (headers, tags, hold) in changes.items():
            one.command("limit", "1MiB")
            time.sleep(3)  # The job takes a new limit with its next step. Without it, the copy would end between two looks.
            one.upload_parts(key, [PART] * 3, headers)
            until("the copy begins", functools.partial(has_upload, minio, key))
            one.job("pause")
            update(one, key, "tagging", tags)
            update(one, key, "legal-hold", legal_hold(hold))
            update(one, key, "retention", retention("COMPLIANCE", in_hours(1)))
            one.kill()
            one.launch()
            one.command("limit", "unlimited")
            one.job("resume")
            one.settle()
        equal(list(map(str, compare(Reader(one.port).read(), Reader(minio.port).read(), "MinIO"))), [], "differences")


def has_upload(minio: Minio, key: str) -> bool:
    """Returns whether MinIO has an open upload for a key. It lists uploads only by their whole keys."""
    return bool(Reader(minio.port).s3.list_multipart_uploads(Bucket="photos", Prefix=key).get("Uploads"))


def register() -> None:
    """Adds the checks. The title of each is its docstring."""
    for test in (pause, circle, mesh, locks_of_the_target, unlock_and_delete, changes_of_both_sides, contradicting_retentions, drop,
                 target_away, restored_minio, marker_twice, suspended_minio, restored_holdall, changed_rules, before_versioning,
                 other_headers, old_target_of_a_new_site, lost_history, impossible_keys, refused_before_the_body,
                 overtaken_by_a_deletion, revived_with_other_tags, tags_set_back, changed_during_the_copy):
        check(test.__doc__)(test)

"""Consent to shares, blocked senders, and the handover of a home."""

import functools
import json

import dav
from boto3.session import Session
from checks import equal
from checks import true
from dav import PASSWORD
from dav import ROOT
from dav import Person
from dav import Site
from dav import check
from place import Document
from process import until

from s3 import Client

SHARED = "Shared with me/"


def iam(site: Site, action: str, **parameters: str) -> dict[str, object]:
    """Calls IAM as the root user."""
    client = Session(*ROOT).client("iam", "us-east-1", endpoint_url=f"http://127.0.0.1:{site.server.port}")
    return dict(getattr(client, action)(**parameters))


def cautious(site: Site) -> Person:
    """Registers a person who wants to be asked."""
    person = site.person()
    person.call("PUT", "files/offers", asks_first=True)
    return person


def give(owner: Person, key: str, other: Person) -> str:
    """Writes a file and shares it. Returns the id of the share."""
    owner.s3("PUT", key, b"content")
    return str(owner.share(key, other, "read")["id"])


def offers(person: Person) -> list[str]:
    """Returns the keys of the offers to a person."""
    return sorted(offer["key"] for offer in person.call("GET", "files/offers")["offers"])


def reads(person: Person, owner: Person, key: str) -> int:
    """Returns the status of a GET in the first home of another person."""
    return person.request("GET", f"/{owner.home}/{key}")[0]


def with_key(site: Site, key: Document, method: str, call: str, /, **document: object) -> int:
    """Returns the status of a call with an access key."""
    client = Client(site.place.console_port, key["access_key"], key["secret_key"])
    return int(client.request(method, f"/-/api/files/{call}", None, json.dumps(document).encode())[0])


def hand_over(former: Person, heir: Person, code: int = 0) -> str:
    """Runs the command, and returns its output."""
    return former.site.place.type(f"holdall user hand-over {former.name} --to {heir.name}", code=code)


@check("a stranger's share gives nothing until it is accepted, and follows its file meanwhile")
def consent(site: Site) -> None:
    ann, bob = site.person(), cautious(site)
    etag, share = bob.sync.facts("")["getetag"], give(ann, "old", bob)
    ann.dav("MOVE", "old", 201, to="new")
    equal(ann.share("new", bob, "change")["id"], share, "the id of a changed offer")
    equal((offers(bob), reads(bob, ann, "new"), bob.sync.facts("")["getetag"]), (["new"], 403, etag))
    bob.dav("GET", f"{SHARED}new", 404)
    equal([(one["id"], one["pending"]) for one in ann.call("POST", "files/shares", bucket=ann.home, key="new")["shares"]], [(share, True)])
    ann.call("POST", "files/offers", 404, id=share)
    reader = {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}}
    equal(with_key(site, bob.call("POST", "keys", policy=json.dumps(reader)), "POST", "offers", id=share), 403, "a limited key")
    for _ in range(2):
        bob.call("POST", "files/offers", id=share)
    give(ann, "second", bob)
    equal((offers(bob), bob.sync.names(SHARED)), ([], ["new", "second"]))
    bob.dav("PUT", f"{SHARED}new", 204, b"changed")
    ann.call("DELETE", "files/shares", bucket=ann.home, key="new", id=share)
    equal(reads(bob, ann, "new"), 403)


@check("offers are limited, and end when they are declined or withdrawn, and with their file or sender")
def offers_end(site: Site) -> None:
    ann, bob, other = site.person(), cautious(site), site.person()
    ids = [give(ann, str(number), bob) for number in range(10)]
    ann.s3("PUT", "more")
    ann.call("PUT", "files/shares", 409, bucket=ann.home, key="more", name=bob.name, access="read")
    give(other, "x", bob)
    bob.call("DELETE", "files/shares", bucket=ann.home, key="0", id=ids[0])
    ann.call("DELETE", "files/shares", bucket=ann.home, key="1", id=ids[1])
    ann.s3("DELETE", "2")
    for ended in [*ids[:3], "", "\0" * 5000]:
        bob.call("POST", "files/offers", 404, id=ended)
    equal(offers(bob), list("3456789x"))
    site.place.type(f"holdall user revoke {ann.name}; holdall user delete {other.name} --force")
    equal(offers(bob), [])


@check("members of one group are no strangers, and a blocked sender leaves a person's drive")
def blocking(site: Site) -> None:
    ann, bob = site.person(), cautious(site)
    give(ann, "offer", bob)
    iam(site, "create_group", GroupName="choir")
    for person in (ann, bob):
        iam(site, "add_user_to_group", GroupName="choir", UserName=person.name)
    give(ann, "direct", bob)
    ann.s3("PUT", "song")
    ann.call("PUT", "files/shares", bucket=ann.home, key="song", name="choir", is_group=True, access="read")
    equal(bob.dav.names(SHARED), ["direct", "song"])
    bob.call("PUT", "files/blocked", name=ann.name)
    equal((offers(bob), bob.call("GET", "files/places")["shared"], reads(bob, ann, "direct")), ([], [], 403))
    iam(site, "update_user", UserName=ann.name, NewUserName="disguised")
    ann = Person(site, "disguised", site.visit("sign-in", user="disguised", password=PASSWORD))
    ann.call("PUT", "files/shares", 403, bucket=ann.home, key="direct", name=bob.name, access="read")
    for name, status in ((bob.name, 400), ("nobody", 404), ("n" * 5000, 400)):
        bob.call("PUT", "files/blocked", status, name=name)
    bob.call("DELETE", "files/blocked", id=bob.call("GET", "files/offers")["blocked"][0]["id"])
    give(ann, "again", bob)
    equal(bob.dav.names(SHARED), ["again", "song"])


@check("an export from before a handover does not give the home back, and a home outlasts its heir")
def old_export(site: Site) -> None:
    ann, heir, other = site.person(), site.person(), site.person()
    ann.s3("PUT", "plan", b"first")
    ann.call("POST", "keys")
    site.place.type("holdall export before-handover")
    hand_over(ann, heir)
    site.place.type(f"holdall user hand-over {ann.home} --to {other.name}", code=1)
    site.place.type(f"holdall user delete {heir.name} --force")
    true("was handed over" in site.place.type("holdall apply before-handover/setup.toml", code=1), "the refusal")
    site.place.type(f"holdall user hand-over {ann.home} --to {other.name}")
    equal((reads(ann, ann, "plan"), reads(other, ann, "plan")), (403, 200))
    site.place.type(f"holdall user delete {ann.name} --force")
    site.place.type("holdall apply before-handover/setup.toml", code=1)
    equal(iam(site, "list_access_keys", UserName=ann.name)["AccessKeyMetadata"], [], "the keys of the former owner")
    site.place.type(f"holdall user delete {ann.name} --force")
    site.visit("register", code=site.administer("POST", "invitations", home=True)["code"], name=ann.name, password="Namesake-pass1")
    true("has registered" in site.place.type("holdall apply before-handover/setup.toml", code=1), "the namesake")


def handover(site: Site, point: str = "") -> None:
    """Hands a home over. With a failpoint, the first attempt is killed there."""
    ann, heir, reader, asked = site.person(), site.person(), site.person(), cautious(site)
    ann.s3("PUT", "plan", b"first")
    for other in (reader, asked, heir):
        give(ann, "plan", other)
    ann.s3("PUT", "deleted", b"old")
    ann.s3("DELETE", "deleted")
    versions, facts = ann.call("POST", "files/versions", bucket=ann.home, key="plan"), reader.sync.facts(f"{SHARED}plan")
    link = ann.call("POST", "share-links", bucket=ann.home, key="plan", access="read")["token"]
    keys = site.visit("share-links-open", token=link)["credentials"]
    visitor = Person(site, "", {"access_key": keys["id"], "secret_key": keys["secret"], "session_token": keys["token"], "home": ""})
    equal(reads(visitor, ann, "plan"), 200)
    if point:
        site.restart(f"handover::{point}::after=kill")
        true(site.place.shell(f"holdall user hand-over {ann.name} --to {heir.name}").returncode != 0, "the command succeeded")
        until("the crash", lambda: not site.server.running())
        site.restart()
        equal(reads(reader, ann, "plan"), 200)
        if point != "release":
            true("unfinished" in hand_over(ann, reader, 1), "a second heir")
    hand_over(ann, heir)
    true("no files" in hand_over(ann, heir), "a repeated handover")
    equal((reads(ann, ann, "plan"), reads(visitor, ann, "plan")), (403, 400), "the former owner, and the invalid token of its deleted link")
    share = heir.call("PUT", "files/shares", bucket=ann.home, key="plan", name=ann.name, access="change")
    equal((reads(ann, ann, "plan"), reads(visitor, ann, "plan")), (200, 400), "a later share does not revive the link")
    heir.call("DELETE", "files/shares", bucket=ann.home, key="plan", id=share["id"])
    ann.dav("PUT", "fresh", 201, b"new")
    equal([name for name in ann.dav.names() if not name.endswith("/")], ["fresh"])
    site.place.type(f"holdall user delete {ann.name} --force")
    equal((reader.sync.facts(f"{SHARED}plan"), offers(asked)), (facts, ["plan"]))
    versions["versions"][0]["author"] = {"kind": "former"}
    equal(heir.call("POST", "files/versions", bucket=ann.home, key="plan"), versions)
    heir.call("POST", "files/restore-version", bucket=ann.home, key="plan", id=versions["versions"][-1]["id"])
    equal(heir.dav("GET", f"Team folders/{ann.name}/plan", 200).body, b"first")
    true('"key": "deleted"' in json.dumps(heir.call("POST", "files/trash", bucket=ann.home)), "the bin")
    equal([one["name"] for one in heir.call("POST", "files/shares", bucket=ann.home, key="plan")["shares"]], [reader.name, asked.name])


check("a home is handed over with its versions, bin, shares and offers")(handover)
for step in ("owner", "share", "release"):
    check(f"a handover is repeated after a kill at the step {step}")(functools.partial(handover, point=step))


@check("an heir is an owner: its shares follow a rename, end with a revocation, and are handed on")
def heirs(site: Site) -> None:
    ann, heir, last, reader = (site.person() for _ in range(4))
    for name in ("kept", "ended"):
        ann.s3("PUT", name)
        key = ann.call("POST", "keys")
        equal(with_key(site, key, "PUT", "shares", bucket=ann.home, key=name, name=reader.name, access="read"), 200)
    iam(site, "delete_access_key", UserName=ann.name, AccessKeyId=key["access_key"])
    true("already" in hand_over(ann, ann, 1), "a handover to the owner")
    site.administer("PUT", "login", user=last.name, disabled=True)
    true("enabled" in hand_over(ann, last, 1), "a disabled heir")
    site.administer("PUT", "login", user=last.name, disabled=False)
    hand_over(ann, heir)
    site.place.type(f"holdall user delete {ann.name} --force")
    equal(reader.dav.names(SHARED), ["kept"])
    heir.call("PUT", "files/shares", bucket=ann.home, key="ended", name=reader.name, access="read")
    [ownership] = heir.call("POST", "files/shares", bucket=ann.home, key="")["shares"]
    heir.call("DELETE", "files/shares", 400, bucket=ann.home, key="", id=ownership["id"])
    hand_over(heir, last)
    equal(reads(heir, ann, "kept"), 403)
    iam(site, "update_user", UserName=last.name, NewUserName="renamed")
    equal([share["owner"] for share in reader.call("GET", "files/places")["shared"]], ["renamed"] * 2)
    site.place.type("holdall user revoke renamed")
    equal(reads(reader, ann, "kept"), 403)
    equal(site.place.json(f"holdall user hand-over renamed --to {reader.name}")["buckets"], sorted([ann.home, heir.home, last.home]))


@check("a Deny for versions applies by the present name of a file, and by the id of a version")
def denied_versions(site: Site) -> None:
    ann = site.person()
    for body in (b"first", b"second"):
        ann.s3("PUT", "old", body)
    ann.dav("MOVE", "old", 201, to="new")
    file = {"bucket": ann.home, "key": "new"}
    query = {**file, "earlier": ann.call("POST", "files/versions", bucket=ann.home, key="new")["versions"][0]["id"]}
    for key, version, status in [("new", "other", 200), ("new", "null", 403), ("old", "null", 403)]:
        denial = {"Effect": "Deny", "Action": "s3:GetObjectVersion", "Resource": f"arn:aws:s3:::{ann.home}/{key}",
                  "Condition": {"StringEquals": {"s3:VersionId": version}}}
        iam(site, "put_user_policy", UserName=ann.name, PolicyName="own", PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": denial}))
        equal(ann.request("GET", "/-/earlier/", query=query)[0], status, f"{key} {version}")


if __name__ == "__main__":
    dav.main("grants")

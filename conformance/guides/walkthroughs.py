"""Types the commands of the guides, and checks the results that the pages promise."""

import gzip
import json
import os
import re

import checks
from checks import equal
from checks import http
from checks import true
from guide import WALKED
from guide import Guide
from guide import client_blocks
from guide import walkthrough
from place import call
from place import check
from place import started
from process import ROOT
from process import until
from record import moment
from servers import BASE
from servers import PASSWORD
from servers import Slapd
from versions import ask

import server as holdall
from server import free_port

ROOT_KEY = (holdall.ACCESS_KEY, holdall.SECRET_KEY)

# Pages whose commands another suite types.
ELSEWHERE = {"docs/start/clients.md": "backups", "docs/guides/websites.md": "features/website", "docs/start/testing.md": "temporary/packages",
             "docs/guides/point-in-time.md": "fleet/recovery.py", "docs/guides/three-machines.md": "fleet/machines.py",
             "docs/guides/three-small-machines.md": "fleet/small_machines.py"}

# Pages that use a client only to probe a service of systemd.
NEED_SYSTEMD = {"docs/guides/install.md", "docs/guides/scale-out.md"}


def with_cat(guide: Guide, **settings: str) -> None:
    """Starts the server, and stores `photos/cat.jpg`."""
    started(guide.place, **settings)
    ask(guide.place.client(), "PUT", "/photos/cat.jpg", None, b"cat")


def printed_key(output: str) -> tuple[str, str]:
    """Returns the last access key and its secret in the output of a command."""
    return re.findall(r"\b[A-Z0-9]{20}\b", output)[-1], re.findall(r"[\w+/]{40}", output)[-1]


def status(guide: Guide, key: tuple[str, str], method: str, path: str) -> int:
    """Returns the status of a request without a body."""
    return int(guide.place.client(key).request(method, path)[0])


@check("every page that runs a client is typed by a test")
def all_pages(_: None) -> None:
    pages = {"README.md", *(str(path.relative_to(ROOT)) for path in (ROOT / "docs").rglob("*.md"))}
    equal(set(filter(client_blocks, pages)) - WALKED, ELSEWHERE.keys() | NEED_SYSTEMD, "the pages without a walkthrough")


@walkthrough("docs/start/first-server.md")
def first_server(guide: Guide) -> None:
    guide.server.start()
    guide.run("mkdir Pictures; echo cat >Pictures/cat.jpg")
    guide.replacements |= {"ID=…": f"ID={ROOT_KEY[0]}", "KEY=…": f"KEY={ROOT_KEY[1]}"}
    true(guide.type("export AWS_ACCESS", "aws s3 mb").endswith(" 4 cat.jpg\n"), "the listing")


@walkthrough("docs/reference/admin.md")
def admin(guide: Guide) -> None:
    with_cat(guide)
    equal(len(json.loads(guide.type("curl"))["volumes"]), 2, "the volumes in the status")
    true("500" in guide.type("holdall bucket quota"), "the quota")


@walkthrough("docs/guides/backup.md")
def backup(guide: Guide) -> None:
    with_cat(guide)
    key = printed_key(guide.type("holdall user create"))
    guide.replacements |= {"ID=…": f"ID={key[0]}", "KEY=…": f"KEY={key[1]}", "/backup/photos": "copy"}
    guide.type("export RCLONE", "rclone sync")
    equal((guide.folder / "copy/cat.jpg").read_text(), "cat", "the copy of the read-only user")
    ask(guide.place.client(), "DELETE", "/photos/cat.jpg")
    guide.run("aws iam attach-user-policy --user-name backup --policy-arn arn:aws:iam::aws:policy/AmazonS3FullAccess")
    guide.run(guide.text("export RCLONE") + guide.text("rclone sync").splitlines()[1])
    equal(ask(guide.place.client(), "GET", "/photos/cat.jpg")[1], b"cat", "the restored object")
    guide.run("aws s3api put-bucket-versioning --bucket photos --versioning-configuration Status=Enabled")
    date = moment()
    # Listings have whole seconds.
    until("the next second", lambda: moment()[:19] > date[:19])
    ask(guide.place.client(), "DELETE", "/photos/cat.jpg")
    guide.replacements |= {"OLD,": "holdall,", "$DATE": date, "BUCKET/PREFIX": "photos", "/mnt/backup": "earlier",
                           "holdall:holdall": f"{os.getuid()}:{os.getgid()}"}
    guide.type("export RCLONE", "rclone copy")
    equal((guide.folder / "earlier/cat.jpg").read_text(), "cat", "the earlier version")


@walkthrough("docs/guides/directories.md")
def directories(guide: Guide) -> None:
    directory = Slapd()
    directory.add_group("staff", directory.add_person("ann"))
    with_cat(guide, **directory.variables(), HOLDALL_LDAP_CA=str(directory.certificate))
    guide.replacements |= {"dc=example,dc=com": BASE, "ALIAS": "local"}
    (guide.folder / "password.txt").write_text(PASSWORD, encoding="utf-8")
    for grant in ("aws iam create-group", "mc idp ldap"):
        true("No policy is attached" in guide.type("curl"), "the sign-in without a policy")
        guide.type(grant)
        reply = dict(re.findall(r"<(\w+)>([^<]+)</", guide.type("curl")))
        session = "AWS_ACCESS_KEY_ID={AccessKeyId} AWS_SECRET_ACCESS_KEY={SecretAccessKey} AWS_SESSION_TOKEN={SessionToken}"
        guide.run(f"{session.format(**reply)} aws s3 cp password.txt s3://photos/")
        if grant.startswith("aws"):
            guide.run("aws iam detach-group-policy --group-name staff --policy-arn arn:aws:iam::aws:policy/AmazonS3FullAccess")
    true("/openid/files/Design%20team/" in guide.type("aws iam create-group --group-name design"), "the path of the group of a provider")


@walkthrough("docs/guides/encryption.md")
def encryption(guide: Guide) -> None:
    with_cat(guide)
    guide.type("aws s3api put-bucket-encryption")
    equal(ask(guide.place.client(), "PUT", "/photos/new", None, b"new")[0]["x-amz-server-side-encryption"], "AES256", "the encryption")


@walkthrough("docs/guides/events.md")
def events(guide: Guide) -> None:
    with_cat(guide)
    port = guide.replacements["8080"] = str(free_port())
    (guide.folder / "hook.py").write_text(guide.text("import http", "class Hook", "http.server"))
    hook = guide.in_background("python3 hook.py")
    guide.run(f"echo cat >cat.jpg; until : </dev/tcp/127.0.0.1/{port}; do sleep 0.1; done")
    guide.type("holdall event-target add thumbnails", "mc event add")
    until("the event", lambda: "s3:ObjectCreated:Put photos/cat.jpg" in hook())
    watch = guide.in_background(guide.text("mc watch"))
    until("the listener", lambda: status(guide, ROOT_KEY, "PUT", "/photos/watched") == 200 and "watched" in watch(), pause=0.5)


@walkthrough("docs/guides/identity.md")
def identity(guide: Guide) -> None:
    with_cat(guide)
    equal(status(guide, printed_key(guide.type("export AWS_ENDPOINT_URL")), "PUT", "/pics"), 200, "a bucket of the new user")
    bob = printed_key(guide.type("holdall user create bob"))
    equal([status(guide, bob, "PUT", f"/pics/{folder}/a") for folder in ("bob", "ann")], [200, 403], "the writes of bob")
    alice = printed_key(guide.type("holdall account create"))
    equal([status(guide, alice, "PUT", path) for path in ("/blue", "/photos/a")], [200, 403], "the writes of the other account")
    guide.run("holdall user create alice")
    true(json.loads(guide.type("aws iam create-login-profile"))["LoginProfile"]["PasswordResetRequired"], "the first password")
    guide.replacements["login.example.com"] = "localhost"
    true(json.loads(guide.type("aws iam create-open-id"))["OpenIDConnectProviderArn"] in guide.text('{"Version'), "the trusted provider")


@walkthrough("docs/reference/mc.md")
def init_container(guide: Guide) -> None:
    guide.server.settings["HOLDALL_BLOCK_PUBLIC_ACCESS"] = "false"  # as the page says
    guide.server.start()
    guide.replacements["//holdall"] = "//127.0.0.1"
    guide.variables |= {"MINIO_ROOT_USER": ROOT_KEY[0], "MINIO_ROOT_PASSWORD": ROOT_KEY[1], "APP_SECRET": "secret-of-app"}
    for _ in range(2):
        guide.type("until mc alias")
    ask(guide.place.client(("app", "secret-of-app")), "PUT", "/photos/cat.jpg", None, b"cat")
    equal(http("GET", f"http://127.0.0.1:{guide.server.port}/photos/cat.jpg")[2], b"cat", "an anonymous download")


@walkthrough("docs/guides/monitoring.md")
def traces(guide: Guide) -> None:
    with_cat(guide)
    outputs = [guide.in_background(line) for line in guide.text("holdall trace").splitlines()]

    def is_traced() -> bool:
        equal([status(guide, ROOT_KEY, "GET", f"/photos/{key}") for key in ("cat.jpg", "absent")], [200, 404], "the statuses")
        return all("absent" in output() for output in outputs)
    until("the traces", is_traced, pause=0.5)
    true(not any("cat.jpg" in output() for output in outputs), "only errors are traced")


@walkthrough("docs/guides/replication.md")
def replication(guide: Guide) -> None:
    guide.replacements |= {port: str(free_port()) for port in ("9100", "9101")}
    start = guide.text("export HOLDALL_ACCESS_KEY")
    guide.in_background(start)
    for port in ("9001", "9101"):
        guide.run(f"until curl -sf http://127.0.0.1:{guide.replacements[port]}/health/ready; do sleep 0.1; done")
    guide.variables |= re.findall(r"([A-Z_]+)=(\S+)", start + guide.text("export AWS_ACCESS"))
    guide.type("export AWS_ACCESS", *(f"holdall replication add photos http://127.0.0.1:{port}" for port in (9100, 9000)))
    one, two = (f"aws --endpoint-url http://127.0.0.1:{guide.replacements[port]} s3" for port in ("9000", "9100"))
    guide.run(f"echo 1 | {one} cp - s3://photos/first; echo 2 | {two} cp - s3://photos/second")
    until("both copies", lambda: "second" in guide.run(f"{one} ls photos") and "first" in guide.run(f"{two} ls photos"))


@walkthrough("docs/guides/reports.md")
def reports(guide: Guide) -> None:
    with_cat(guide, HOLDALL_ACCESS_LOG_INTERVAL="1s")
    guide.type("aws s3 mb", "aws s3api put-bucket-logging", "aws s3api put-bucket-inventory")
    guide.run("holdall job start inventory")
    client = guide.place.client()
    ask(client, "GET", "/photos/cat.jpg")

    def content(pattern: str) -> bytes:
        return b"".join(ask(client, "GET", f"/logs/{key}")[1] for key, *_ in client.list("logs") if re.match(pattern, key))
    until("the access log", lambda: b"REST.GET.OBJECT cat.jpg" in content("photos/"))
    until("the inventory", lambda: b'"photos","cat.jpg","3"' in gzip.decompress(content(r"inventory/.*\.csv\.gz")))


@walkthrough("docs/guides/sharing.md")
def links(guide: Guide) -> None:
    with_cat(guide)
    link = call(guide.place, ROOT_KEY, "POST", "share-links", {"bucket": "photos", "key": "cat.jpg", "access": "read"})
    guide.replacements |= {"https://files.example.com": f"http://127.0.0.1:{guide.place.console_port}", "TOKEN": link["token"]}
    guide.type("curl")
    equal([path.read_text() for path in guide.folder.glob("cat.jpg*")], ["cat", "cat"], "the downloads")


if __name__ == "__main__":
    checks.main("guides", None)

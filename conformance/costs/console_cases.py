"""Cases for the console, for share links, and for the two admin APIs."""

import dataclasses
import json
from collections.abc import Callable

import routes
from case import FEW
from case import MANY
from case import Build
from case import Case
from case import Cases
from case import json_of_size
from case import largest_head
from case import plain_cases
from case import with_body
from scene import LINK_PASSWORD
from scene import PASSWORD
from scene import SHARED
from scene import USER
from scene import Scene
from scene import call
from wire import KIB
from wire import Listener
from wire import Request

ADMIN = """
    Live Ready ReadyForReads ReadyForWrites Metrics Document GetStatus GetRedundancy ListServers GetSpace
    ListVolumes AddVolume GetVolume RemoveVolume DrainVolume UndrainVolume ReplaceVolume SetVolumeLabels
    ListJobs GetJob StartJob PauseJob ResumeJob SetJobRate
    ListBuckets GetBucket SetQuota GetCompression SetCompression PreviewLifecycle GetUsage GetBucketUsage
    ListAccounts CreateAccount GetAccount RenameAccount DeleteAccount ListUsers CreateUser DeleteUser HandOverFiles
    ListKeys CreateKey SetKeyState DeleteKey ApplySetup ListIdentities ImportIdentity Migrate
    ListEventTargets PutEventTarget DeleteEventTarget TestEventTarget ListRefusedEvents RetryRefusedEvents DropRefusedEvents
    ListReplicationTargets AddReplicationTarget RemoveReplicationTarget CheckReplicationTarget BeginReplicationPass
    ListReplicationFailures DropReplicationFailures Trace GetImportSource SetImportSource
    ExportSetup ListTrash GetTrash SetTrash ListTrashEntries EmptyTrash RestoreTrashEntry PreviewRestore StartRestore
    ListRestores GetRestore CancelRestore ListBackupPlans StartBackup DeleteBackupPlan RestoreFromBackup
    GetSite AddStandby RemoveStandby PromoteSite SendSiteMessage GetMail SendTestMail GetSettings GetLog GetAuditLog
"""

MINIO = {
    "GET": """info list-users user-info groups group info-canned-policy list-canned-policies idp/builtin/policy-entities
        info-service-account info-access-key list-service-accounts list-access-keys-bulk get-bucket-quota list-remote-targets
        datausageinfo trace""",
    "PUT": """add-user set-user-status update-group-members set-group-status add-canned-policy set-user-or-group-policy
        add-service-account set-bucket-quota set-remote-target""",
    "POST": "idp/builtin/policy/attach idp/builtin/policy/detach update-service-account",
    "DELETE": "remove-user remove-canned-policy delete-service-account remove-remote-target",
}

# These calls take an encrypted document. The server derives a key from its first bytes before it can see that it is false.
MINIO_ENCRYPTED = """
    add-user add-service-account update-service-account idp/builtin/policy/attach idp/builtin/policy/detach set-remote-target
"""
MINIO_HEALTH = "health/live health/ready health/cluster health/cluster/read"
MINIO_METRICS = "v2/metrics/cluster v2/metrics/node v2/metrics/bucket v2/metrics/resource prometheus/metrics metrics/v3"

CALL_BYTES_MAX = 64 * KIB
MINIO_BYTES_MAX = 256 * KIB


def call_cases(route: str, document: Callable[[Scene], object], *, must_succeed: bool = False) -> list[Case]:
    """Returns the cases of a call: a document with the longest valid values, and the same one in the largest request."""
    method, name = route.split()

    def build(scene: Scene) -> Request:
        target = name.replace("ID", scene.link(SHARED)["id"]) if name.endswith("/ID") else name
        return call(method, target, document(scene), [("user", USER)])

    def largest(scene: Scene) -> Request:
        request = build(scene)
        assert isinstance(request.body, bytes)
        return largest_head(with_body(request, request.body.ljust(CALL_BYTES_MAX)))

    ends_sessions = route == "DELETE sessions"
    return [
        Case("longest values", build, FEW, must_succeed=must_succeed, ends_sessions=ends_sessions),
        Case("largest head and body", largest, ends_sessions=ends_sessions),
    ]


def many_keys(scene: Scene) -> dict[str, object]:
    """Returns a document with the most keys that a file call can name."""
    return {"bucket": scene.home, "keys": [f"{number:050}" for number in range(1000)]}


def console_calls() -> Cases:
    """Returns the cases for the calls below `/-/api/`."""
    settings = {"password": LINK_PASSWORD, "downloads_max": 1000}
    allowed: dict[str, Callable[[Scene], object]] = {
        "GET settings": lambda _: None,
        "POST sign-in": lambda _: {"user": USER, "password": PASSWORD},
        "POST session": lambda _: None,
        "DELETE sessions": lambda _: None,
        "POST register": lambda s: {"name": f"u{next(s.numbers)}".ljust(64, "u"), "password": PASSWORD},
        "GET share-links": Scene.fill_links,
        "POST share-links": lambda s: {"bucket": s.home, "key": SHARED, "access": "read", **settings},
        "PUT share-links/ID": lambda _: settings,
        "DELETE share-links/ID": lambda _: None,
        "POST share-links-open": lambda s: {"token": s.locked_link["token"], "password": LINK_PASSWORD},
        "POST share-links-download": lambda s: {"token": s.download_link["token"], "key": SHARED.ljust(KIB, "*")},
        "GET files/places": lambda _: None,
        "GET files/offers": lambda _: None,
        "PUT files/offers": lambda _: {"asks_first": False},
        "DELETE files/blocked": lambda _: {"id": "i" * 60_000},
        "GET files/colleagues": lambda _: None,
        "GET files/notices": lambda _: None,
        "DELETE files/notices": lambda _: {"until": 1},
        "POST files/details": lambda s: {"bucket": s.home, "key": ""},
        "GET files/tasks": lambda _: None,
        "POST files/list": lambda s: {"bucket": s.home, "folder": "", "limit": 5000},
        "POST files/search": lambda _: {"text": "é " * 100},
        **dict.fromkeys(("POST files/timeline", "POST files/capture-dates"), lambda _: {"after": None}),
        "POST files/trash": lambda s: {"bucket": s.home},
        "POST files/shares": lambda s: {"bucket": s.home, "key": SHARED},
        **dict.fromkeys(("GET account", "GET account/sessions", "GET account/app-passwords", "GET keys"), lambda _: None),
        "PUT account": lambda _: {"display_name": "é" * 64},
        "PUT account/email": lambda _: {"email": "", "password": PASSWORD},
        "POST account/second-factor": lambda _: {"password": PASSWORD},
    }
    refused: dict[str, Callable[[Scene], object]] = {
        "GET invitations": lambda _: None,
        "POST invitations": lambda _: {"home": True, "groups": ["g"] * 16_000},
        "DELETE invitations": lambda _: {"id": "i" * 60_000},
        "POST invitation": lambda _: {"code": "c" * 60_000},
        "POST provider": lambda _: {"client_id": "c" * 60_000},
        "POST provider-code": lambda _: dict.fromkeys(("client_id", "code", "verifier", "redirect_uri"), "c" * 15_000),
        "GET login": lambda _: None,
        "PUT login": lambda _: {"user": USER, "disabled": False},
        "PUT home": lambda _: {"user": USER, "quota": None},
        "GET share-links-of-all": lambda _: None,
        **dict.fromkeys(("POST files/move", "POST files/copy"), lambda s: {**many_keys(s), "to": {"bucket": s.home, "folder": "new/"}}),
        **dict.fromkeys(("POST files/delete", "POST files/restore", "POST files/purge"), many_keys),
        **dict.fromkeys(("POST files/versions", "POST files/restore-version", "DELETE files/shares", "DELETE files/tasks", "DELETE files/teams"),
                        lambda s: {"bucket": s.home, "key": "k" * KIB, "id": "i" * 60_000}),
        "PUT files/shares": lambda s: {"bucket": s.home, "key": SHARED, "name": "n" * 60_000, "access": "change"},
        "POST files/offers": lambda _: {"id": "i" * 60_000},
        "PUT files/blocked": lambda _: {"name": "n" * 60_000},
        "GET files/teams": lambda _: None,
        "PUT files/teams": lambda _: {"name": "n" * 60_000, "quota": None},
        **dict.fromkeys(("POST reset-password", "POST confirm-email", "PUT account/second-factor"), lambda _: {"token": "t" * 60_000}),
        **dict.fromkeys(("DELETE account/second-factor", "POST account/recovery-codes"), lambda _: {"password": PASSWORD, "code": "c" * 60_000}),
        "POST account/app-passwords": lambda _: {"name": "é" * 64, "grant": "0" * 60_000},
        "DELETE account/app-passwords": lambda _: {"id": "i" * 60_000},
        "DELETE account/sessions": lambda _: {"id": "1" * 60_000},
        "POST users/search": lambda _: {"text": "é" * 10_000},
        **dict.fromkeys(("POST users/approve", "POST users/reset-link", "DELETE users/second-factor", "DELETE users/email"), lambda _: {"user": USER}),
        "POST keys": lambda _: {"policy": " " * 60_000},
        **dict.fromkeys(("GET totals", "GET traffic"), lambda _: None),
    }
    cases = {route: call_cases(route, document, must_succeed=True) for route, document in allowed.items()}
    cases |= {route: call_cases(route, document) for route, document in refused.items()}
    unknown = call("POST", "sign-in", {"user": "u" * 64, "password": "p" * 60_000})
    cases["POST sign-in"].append(Case("unknown user, password of 60 KB", lambda _: unknown))
    forgotten = call("POST", "forgot-password", {"user": "u" * 60_000})
    cases["POST forgot-password"] = plain_cases(lambda _: forgotten, json_of_size(CALL_BYTES_MAX), is_unsupported=True)
    cases["POST share-links-download"].append(Case("key of 60 KB", long_download))
    return cases


def long_download(scene: Scene) -> Request:
    """Returns the download of a key that fills the document, and that grows in the visitor's policy."""
    return call("POST", "share-links-download", {"token": scene.download_link["token"], "key": SHARED + "*" * 60_000})


def page(path: str, **headers: str) -> Request:
    """Returns a GET on the console's listener."""
    return Request("GET", path, (), {name.replace("_", "-"): value for name, value in headers.items()}, listener=Listener.CONSOLE)


def archive(items: Callable[[Scene], list[str]]) -> Build:
    """Returns the builder of a request for a ZIP archive."""

    def build(scene: Scene) -> Request:
        query = [("bucket", scene.home), ("items", json.dumps(items(scene), separators=(",", ":")))]
        return Request("GET", "/-/zip/files.zip", query, listener=Listener.CONSOLE, is_presigned=True)

    return build


def link(name: str) -> Build:
    """Returns the builder of a download from the address of a link."""
    return lambda s: page(f"/-/s/{s.tokens[name]}", user_agent="curl/8")


def thumbnail(key: Callable[[Scene], str]) -> Build:
    """Returns the builder of a request for a thumbnail."""
    return lambda s: Request("GET", "/-/thumbnail", [("bucket", s.home), ("key", key(s)), ("size", "large")], listener=Listener.CONSOLE)


def console_paths() -> Cases:
    """Returns the cases for the page, for thumbnails, for ZIP archives and for the addresses of links."""
    body = json_of_size(CALL_BYTES_MAX)
    return {
        "/": plain_cases(lambda _: page("/"), body, must_succeed=True),
        "/-/FILE": [
            *plain_cases(lambda _: page("/-/style.css"), body, must_succeed=True),
            Case("compressed", lambda _: page("/-/style.css", accept_encoding="gzip")),
        ],
        "/-/logo": plain_cases(lambda _: page("/-/logo"), body),
        "/-/thumbnail": [Case("10 MiB that are no picture", thumbnail(lambda s: s.medium)), Case("256 MiB", thumbnail(lambda s: s.large))],
        "/-/earlier/": [Case("unknown version", lambda s: Request(
            "GET", "/-/earlier/", [("bucket", s.home), ("key", s.large), ("earlier", "i" * KIB)], listener=Listener.CONSOLE))],
        "/-/s/": [
            *plain_cases(lambda s: page(f"/-/s/{s.upload_link['token']}", user_agent="curl/8"), body),
            Case("10 MiB", link("medium"), must_succeed=True, is_public=True),
            Case("256 MiB", link("large"), 1, is_public=True),
            Case("folder of 1,000 longest keys", link("crowd"), is_public=True),
        ],
        "/-/zip/": [
            Case("100 files", archive(lambda s: [s.small] * 100), FEW),
            Case("256 MiB", archive(lambda s: [s.large]), 1, must_succeed=True),
            Case("folder of 1,000 longest keys, 1,000 times", archive(lambda s: [s.crowd] * 1000), patience=3),
        ],
    }


def admin_cases(method: str, template: str) -> list[Case]:
    """Returns the cases of an endpoint, on the admin listener and through the console."""

    def direct(scene: Scene) -> Request:
        name = scene.home if "/buckets/" in template else "scrub" if "/jobs/" in template else USER
        path = template.format(id="0" * 32, name=name)
        return Request(method, path, (), {"content-type": "application/json"}, listener=Listener.ADMIN)

    def relayed(scene: Scene) -> Request:
        request = direct(scene)
        return dataclasses.replace(request, path=f"/-/api{request.path}", listener=Listener.CONSOLE)

    body = json_of_size(CALL_BYTES_MAX)
    if not template.startswith("/admin/"):
        return plain_cases(direct, body, must_succeed=True)
    largest = Case("largest head and body on the admin listener", lambda s: largest_head(with_body(direct(s), body)), FEW)
    return [*plain_cases(relayed, body), largest]


def minio_cases(method: str, name: str) -> list[Case]:
    """Returns the cases of a call of MinIO's admin API."""
    is_encrypted = name in MINIO_ENCRYPTED.split()

    def build(scene: Scene, size: int) -> Request:
        names = dict.fromkeys(("accessKey", "user", "userOrGroup", "group", "name", "policyName"), USER)
        query = {**names, "bucket": scene.home, "status": "enabled", "isGroup": "false"}
        return Request(
            method, f"/minio/admin/v3/{name}", list(query.items()), body=bytes(size) if is_encrypted else json_of_size(size)
        )

    return [
        Case("tenfold", lambda s: build(s, 10 * KIB), FEW),
        Case("largest head and body", lambda s: largest_head(build(s, MINIO_BYTES_MAX)), MANY if is_encrypted else FEW),
    ]


def probe_cases(path: str) -> list[Case]:
    """Returns the cases of one of MinIO's paths for health checks and metrics."""
    return plain_cases(lambda _: Request("GET", f"/minio/{path}"), json_of_size(MINIO_BYTES_MAX))


def all_cases() -> Cases:
    """Returns the cases of the console and of the admin APIs."""
    endpoints = routes.admin_endpoints()
    return {
        **{f"console {name}": cases for name, cases in (console_paths() | console_calls()).items()},
        **{f"admin {name}": admin_cases(*endpoints[name]) for name in ADMIN.split()},
        **{f"minio {method} {name}": minio_cases(method, name) for method, names in MINIO.items() for name in names.split()},
        **{f"minio {path}": probe_cases(path) for path in f"{MINIO_HEALTH} {MINIO_METRICS}".split()},
    }

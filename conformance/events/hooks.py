"""Webhooks as people write them: slow, with one thread, answering any status. And the format of AWS."""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE / "fleet"), str(CONFORMANCE), str(CONFORMANCE / "drills")]

from checks import Skipped
from checks import check
from checks import equal
from checks import http
from checks import main
from checks import true
from checks import until
from fleet import Fleet
from hook import Hook
from hook import Reply
from hook import Request

import server as holdall
from s3 import Client
from server import Server

ARN = "arn:minio:sqs::hook:webhook"
TAGS = b"<Tagging><TagSet><Tag><Key>a</Key><Value>1</Value></Tag></TagSet></Tagging>"


class Site:
    """A server whose bucket `media` sends its events to the target `hook`."""

    def __init__(self, server: Server) -> None:
        self.server = server

    def request(self, method: str, path: str, part: str = "", body: bytes = b"") -> None:
        """Sends a request that must succeed."""
        client = Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        status, _, reply = client.request(method, path, {part: ""} if part else {}, body)
        true(status < 300, f"{method} {path}: {reply!r}")

    def subscribe(self, *events: str) -> None:
        """Replaces the notification rule."""
        names = "".join(f"<Event>s3:{name}</Event>" for name in events)
        rule = f"<NotificationConfiguration><QueueConfiguration><Queue>{ARN}</Queue>{names}</QueueConfiguration></NotificationConfiguration>"
        self.request("PUT", "/media", "notification", rule.encode())

    def put(self, *keys: str) -> None:
        """Uploads objects, in any order."""
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda key: self.request("PUT", f"/media/{key}", body=b"x"), keys))

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs an admin command."""
        variables = {**holdall.environment(), "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}"}
        return subprocess.run([holdall.binary(), *arguments], env=variables, capture_output=True, text=True, check=False)

    def ask(self, *arguments: str) -> Any:
        """Runs `holdall event-target`, and returns its document."""
        done = self.run("event-target", *arguments, "--json")
        equal((done.returncode, done.stderr), (0, ""), " ".join(arguments))
        return json.loads(done.stdout)

    def counts(self) -> tuple[int, int, int]:
        """Returns how many events wait, are refused, and are held."""
        target = self.ask("list")["targets"][0]
        return target["waiting"], target["refused"], target["held"]

    def drain(self) -> None:
        """Waits until no event waits."""
        until(lambda: self.counts() == (0, 0, 0), "all events are confirmed")


@contextlib.contextmanager
def site_of(url: str) -> Iterator[Site]:
    """Starts a server with a target."""
    with tempfile.TemporaryDirectory() as folder:
        site = Site(Server(holdall.binary(), [f"{folder}/volume"], f"{folder}/server.log"))
        site.server.settings = {"HOLDALL_EVENT_TARGETS": f"hook={url}"}
        try:
            site.server.start()
            site.request("PUT", "/media")
            site.subscribe("ObjectCreated:*", "ObjectRemoved:*")
            yield site
        finally:
            site.server.kill()


def one_thread(_: object) -> None:
    """a hook with one thread gets each event once, also if it keeps its connection open"""
    def answer(_: Request) -> Reply:
        time.sleep(0.2)
        return 200, {}

    keys = [f"{number:02}" for number in range(24)]
    for keep_alive in (False, True):
        with Hook(answer, threads=False, keep_alive=keep_alive) as hook, site_of(hook.url) as site:
            site.put(*keys)
            site.drain()
            equal(sorted(hook.keys()), keys, "the requests")


def slow_events(_: object) -> None:
    """events that take long delay no other object, and `#timeout` ends them"""
    may_end = threading.Event()

    def answer(request: Request) -> Reply:
        if request.key.startswith("film"):
            may_end.wait()
        return 200, {}

    with Hook(answer) as hook, site_of(hook.url) as site:
        site.put(*(f"film-{number}" for number in range(5)))
        site.put(*(f"photo-{number}" for number in range(600)))
        until(lambda: site.counts() == (5, 0, 0), "only the films wait")
        may_end.set()
        site.drain()
        equal(len(hook.keys()), 605, "the number of requests")
    may_end.clear()
    with Hook(answer) as hook, site_of(f"{hook.url}/#timeout=1s&parallel=1") as site:
        site.put("film")
        site.put("photo")
        until(lambda: "photo" in hook.keys() and site.counts() == (1, 1, 0), "the film is given up")
        equal(site.ask("refused", "hook")["events"][0]["reason"], "the webhook did not answer within 1s")
        may_end.set()


def refuse_and_mend(site: Site, hook: Hook, refused: dict[str, int]) -> None:
    """Has the hook refuse many events, and handles them with the commands. `refused` has the statuses by key."""
    refused |= {f"bad {number}": 404 for number in range(1500)}
    refused |= {f"status-{status}": status for status in (0, 302, 400, 401, 403, 408, 409, 429, 500, 501, 502, 503, 504)}
    site.put(*refused)
    site.put("good")
    for key in ("bad 1", "bad 2"):
        site.request("DELETE", f"/media/{key}")
    until(lambda: "good" in hook.keys() and site.counts() == (len(refused) + 2, len(refused), 2), "only the refused events wait")
    status = site.run("status")
    true(status.returncode == 1 and f"({len(refused)} refused; " in status.stdout, status.stdout)
    equal(sorted({event["key"] for event in site.ask("refused", "hook")["events"]}), sorted(refused), "the list")
    true("409 Conflict" in site.run("event-target", "refused", "hook", "--object", "media/status-409").stdout, "the reason is shown")
    site.ask("test", "hook")

    created, _ = site.ask("refused", "hook", "--object", "media/bad 1")["events"]
    equal(site.ask("drop", "hook", "--event", created["id"]), {"count": 1})
    until(lambda: any(one.key == "bad 1" and "Removed" in one.message["EventName"] for one in hook.requests), "the next event is sent")
    del refused["bad 2"]
    equal(site.ask("retry", "hook", "--object", "media/bad 2"), {"count": 2})
    until(lambda: not site.ask("refused", "hook", "--object", "media/bad 2")["events"], "the mended events are confirmed")
    names = [one.message["EventName"] for one in hook.requests if one.key == "bad 2"]
    equal(names, ["s3:ObjectCreated:Put"] * (len(names) - 1) + ["s3:ObjectRemoved:Delete"], "the events of one object")
    equal(len({one.headers["idempotency-key"] for one in hook.requests if one.key == "bad 2"}), 2, "the ids of two events")


def drop_all(site: Site) -> None:
    """Drops all refused events, after which the server is healthy."""
    equal(site.run("event-target", "drop", "hook").returncode, 2, "the exit code without a selection")
    waiting = site.counts()[0]
    equal(site.ask("drop", "hook", "--all"), {"count": waiting})
    until(lambda: site.run("status").returncode == 0, "the server is healthy")
    equal(site.counts(), (0, 0, 0))


def refusals(_: object) -> None:
    """refused events block nothing, survive a crash, and can be listed, sent again and dropped"""
    refused: dict[str, int] = {}
    with Hook(lambda request: (refused.get(request.key, 200), {})) as hook, site_of(hook.url) as site:
        refuse_and_mend(site, hook, refused)
        metric = f'holdall_event_target_refused{{target="{ARN}"}} {len(refused)}\n'.encode()
        site.server.kill()
        site.server.start()
        until(lambda: metric in http("GET", f"http://127.0.0.1:{site.server.admin_port}/metrics")[2], "the metric counts them")
        drop_all(site)
        refused[""] = 400
        done = site.run("event-target", "test", "hook")
        true(done.returncode == 1 and "400 Bad Request" in done.stderr, done.stderr)
        refused.clear()
        site.ask("test", "hook")


def shared_mode(_: object) -> None:
    """in shared mode, any server handles the refused events, and another one takes them over"""
    if os.environ.get("CONFORMANCE_QUICK"):
        raise Skipped("takes long; make test-all runs it")
    refused: dict[str, int] = {}
    hook = Hook(lambda request: (refused.get(request.key, 200), {}))
    with hook, Fleet(2, settings={"HOLDALL_EVENT_TARGETS": f"hook={hook.url}"}) as fleet:
        first, second = map(Site, fleet.servers)
        first.request("PUT", "/media")
        first.subscribe("ObjectCreated:*", "ObjectRemoved:*")
        # The second server starts again, so that the first one delivers.
        second.server.stop()
        first.request("DELETE", "/media/missing")
        until(lambda: "missing" in hook.keys(), "the first server delivers")
        second.server.start()
        refuse_and_mend(second, hook, refused)
        first.server.kill()
        del refused["bad 3"]
        second.request("DELETE", "/media/bad 3")
        until(lambda: not second.ask("refused", "hook", "--object", "media/bad 3")["events"], "the second server takes over")
        drop_all(second)


def format_of_aws(_: object) -> None:
    """with `#format=aws`, a rule gets the events and names that AWS documents"""
    with Hook(lambda _: (200, {})) as hook, site_of(f"{hook.url}/#format=aws") as site:
        for more in ([], ["ObjectTagging:*"]):
            site.subscribe("ObjectCreated:*", "ObjectRemoved:*", *more)
            site.put("a")
            site.request("PUT", "/media/a", "tagging", TAGS)
            site.request("DELETE", "/media/a")
            site.request("DELETE", "/media/a")
        site.drain()
        created, tagged, removed = "ObjectCreated:Put", "ObjectTagging:Put", "ObjectRemoved:Delete"
        equal([one.message["Records"][0]["eventName"] for one in hook.requests], [created, removed, created, tagged, removed])


for function in (one_thread, slow_events, refusals, shared_mode, format_of_aws):
    check(f"webhook: {function.__doc__}")(function)

if __name__ == "__main__":
    main("events", None)

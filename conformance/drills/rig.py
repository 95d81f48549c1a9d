"""A trial: volumes, a server, load, and a final check of all data."""

import contextlib
import dataclasses
import json
import os
import random
import subprocess
import time

import census
from ground import Ground
from load import BUCKET
from load import Load
from load import Shape
from outcome import Outcome

import server as holdall
from s3 import Client
from s3 import Interrupted

# In the log of the server: a metadata replica counts as damaged, or is replaced for another reason.
DAMAGE_DECLARED = ("replica is damaged", "metadata is damaged", "replica is being rebuilt")

# From this number of volumes on, the metadata has as many replicas. Fewer volumes have up to three.
METADATA_REPLICAS_MAX = 5


def width_for(parity):
    """Returns the number of volumes of most tests: three for copies, and enough for four data shards with parity."""
    return 4 + parity if parity else 3


def metadata_replicas(volumes):
    """Returns the number of metadata replicas on this number of volumes."""
    return METADATA_REPLICAS_MAX if volumes >= METADATA_REPLICAS_MAX else min(3, volumes)


class Trial:
    """One run of a recipe. It is a context manager, which removes the server and all disks at its end."""

    # Both are None until `serve`.
    server: holdall.Server
    load: Load

    def __init__(self, name, did, program, seed, short, parity=0):
        self.outcome = Outcome(name, did, seed, parity=parity)
        self.parity = parity
        self.width = width_for(parity)
        # For tests that also try a single volume, which cannot have parity.
        self.widths = (self.width,) if parity else (1, self.width)
        self.has_all_rounds = not short  # as many crashes and pulled disks as in the full form
        self.program = program
        self.seed = seed
        self.short = short
        self.random = random.Random(f"{seed}/{name}")
        self.ground = Ground("-".join(name.split(" ")[:2]))
        self.server = None
        self.load = None
        self.volumes = []
        self.replicas = 1
        self.inline_limit = 0  # the highest one that the server has had
        self.timeout = 30.0

    def __enter__(self):
        return self

    def __exit__(self, kind, reason, _):
        if reason is not None and self.server:
            self.outcome.log = self.server.last_words()
        try:
            for system in self.ground.systems:
                system.thaw()
            if self.server:
                self.server.kill()
        finally:
            self.ground.__exit__()

    def serve(self, volumes, *, shape=None, settings=None, fills_metadata=False):
        """Starts the server with these volumes and creates the bucket. With `fills_metadata`, a parity keeps the higher inline limit."""
        self.volumes = list(volumes)
        self.server = holdall.Server(self.program, self.volumes, os.path.join(self.ground.path, "server.log"))
        # With a small budget, the write buffers and the log of RocksDB fit on small disks. The server then has no read cache
        # unless its size is set.
        self.server.settings = {"HOLDALL_MEMORY_BUDGET": "128MiB", "HOLDALL_READ_CACHE": "32MiB", **(settings or {})}
        if fills_metadata:
            self.inline_limit = census.INLINE_BYTES
            self.server.settings["HOLDALL_INLINE_LIMIT"] = str(self.inline_limit)
        self.set_parity(self.parity)
        self.server.start()
        self.load = Load(self.connect, self.seed, dataclasses.replace(shape or Shape(), sharded=bool(self.outcome.parity)))
        self.timeout = self.load.shape.timeout
        status, _, body = self.connect().request("PUT", f"/{BUCKET}")
        if status != 200:
            raise AssertionError(f"CreateBucket: {status} {body[:300]!r}")

    def set_parity(self, parity):
        """Sets the parity for the next start of the server, and for the checks."""
        self.parity = parity
        self.replicas = parity + 1 if parity else min(3, len(self.volumes))
        self.inline_limit = max(self.inline_limit, census.INLINE_BYTES_WITH_PARITY if parity else census.INLINE_BYTES)
        self.server.settings.pop("HOLDALL_PARITY", None)
        if parity:
            self.server.settings["HOLDALL_PARITY"] = str(parity)

    def directories(self, number=None):
        """Returns new directories for the usual number of volumes, or for this number."""
        return [self.ground.directory(f"volume{index}") for index in range(number or self.width)]

    def loops(self, size):
        """Returns new ext4 file systems for the usual number of volumes."""
        return [self.ground.loop(f"disk{index}", size) for index in range(self.width)]

    def connect(self):
        """Returns a client of the running server."""
        timeout = self.load.shape.timeout if self.load else self.timeout
        return Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=timeout)

    def admin(self, method, path, document=None, patience=60):
        """Sends a request to the admin API as root, and returns the document."""
        client = Client(self.server.admin_port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=patience)
        body = json.dumps(document).encode() if document is not None else b""
        headers = {"content-type": "application/json"} if body else {}
        status, _, reply = client.request(method, f"/admin/v1/{path}", body=body, headers=headers)
        client.connection.close()
        if status >= 300:
            raise AssertionError(f"{method} /admin/v1/{path}: {status} {reply[:300]!r}")
        return json.loads(reply) if reply else None

    def volume(self, path):
        """Returns the server's information about the volume at a path."""
        for volume in self.admin("GET", "volumes")["volumes"]:
            if os.path.realpath(volume["path"]) == os.path.realpath(path):
                return volume
        raise AssertionError(f"no volume at {path} in the list of the server")

    def volume_id(self, path):
        """Returns the id in the identity file of a volume."""
        with open(os.path.join(path, "holdall-volume.json"), encoding="utf-8") as file:
            return json.load(file)["volume_id"]

    def command(self, *words, patience=120):
        """Runs `holdall WORDS` with the root credentials, and returns its output."""
        settings = {**holdall.environment(), "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}"}
        done = subprocess.run([self.program, *words], env=settings, capture_output=True, check=False, timeout=patience)
        if done.returncode != 0:
            raise AssertionError(f"holdall {' '.join(words)}: {done.stderr.decode()[-500:]}")
        return done.stdout.decode()

    def metric(self, name):
        """Returns the sum of a metric over all labels."""
        client = Client(self.server.admin_port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        _, _, body = client.request("GET", "/metrics")
        client.connection.close()
        total = 0.0
        for line in body.decode().splitlines():
            word, _, value = line.rpartition(" ")
            if word == name or word.startswith(name + "{"):
                total += float(value)
        return total

    def roles(self):
        """Returns the role of the metadata replica of each volume path."""
        found = {os.path.realpath(volume["path"]): volume["metadata"]["role"]
                 for volume in self.admin("GET", "volumes")["volumes"] if volume.get("metadata")}
        return {path: found.get(os.path.realpath(path), "none") for path in self.volumes}

    def with_role(self, *roles):
        """Returns the paths of the volumes whose metadata replica has one of these roles."""
        return [path for path, role in self.roles().items() if role in roles]

    def until_replicated(self, patience=60):
        """Waits until the metadata has a leader and enough followers. Returns the seconds."""
        begun, wanted = time.monotonic(), ["follower"] * (metadata_replicas(len(self.volumes)) - 1) + ["leader"]
        try:
            self.until("healthy metadata replicas", patience,
                       lambda: sorted(role for role in self.roles().values() if role != "none") == wanted)
        except AssertionError as reason:
            raise AssertionError(f"{reason}: {list(self.roles().values())}") from reason
        return time.monotonic() - begun

    def until_usable(self, path, patience=60):
        """Waits until the server uses a volume again. The state suspect means that it works, but has not
        served a request yet.
        """
        self.until("the server to use the volume again", patience,
                   lambda: self.volume(path)["health"] in ("healthy", "suspect"), every=0.3)

    def run_job(self, name, patience=300):
        """Runs a complete pass of a job, and returns its last status."""
        before = self.admin("GET", f"jobs/{name}")["last_finished"]
        self.admin("POST", f"jobs/{name}/start")
        return self.until(f"a pass of {name}", patience, lambda: self._finished(name, before))

    def _finished(self, name, before):
        job = self.admin("GET", f"jobs/{name}")
        return job if job["last_finished"] != before and job["state"] != "running" else None

    def until(self, what, patience, probe, every=0.1):
        """Waits until `probe` returns a true value, and returns this value."""
        end = time.monotonic() + patience
        while True:
            with contextlib.suppress(Interrupted):
                found = probe()
                if found:
                    return found
            if time.monotonic() > end:
                raise AssertionError(f"waited {patience:.0f} s for {what}")
            if not self.server.running():
                raise AssertionError(f"the server ended while waiting for {what}: {self.server.last_words()}")
            time.sleep(every)

    def objects(self):
        """Returns the (key, size, ETag) of all objects."""
        return self.connect().list(BUCKET)

    def census(self, volumes=None):
        """Reads every byte of all volumes."""
        return census.take(volumes or self.volumes, self.objects(), self.inline_limit)

    def survey(self):
        """Returns the live blobs with their files."""
        return census.survey(self.volumes, self.objects())

    def pack(self):
        """Moves all small blobs to packs, and waits until their old files are deleted, which would hide damage to the packs."""
        self.run_job("pack")
        self.until("the deletion of the files that packs replace", 120, lambda: not any(blob.is_moving for blob in self.survey()), every=0.3)

    def before(self):
        """Takes the census before the fault, which must be complete."""
        if self.parity:  # the last shard of a write may come after the reply
            self.until("the last shards", 30, lambda: all(blob.is_whole(self.replicas) for blob in self.survey()))
            self.pack()
        taken = self.census()
        self.outcome.census_before = taken.short()
        if not taken.full(self.replicas):
            self.outcome.fail(f"census before the fault: {taken.short()}")
        return taken

    def until_repaired(self, patience=120, volumes=None):
        """Waits until each live blob has all its copies, according to the census and the server. Returns the
        seconds.
        """
        begun, objects = time.monotonic(), self.objects()
        places = volumes or self.volumes

        def whole():
            return census.shortage(places, objects, self.replicas) == 0
        try:
            self.until("full redundancy on the volumes", patience, whole, every=0.2)
            self.until("an empty repair queue", 30, lambda: self.admin("GET", "redundancy")["queued"] == 0)
            if self.parity:
                self.until_widened(patience, places)
            self.until_replicated(60)
        except AssertionError as reason:
            taken = census.take(places, objects, self.inline_limit)
            damaged = [f"{part.path}: {part.fault}" for part in taken.damaged][:5]
            self.outcome.fail(f"{reason}; {taken.short()}; {damaged}")
        self.outcome.repaired_seconds = time.monotonic() - begun
        return self.outcome.repaired_seconds

    def until_widened(self, patience, volumes):
        """Waits until each live blob has the width that equal volumes allow. A write during a fault may have fewer shards."""
        objects = self.objects()

        def widened():
            left = [blob for blob in census.survey(volumes, objects)
                    if not (blob.has_width(len(volumes), self.parity) and blob.is_whole(self.replicas))]
            # A pack of concurrent uploads keeps its copies until enough content has arrived for a merge.
            if any(blob.is_pack and blob.is_whole(self.replicas) and not blob.files[0].coding for blob in left):
                self.run_job("pack", patience)
            return not left
        try:
            self.until("blobs with their full width", patience, widened, every=0.3)
        except AssertionError as reason:
            if not self.server.running():
                raise
            job, health = self.admin("GET", "jobs/recode"), [volume["health"] for volume in self.admin("GET", "volumes")["volumes"]]
            raise AssertionError(f"{reason}; the job recode is {job['state']} ({job['last_error']}); volumes: {health}") from reason

    def expect_sound(self):
        """Checks that the server has not taken a sound metadata replica for a damaged one."""
        with open(self.server.log, encoding="utf-8", errors="replace") as log:
            # A replica with a commit that was never acknowledged is rebuilt rightly.
            wrong = [line.strip() for line in log
                     if any(word in line for word in DAMAGE_DECLARED) and "cannot catch up" not in line]
        if wrong:
            self.outcome.fail(f"declared damaged {len(wrong)} times: {wrong[0][:500]}")

    def conclude(self, volumes=None, full=True):
        """Stops the load, reads all data, stops the server, checks the volumes offline, and takes the census."""
        places = volumes or self.volumes
        outcome = self.outcome
        self.load.end()
        if not self.server.running():
            outcome.fail(f"the server ended: {self.server.last_words()}")
            self.server.start()
        objects = self.load.inspect()
        outcome.take(self.load)
        if self.server.stop() != 0:
            outcome.fail("the server did not stop cleanly after SIGTERM")
        outcome.check = self.check(places)
        if outcome.check.get("bad"):
            outcome.fail(f"check --deep: {outcome.check['bad']}")
        taken = census.take(places, objects, self.inline_limit)
        outcome.census_after = taken.short()
        if full and not taken.full(self.replicas):
            outcome.fail(f"census after: {taken.short()}; {[part.fault for part in taken.damaged][:5]}")
        if self.parity and taken.copies and not taken.stripes:
            outcome.fail("no blob has shards, so the test says nothing about parity")

    def check(self, volumes):
        """Runs `holdall check --deep` on the volumes of the stopped server."""
        redundancy = {"HOLDALL_PARITY": str(self.parity)} if self.parity else {"HOLDALL_REPLICAS": str(self.replicas)}
        done = subprocess.run(
            [self.program, "check", "--deep", "--json", *volumes],
            env={**holdall.environment(), **self.server.settings, **redundancy}, capture_output=True, check=False, timeout=600)
        if done.returncode not in (0, 1):
            return {"bad": f"exit code {done.returncode}: {done.stderr.decode()[-400:]}"}
        report = json.loads(done.stdout)
        bad = [f"{finding['count']} × {finding['what']} {finding['examples'][:2]}" for finding in report["findings"]
               if finding["severity"] in ("loss", "degraded")]
        return {"bad": "; ".join(bad), "counts": report["counts"]}

"""`holdall serve --temporary`, `--end-with-parent` and `--bucket`."""

import datetime
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any
from unittest.mock import patch

from botocore.config import Config
from launch import HOLDALL
from launch import LIMIT
from launch import bare
from launch import bytes_on_disk
from launch import client
from launch import equal
from launch import http
from launch import is_running
from launch import main
from launch import ready_line
from launch import run
from launch import scenario
from launch import started
from launch import true
from launch import wait_until

TEMPORARY = [str(HOLDALL), "serve", "--temporary"]


@scenario("the only output is one line of JSON, and each signal leaves no file")
def signals(folder: Path) -> None:
    for number in (signal.SIGTERM, signal.SIGINT):
        with started(TEMPORARY, bare(folder)) as server:
            equal(client(ready_line(server)).list_buckets()["Buckets"], [])
            server.send_signal(number)
            equal(server.communicate(timeout=LIMIT), (b"", b""), "further output")
            equal(server.returncode, 0, "exit code")
        equal(os.listdir(folder), [], "files")


@scenario("an empty server takes less than 1 MiB on a disk")
def small(_: Path) -> None:
    with started(TEMPORARY, bare(Path("/var/tmp"))) as server:
        used = bytes_on_disk(Path(ready_line(server)["directory"]))
        server.terminate()
        server.wait(LIMIT)
    true(0 < used < 1 << 20, f"{used} bytes")


@scenario("large objects are stored, and the jobs accept a volume that lacks most directories")
def objects(folder: Path) -> None:
    with started([*TEMPORARY, "--bucket", "photos"], bare(folder)) as server:
        ready = ready_line(server)
        s3, bodies = client(ready), [os.urandom(700_000) for _ in range(20)]
        for number, body in enumerate(bodies):
            s3.put_object(Bucket="photos", Key=str(number), Body=body)
        true(all(s3.get_object(Bucket="photos", Key=str(n))["Body"].read() == body for n, body in enumerate(bodies)), "bodies")
        keys = bare(folder, HOLDALL_ACCESS_KEY=ready["access_key"], HOLDALL_SECRET_KEY=ready["secret_key"])
        admin = ["--admin-address", ready["admin_endpoint"]]

        def run_pass(name: str) -> None:
            def state() -> Any:
                return next(job for job in json.loads(run([HOLDALL, "job", "list", "--json", *admin], folder, keys))["jobs"] if job["name"] == name)

            wait_until(lambda: state()["last_finished"] is not None, f"the first pass of {name} has ended")
            before = state()["last_finished"]
            run([HOLDALL, "job", "start", name, *admin], folder, keys)
            wait_until(lambda: state()["last_finished"] != before, f"{name} has ended")
            equal(state()["last_error"], None, name)

        run_pass("scrub")
        run_pass("sweep")
        true("Healthy" in run([HOLDALL, "status", *admin], folder, keys), "the status")
        server.terminate()
        equal([line for line in server.communicate(timeout=LIMIT)[1].splitlines() if b"holdall::audit" not in line], [], "log")


@scenario("--bucket creates private and public buckets")
def buckets(folder: Path) -> None:
    with started([*TEMPORARY, "--bucket", "closed", "--bucket", "open:public", "--bucket=read:download"], bare(folder)) as server:
        ready = ready_line(server)
        for bucket, expected in {"closed": (403, 403), "open": (200, 200), "read": (200, 403)}.items():
            client(ready).put_object(Bucket=bucket, Key="key", Body=b"text")
            url = f"{ready['endpoint']}/{bucket}/key"
            equal((http("GET", url)[0], http("PUT", url, b"new")[0]), expected, f"anonymous GET and PUT in {bucket}")


@scenario("tests for a mock work: a frozen clock, another account id, AssumeRole, and cold objects")
def mock(folder: Path) -> None:
    settings = {"HOLDALL_ACCOUNT_ID": "123456789012", "HOLDALL_REQUIRE_RESTORE": "true"}
    with started([*TEMPORARY, "--bucket", "photos"], bare(folder, **settings)) as server:
        ready = ready_line(server)
        s3, place = client(ready), {"Bucket": "photos", "Key": "cold"}
        with patch("botocore.auth.get_current_datetime", return_value=datetime.datetime(2020, 5, 17, tzinfo=datetime.UTC)):
            s3.put_object(**place, Body=b"ice", StorageClass="GLACIER", ExpectedBucketOwner="123456789012")
            url = client(ready, config=Config(signature_version="s3v4")).generate_presigned_url("get_object", place)
        true(b"InvalidObjectState" in http("GET", url)[2], "a cold object cannot be read")
        query = {"Expression": "SELECT * FROM S3Object", "ExpressionType": "SQL", "InputSerialization": {"CSV": {}}, "OutputSerialization": {"CSV": {}}}
        try:
            s3.select_object_content(**place, **query)
            true(False, "a cold object cannot be queried")
        except s3.exceptions.InvalidObjectState:
            pass
        equal(http("GET", url.replace("cold", "other"))[0], 403, "a wrong signature")
        s3.restore_object(**place, RestoreRequest={"Days": 1})
        trust = {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::123456789012:root"}, "Action": "sts:AssumeRole"}
        iam = client(ready, "iam")
        iam.create_role(RoleName="reader", AssumeRolePolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": [trust]}))
        iam.attach_role_policy(RoleName="reader", PolicyArn="arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")
        role = "arn:aws:iam::123456789012:role/reader"
        keys = client(ready, "sts").assume_role(RoleArn=role, RoleSessionName="test")["Credentials"]
        session = {**ready, "access_key": keys["AccessKeyId"], "secret_key": keys["SecretAccessKey"]}
        equal(client(session, aws_session_token=keys["SessionToken"]).get_object(**place)["Body"].read(), b"ice")


@scenario("a server that keeps its data refuses the settings for mocks")
def lasting(folder: Path) -> None:
    for variable, value in {"ANY_CLOCK": "true", "ACCOUNT_ID": "123456789012", "ROOT_ASSUMES_ROLES": "true", "REQUIRE_RESTORE": "true"}.items():
        environment = bare(folder, **{f"HOLDALL_{variable}": value})
        done = subprocess.run([HOLDALL, "serve", folder / "data"], env=environment, capture_output=True, text=True, timeout=LIMIT, check=False)
        true(done.returncode != 0 and "--temporary" in done.stderr, str(done))


@scenario("a start that is refused says why, and leaves no file")
def refusals(folder: Path) -> None:
    data = str(folder / "data")
    cases: list[tuple[list[str], dict[str, str], str]] = [
        ([data], {}, "--temporary"),
        ([], {"HOLDALL_VOLUMES": data}, "storage.volumes"),
        (["--bucket", "Photos"], {}, "lowercase"),
        (["--bucket", "photos:everybody"], {}, "everybody"),
        (["--end-with-parent=2147483647"], {}, "no such process"),
        (["--tls-certificate", data], {}, data),
        ([], {"TMPDIR": data}, "TMPDIR"),
    ]
    for options, variables, saying in cases:
        done = subprocess.run([*TEMPORARY, *options], env=bare(folder, **variables), capture_output=True, text=True, timeout=LIMIT, check=False)
        true(done.returncode in (1, 2) and saying in done.stderr and not done.stdout, str(done))
        equal(os.listdir(folder), [], f"files after {options} {variables}")


@scenario("braces in TMPDIR are refused; a lost line of JSON and a bucket that is named twice are logged")
def odd_starts(folder: Path) -> None:
    (odd := folder / "a{1...2}").mkdir()
    done = subprocess.run(TEMPORARY, env=bare(odd), capture_output=True, text=True, timeout=LIMIT, check=False)
    true(done.returncode == 1 and "braces" in done.stderr, str(done))
    equal(list(folder.rglob("*")), [odd], "files")
    with started(["sh", "-c", 'exec "$@" >/dev/full', "sh", *TEMPORARY, "--bucket=twice,twice:public"], bare(folder)) as server:
        assert server.stderr is not None
        true(b"names a bucket twice" in server.stderr.readline() and b"standard output" in server.stderr.readline(), "the log")


@scenario("the next server deletes the folder of a killed one, and not that of a running one")
def killed(folder: Path) -> None:
    with started(TEMPORARY, bare(folder)) as running, started(TEMPORARY, bare(folder)) as victim:
        kept, _ = ready_line(running), ready_line(victim)
        victim.kill()
        victim.wait()
        with started(TEMPORARY, bare(folder)) as third:
            expected = {kept["directory"], ready_line(third)["directory"]}
            equal({str(path.resolve()) for path in folder.iterdir()}, expected, "folders")


@scenario("fifty servers at once do not collide, and leave nothing after kill -9 of their parent")
def fifty(folder: Path) -> None:
    script = 'for _ in $(seq 50); do "$@" --end-with-parent --bucket photos & done; wait'
    with started(["sh", "-c", script, "sh", *TEMPORARY], bare(folder)) as parent:
        servers = [ready_line(parent) for _ in range(50)]
        for field in ("endpoint", "admin_endpoint", "console", "directory", "secret_key"):
            equal(len({server[field] for server in servers}), 50, f"different values of {field}")
        clients = [client(server) for server in servers]
        for number, s3 in enumerate(clients):
            s3.put_object(Bucket="photos", Key=str(number), Body=b"text")
        for number, s3 in enumerate(clients):
            equal([entry["Key"] for entry in s3.list_objects_v2(Bucket="photos")["Contents"]], [str(number)], "keys")
        parent.kill()
        wait_until(lambda: not any(is_running(server["pid"]) for server in servers), "all servers have ended")
        equal(os.listdir(folder), [], "files")


@scenario("a server ends with a named process that is not its parent")
def named_process(folder: Path) -> None:
    with started(["sleep", "600"], bare(folder)) as other, started([*TEMPORARY, f"--end-with-parent={other.pid}"], bare(folder)) as server:
        client(ready_line(server)).list_buckets()
        other.kill()
        other.wait()
        equal(server.wait(LIMIT), 0, "exit code")
        equal(os.listdir(folder), [], "files")


if __name__ == "__main__":
    main("temporary", None)

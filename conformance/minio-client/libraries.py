"""Runs every call of minio-go and minio-py on Holdall and on MinIO, and compares results and buckets.

The calls that do not behave as on MinIO are the tables in docs/reference/mc.md. A method of a client without a case fails the check.
"""

import functools
import io
import json
import os
import pathlib
import subprocess
import zipfile
from collections.abc import Callable
from typing import Any

import minio
import pair
import python_calls
import urllib3
from checks import Skipped
from checks import check
from checks import equal
from checks import main

import server as holdall

CLIENTS = pathlib.Path(os.environ["CONFORMANCE_CLIENTS"])
MC, GO = CLIENTS / "minio-client" / "bin" / "mc", CLIENTS / "go" / "bin" / "conformance-minio-go"

# Methods that send no request of their own, or only to AWS.
LOCAL = {"CreateSession", "CredContext", "EndpointURL", "GetCreds", "HealthCheck", "IsOffline", "IsOnline", "SetAppInfo", "SetS3EnableDualstack",
         "SetS3TransferAccelerate", "TraceErrorsOnlyOff", "TraceErrorsOnlyOn", "TraceOff", "TraceOn", "UploadLimits",
         "disable_accelerate_endpoint", "disable_dualstack_endpoint", "disable_virtual_style_endpoint", "enable_accelerate_endpoint",
         "enable_dualstack_endpoint", "enable_virtual_style_endpoint", "set_app_info", "trace_off", "trace_on"}

# Differences that Holdall does not explain in its error. After a remark that begins with "refused", the bucket must be unchanged.
REMARKS = {
    **dict.fromkeys(("AppendObject", "append_object"), "appends; this MinIO replaces the object"),
    **dict.fromkeys(("PromptObject", "prompt_object"), "refused with `MethodNotAllowed`; this MinIO refuses it too"),
    **dict.fromkeys(("GetObjectAnnotation", "ListObjectAnnotations"), "refused with `NotImplemented`; this MinIO returns the object"),
    "PutObjectAnnotation": "refused with `NotImplemented`; this MinIO replaces the object",
    "RemoveObjectAnnotation": "refused with `NotImplemented`; this MinIO deletes the object",
    "UpdateObjectEncryption": "refused for an unencrypted object, as on AWS; this MinIO replaces the object",
    "SetBucketCors GetBucketCors": "works; this MinIO refuses it",
}

# A call runs on a server and a bucket, and returns {"result": …} or {"error": …}.
Call = Callable[[pair.Side, str], dict[str, Any]]


def prepare(side: pair.Side, bucket: str, kind: str) -> None:
    if kind != "none":
        side.create(bucket, {"replicated": "spare", "zip": "bare"}.get(kind, kind))
    if kind == "zip":
        with zipfile.ZipFile(content := io.BytesIO(), "w") as archive:
            archive.writestr(zipfile.ZipInfo("inner.txt"), "inside\n")
        side.must("PUT", f"/{bucket}/z.zip", body=content.getvalue())
    if kind == "replicated":
        side.create(f"{bucket}-2", "spare")
        url = f"https://{holdall.ACCESS_KEY}:{holdall.SECRET_KEY}@127.0.0.1:{side.port}"
        variables = {"HOME": str(side.folder), "PATH": os.environ["PATH"], "MC_UPDATE": "off", "MC_HOST_own": url,
                     "SSL_CERT_FILE": str(side.certificate)}
        subprocess.run([MC, "replicate", "add", f"own/{bucket}", "--remote-bucket", f"{url}/{bucket}-2"], env=variables, check=True,
                       capture_output=True)


def effect(side: pair.Side, bucket: str, kind: str, call: Call) -> tuple[dict[str, Any], list[str], bool]:
    """Returns the result of a call, the state after it, and whether the state has changed."""

    def state() -> list[str]:
        return [line for line in side.state() if not line.startswith(f"/{bucket}-2/")]

    try:
        prepare(side, bucket, kind)
        before, result, after = state(), call(side, bucket), state()
        return result, after, before != after
    finally:
        side.clear()


def compare(library: str, methods: set[str], cases: list[tuple[str, str, Call]]) -> None:
    tried = {method for name, _, _ in cases for method in name.partition(" with ")[0].split()}
    equal(sorted(methods - tried - LOCAL), [], "methods without a case")
    rows, problems = ["| call | result |", "|---|---|"], []
    for number, (name, kind, call) in enumerate(cases):
        bucket = f"{library}-{number}"
        (ours, our_state, has_changed), (theirs, their_state, _) = (effect(side, bucket, kind, call) for side in sides())
        if "result" in ours and (ours, our_state) == (theirs, their_state):
            continue
        if "error" in ours and "Holdall" in ours["error"] and not has_changed:
            result = f"refused{', as by this MinIO' if 'error' in theirs else ''}: {ours['error'].rstrip('.')}"
        elif not (result := REMARKS.get(name, "")) or result.startswith("refused") and ("error" not in ours or has_changed):
            problems.append(f"{name}\n  Holdall: {ours}\n  MinIO: {theirs}\n  " + "\n  ".join(sorted(set(our_state) ^ set(their_state))))
        names, _, form = name.partition(" with ")
        rows.append(f"| {', '.join(f'`{each}`' for each in names.split())}{f' with {form}' if form else ''} | {result} |")
    if problems:
        raise AssertionError("\n" + "\n".join(problems))
    pair.compare_with_document(library, rows)


@functools.cache
def sides() -> tuple[pair.Side, pair.Side]:
    if not MC.exists():
        raise Skipped("mc is not installed")
    return pair.start()


def python(_: None) -> None:
    def run(function: Callable[[Any, str], Any], side: pair.Side, bucket: str) -> dict[str, Any]:
        http = urllib3.PoolManager(ca_certs=str(side.certificate), timeout=60)
        client = minio.Minio(f"127.0.0.1:{side.port}", holdall.ACCESS_KEY, holdall.SECRET_KEY, http_client=http)
        try:
            return {"result": repr(function(client, bucket))}
        except minio.error.MinioException as error:
            return {"error": str(getattr(error, "message", error))}
        except (ValueError, KeyError, TypeError) as error:
            return {"crash": repr(error)}

    methods = {name for name, member in vars(minio.Minio).items() if callable(member) and not name.startswith("_")}
    compare("minio-py", methods, [(name, kind, functools.partial(run, function)) for name, kind, function in python_calls.CALLS])


def go(_: None) -> None:
    def run(name: str, side: pair.Side, bucket: str) -> dict[str, Any]:
        done = subprocess.run([GO, name, f"127.0.0.1:{side.port}", holdall.ACCESS_KEY, holdall.SECRET_KEY, bucket],
                              env={"SSL_CERT_FILE": str(side.certificate)}, capture_output=True, text=True, check=False)
        return dict(json.loads(done.stdout)) if done.returncode == 0 else {"crash": done.stderr[:300]}

    listed = json.loads(subprocess.run([GO], capture_output=True, check=True).stdout)
    compare("minio-go", set(listed["methods"]), [(name, kind, functools.partial(run, name)) for name, kind in listed["cases"].items()])


check("every call of minio-py does the same as on MinIO, or is in docs/reference/mc.md")(python)
check("every call of minio-go does the same as on MinIO, or is in docs/reference/mc.md")(go)
main("minio-client/libraries", None)

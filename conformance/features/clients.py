"""A common interface for S3 calls in checks, and the clients that implement it.

    s3.put_object(Key="a", Body=b"x")["ETag"]

calls the method of boto3, or runs `aws s3api put-object --bucket … --key a --body FILE`, with the same
reply. Checks are written once, and this file handles the differences between the clients.
"""

import datetime
import json
import os

import boto3
import botocore.auth
import botocore.config
import botocore.utils
from aws_cli import Aws
from botocore import xform_name
from botocore.exceptions import ClientError


class Refused(Exception):
    """An S3 error: its code, and the other information of the client."""

    def __init__(self, code, reply=None):
        super().__init__(code)
        self.code = code
        self.reply = reply or {}


class _Presigned(botocore.auth.S3SigV4QueryAuth):
    """Puts the signature into the URL of any request. The class of botocore would also put the body there."""

    def _modify_request_before_signing(self, request):
        body, request.data = request.data, b""
        super()._modify_request_before_signing(request)
        request.data = body


botocore.auth.AUTH_TYPE_MAPS["s3v4-presigned"] = _Presigned


class Boto:
    """boto3 with the given signature version."""

    def __init__(self, target, signature="s3v4"):
        self.target = target
        config = botocore.config.Config(
            signature_version=signature, retries={"total_max_attempts": 1})
        self.client = boto3.client(
            "s3", endpoint_url=target.endpoint, region_name=target.region, config=config,
            aws_access_key_id=target.access_key, aws_secret_access_key=target.secret_key)

    def call(self, operation, arguments):
        try:
            reply = getattr(self.client, operation)(**arguments)
        except ClientError as error:
            raise Refused(error.response["Error"]["Code"], error.response) from error
        if "Body" in reply:
            reply["Body"] = reply["Body"].read()
        return reply


class Cli:
    """`aws s3api`, with the options that a user would write."""

    def __init__(self, target):
        self.aws = Aws(target, {"AWS_ACCESS_KEY_ID": target.access_key, "AWS_SECRET_ACCESS_KEY": target.secret_key})
        self.aws.options += ["--output", "json", "--no-paginate"]

    def call(self, operation, arguments):
        words = ["s3api", operation.replace("_", "-")]
        for name, value in arguments.items():
            words += self._option("--" + xform_name(name, "-"), value)
        output = self.aws.path("output")
        if operation == "get_object":
            words.append(output)
        done = self.aws.run(*words)
        errors = done.stderr.decode(errors="replace")
        if "An error occurred (" in errors:
            raise Refused(errors.partition("An error occurred (")[2].partition(")")[0])
        if done.returncode != 0:
            raise AssertionError(f"$ aws {' '.join(words)}\nexit code {done.returncode}\n{errors[-600:]}")
        reply = json.loads(done.stdout) if done.stdout.strip() else {}
        return {**reply, "Body": self.aws.read("output")} if operation == "get_object" else reply

    def _option(self, name, value):
        if isinstance(value, bool):
            return [name if value else name.replace("--", "--no-", 1)]
        if isinstance(value, bytes):
            return [name, self.aws.file("input", value)]
        if isinstance(value, datetime.datetime):
            return [name, value.isoformat()]
        return [name, json.dumps(value, default=str) if isinstance(value, (dict, list)) else str(value)]


CLIENTS = {
    "boto3": Boto,
    "aws-cli": Cli,
    # All requests of this client have their signature in the URL, so every operation is also tested as a
    # presigned one.
    "presigned": lambda target: Boto(target, "s3v4-presigned"),
    "signature 2": lambda target: Boto(target, "s3"),
}


class Bucket:
    """The bucket of a check, with one client. Every S3 operation is a method."""

    def __init__(self, client, name, target):
        self.client = client
        self.name = name
        self.target = target

    def __getattr__(self, operation):
        return lambda **arguments: self.client.call(operation, {"Bucket": self.name, **arguments})

    def other(self, name):
        """Returns another bucket with the same client."""
        return Bucket(self.client, f"{self.name}-{name}", self.target)

    def by(self, client):
        """Returns the same bucket with another client."""
        return Bucket(CLIENTS[client](self.target), self.name, self.target)

    def put(self, key, body=b"x", **more):
        """Puts an object and returns its version id."""
        return self.put_object(Key=key, Body=body, **more).get("VersionId")

    def get(self, key, **more):
        """Returns the content of an object."""
        return self.get_object(Key=key, **more)["Body"]

    def keys(self):
        """Returns the keys of the first page."""
        return [item["Key"] for item in self.list_objects_v2().get("Contents") or []]

    def versioned(self, status="Enabled"):
        """Sets the versioning status."""
        self.put_bucket_versioning(VersioningConfiguration={"Status": status})

    def clean(self):
        """Deletes all objects and the bucket. Objects with an active lock, and their bucket, remain."""
        for upload in self.list_multipart_uploads().get("Uploads") or []:
            self.abort_multipart_upload(Key=upload["Key"], UploadId=upload["UploadId"])
        while True:
            page = self.list_object_versions()
            rows = (page.get("Versions") or []) + (page.get("DeleteMarkers") or [])
            items = [{"Key": row["Key"], "VersionId": row["VersionId"]} for row in rows]
            if not items:
                break
            reply = self.delete_objects(Delete={"Objects": items, "Quiet": True}, BypassGovernanceRetention=True)
            if reply.get("Errors"):
                return
        self.delete_bucket()


def refused(code, call, **arguments):
    """Checks that the call fails with this code, and returns the client's information about the error."""
    try:
        reply = call(**arguments)
    except Refused as refusal:
        if refusal.code != code:
            raise AssertionError(f"expected the error {code}, got {refusal.code}: {refusal.reply}") from refusal
        return refusal.reply
    raise AssertionError(f"expected the error {code}, but the call succeeded: {reply}")


def when(stamp):
    """Returns a time of a reply: boto3 returns a datetime, and aws-cli returns text."""
    return stamp if isinstance(stamp, datetime.datetime) else botocore.utils.parse_timestamp(stamp)


def soon(seconds):
    """Returns the time in this number of seconds, rounded down to full seconds like times in S3."""
    return datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(seconds=seconds)


def quick():
    """Returns whether this is the short run."""
    return bool(os.environ.get("CONFORMANCE_QUICK"))

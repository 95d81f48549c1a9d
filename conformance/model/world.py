"""A server of its own, and the requests that every operation needs to succeed."""

import atexit
import collections
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from urllib.parse import quote
from urllib.parse import urlsplit
from urllib.parse import urlunsplit

import boto3
from botocore.config import Config
from documents import documents
from documents import queried_object
from identity import Entities
from model import paths

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "drills"))

from server import ACCESS_KEY
from server import SECRET_KEY
from server import Server
from server import environment

UNREAD = "x-holdall-unread"
CONTENT = b"1,one\n2,two\n"
SETTINGS = pathlib.Path(__file__).with_name("server.env")


class World:
    """The server and its clients. Each call returns the reply and the names that the server did not read."""

    def __init__(self):
        # The servers of conformance/fleet, which must have the settings in server.env.
        self.ports = [urlsplit(one).port for one in os.environ.get("HOLDALL_ENDPOINTS", "").split()]
        self.server = None if self.ports else self._start()
        self.ports = self.ports or [self.server.port]
        self.port = self.ports[0]  # where the next request goes
        self.in_query = None  # the header that the next request has in its query
        self.findings = collections.defaultdict(set)  # for page.py
        self.clients = {name: self._client(name) for name in ("s3", "s3control", "iam", "sts")}
        self.number = 0
        self.answer, self.returned = {}, {}  # the last reply, and its fields by path
        self.seen = {}  # paths of the fields in all replies, by service and operation
        self.reply = None
        self._prepare()
        self.entities = Entities(self)
        self.clients["sts"] = self._client("sts", self.entities.user_keys("caller"))  # the root user cannot assume roles

    def _start(self):
        folder = tempfile.mkdtemp(prefix="conformance-model-")
        atexit.register(shutil.rmtree, folder, ignore_errors=True)
        server = Server(os.environ["HOLDALL_BIN"], [os.path.join(folder, "volume")], os.path.join(folder, "log"))
        os.mkdir(server.volumes[0])
        server.settings = dict(line.split("=") for line in SETTINGS.read_text(encoding="utf-8").split())
        atexit.register(server.stop)
        server.start()
        return server

    def change_server(self):
        """Lets the next request reach a process that has not seen the last one: another server, or the same after kill -9."""
        if self.server:
            self.server.kill()
            self.server.start()
        self.port = self.ports[(self.ports.index(self.port) + 1) % len(self.ports)]

    def _client(self, service, keys=(ACCESS_KEY, SECRET_KEY)):
        config = Config(parameter_validation=False, inject_host_prefix=False, retries={"total_max_attempts": 1})
        client = boto3.client(service, endpoint_url=f"http://127.0.0.1:{self.ports[0]}", region_name="us-east-1",
                              aws_access_key_id=keys[0], aws_secret_access_key=keys[1], config=config)
        for event, function in (("before-call", self._ask), ("before-sign", self._move), ("before-send", self._connect),
                                ("after-call", self._note)):
            client.meta.events.register(f"{event}.{client.meta.service_model.service_id.hyphenize()}", function)
        return client

    def _connect(self, request, **_):
        """Sends requests for `000000000000.127.0.0.1` to the server. SDKs put the account into the name of the host."""
        parts = urlsplit(request.url)
        request.headers["Host"] = parts.netloc
        request.url = urlunsplit(parts._replace(netloc=f"127.0.0.1:{self.port}"))

    def _move(self, request, **_):
        """Moves a header into the query, as presigners do."""
        if self.in_query and self.in_query in request.headers:
            value = request.headers[self.in_query]
            del request.headers[self.in_query]
            request.url += f"{'&' if '?' in request.url else '?'}{self.in_query}={quote(value, safe='')}"

    def _ask(self, params, **_):
        params["headers"][UNREAD] = "?"

    def _note(self, http_response, **_):
        self.reply = http_response

    def call(self, service, operation, parameters):
        """Calls an operation. Returns status, error message and the names that were not read."""
        client = self.clients[service]
        if operation == "SelectObjectContent":
            client.put_object(Bucket=parameters["Bucket"], Key=parameters["Key"], Body=queried_object(parameters["InputSerialization"]))
        try:
            answer = getattr(client, _method(client, operation))(**parameters)
            code = ""
        except client.exceptions.ClientError as error:
            answer, code = {}, "{Code}: {Message}".format(**{"Message": "", **error.response["Error"]})
        body = answer.pop("Payload", None) if operation == "SelectObjectContent" else None
        if body is not None:
            answer["Payload"] = {name: value for event in body for name, value in event.items()}
        answer.pop("ResponseMetadata", None)
        self.answer, self.returned = answer, dict(paths(answer))
        self.seen.setdefault((service, operation), set()).update(self.returned)
        return self.reply.status_code, code, set(self.reply.headers.get(UNREAD, "").lower().split(","))

    def _prepare(self):
        s3 = self.clients["s3"]
        self.bucket, self.reports, self.plain = "model", "model-reports", "model-plain"
        s3.create_bucket(Bucket=self.bucket, ObjectLockEnabledForBucket=True)
        s3.create_bucket(Bucket=self.reports)
        s3.create_bucket(Bucket=self.plain)
        statement = {"Effect": "Allow", "Principal": {"Service": ["s3.amazonaws.com", "logging.s3.amazonaws.com"]},
                     "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{self.reports}/*"}
        s3.put_bucket_policy(Bucket=self.reports, Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
        self._add_replication_target()
        self.owner = s3.get_bucket_acl(Bucket=self.bucket)["Owner"]["ID"]
        events = s3.meta.service_model.shape_for("Event").enum
        self.documents = documents(self.reports, self.owner, events)

    def _add_replication_target(self):
        """Lets replication rules copy to another bucket of the same server."""
        self.clients["s3"].create_bucket(Bucket="model-copies", ObjectLockEnabledForBucket=True)
        command = [os.environ["HOLDALL_BIN"], "replication", "add", self.bucket, f"http://127.0.0.1:{self.port}/model-copies",
                   "--access-key", ACCESS_KEY, "--secret-key-env", "HOLDALL_SECRET_KEY"]
        admin_port = self.server.admin_port if self.server else urlsplit(os.environ["HOLDALL_ADMIN_ENDPOINT"]).port
        address = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{admin_port}"}
        subprocess.run(command, env={**environment(), **address}, check=True, capture_output=True)
        self.clients["s3"].delete_bucket_replication(Bucket=self.bucket)

    def fresh(self, word="object"):
        """Returns a name that was not used yet."""
        self.number += 1
        return f"{word}-{self.number}"

    def object(self, **more):
        """Creates an object and returns its key."""
        key = self.fresh()
        self.clients["s3"].put_object(Bucket=self.bucket, Key=key, Body=CONTENT, **more)
        return key

    def upload(self, key):
        """Begins an upload with one part. Returns the id and the ETag of the part."""
        place = {"Bucket": self.bucket, "Key": key}
        upload = self.clients["s3"].create_multipart_upload(**place)["UploadId"]
        part = self.clients["s3"].upload_part(**place, UploadId=upload, PartNumber=1, Body=CONTENT)
        return upload, part["ETag"]

    def parameters(self, operation):
        """Returns parameters with which an S3 operation succeeds."""
        shape = self.clients["s3"].meta.service_model.operation_model(operation).input_shape
        needed = set(shape.required_members) if shape else set()
        given = {}
        if "Bucket" in needed:
            given["Bucket"] = self.fresh("bucket") if operation in ("CreateBucket", "DeleteBucket") else self.bucket
        if operation == "DeleteBucket":
            self.clients["s3"].create_bucket(**given)
        if "Key" in needed:
            given["Key"] = self.object()
        if "UploadId" in needed:
            given["UploadId"], etag = self.upload(given["Key"])
        if operation == "CompleteMultipartUpload":
            given["MultipartUpload"] = {"Parts": [{"PartNumber": 1, "ETag": etag}]}
        if "CopySource" in needed:
            given["CopySource"] = f"{self.bucket}/{self.object()}"
        others = {"PartNumber": 1, "Id": "sample", "ObjectAttributes": ["ETag", "ObjectSize"]}
        given.update({name: value for name, value in others.items() if name in needed})
        given.update(self._special(operation, given))
        given.update(self.documents.get(operation, [{}])[0])
        self._configure(operation, given)
        return given

    def _configure(self, operation, given):
        """Stores the configuration that an operation reads or deletes."""
        verb, subject = operation[:3], operation.removeprefix("Get").removeprefix("Delete")
        writer = {"BucketLifecycle": "PutBucketLifecycleConfiguration"}.get(subject, f"Put{subject}")
        if verb in ("Get", "Del") and (writer in self.documents or writer == "PutBucketPolicy"):
            place = {name: given[name] for name in ("Bucket", "Key", "Id") if name in given}
            example = self.documents.get(writer, [{}])[0]
            status, message, _ = self.call("s3", writer, {**place, **self._special(writer, given), **example})
            if status >= 400:
                raise AssertionError(f"{writer}: {status} {message}")

    def _special(self, operation, given):
        match operation:
            case "PutObject" | "UploadPart":
                return {"Body": CONTENT}
            case "UpdateObjectEncryption":  # it is refused where Object Lock protects the object
                self.clients["s3"].put_object(Bucket=self.plain, Key="object", Body=CONTENT, ServerSideEncryption="AES256")
                return {"Bucket": self.plain, "Key": "object"}
            case "PutBucketVersioning":  # a bucket with Object Lock cannot suspend it
                return {"Bucket": self.plain}
            case "PutObjectRetention":
                return {"BypassGovernanceRetention": True}
            case "PutBucketOwnershipControls":
                self.clients["s3"].put_bucket_acl(Bucket=self.bucket, ACL="private")
                return {}
            case "PutBucketAcl" | "PutObjectAcl":
                controls = {"Rules": [{"ObjectOwnership": "ObjectWriter"}]}
                self.clients["s3"].put_bucket_ownership_controls(Bucket=self.bucket, OwnershipControls=controls)
                return {}
            case "DeleteObjects":
                return {"Delete": {"Objects": [{"Key": self.object()}]}}
            case "RestoreObject":
                return {"Key": self.object(StorageClass="GLACIER")}
            case "RenameObject":
                return {"RenameSource": self.object(), "Key": self.fresh()}
            case "PutBucketPolicy":
                return {"Policy": json.dumps({"Version": "2012-10-17", "Statement": [{
                    "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
                    "Resource": f"arn:aws:s3:::{given['Bucket']}/*"}]})}
            case _:
                return {}


def _method(client, operation):
    return next(name for name, target in client.meta.method_to_api_mapping.items() if target == operation)

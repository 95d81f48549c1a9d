"""A server that people sign in to, and the requests that they send."""

import atexit
import json
import os
import pathlib
import shutil
import tempfile
import urllib.parse
from collections.abc import Callable
from typing import Any
from xml.etree import ElementTree

import checks
from boto3.session import Session
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from checks import Command
from checks import Skipped
from checks import http
from others import Minio

import server as holdall
from server import Server

# Access key, secret key, and session token if there is one.
Keys = tuple[str, str, str | None]
ROOT: Keys = (holdall.ACCESS_KEY, holdall.SECRET_KEY, None)
SESSION = Session()
MC = pathlib.Path(os.environ["CONFORMANCE_CLIENTS"]) / "minio-client" / "bin" / "mc"


class Refused(Exception):
    """A sign-in has failed. The text has status, code and message."""


def check(title: str) -> Callable[[Callable[[Any], None]], None]:
    """Registers a function as a check."""
    register: Callable[[Callable[[Any], None]], None] = checks.check(title)
    return register


def new_folder() -> pathlib.Path:
    """Returns a folder that is deleted at the end."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="directories-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return folder


def policy(*statements: dict[str, Any]) -> str:
    """Returns a policy document."""
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def allow(path: str, effect: str = "Allow", **more: Any) -> dict[str, Any]:
    """Returns a statement about uploads below a folder of the bucket."""
    return {"Effect": effect, "Action": ["s3:PutObject"], "Resource": [f"arn:aws:s3:::photos/{path}/*"], **more}


def refusal(attempt: Callable[..., object], *arguments: Any, **more: Any) -> str:
    """Returns why a sign-in fails."""
    try:
        attempt(*arguments, **more)
    except Refused as reason:
        return str(reason)
    raise AssertionError("the sign-in was accepted")


class Site:
    """A server with the bucket `photos`."""

    def __init__(self, port: int):
        self.url = f"http://127.0.0.1:{port}"
        self.command = Command(str(MC), {"MC_HOST_site": f"http://{ROOT[0]}:{ROOT[1]}@127.0.0.1:{port}"}, ["--no-color"])

    @property
    def mc(self) -> Command:
        """The client of MinIO. It calls this server `site`."""
        if not MC.exists():
            raise Skipped("mc is not installed")
        return self.command

    def add_policy(self, name: str, *statements: dict[str, Any]) -> None:
        """Creates a policy with mc."""
        self.mc("admin", "policy", "create", "site", name, self.mc.file(name, policy(*statements).encode()))

    def client(self, service: str, keys: Keys = ROOT) -> Any:
        """Returns a client of boto3."""
        return SESSION.client(service, "us-east-1", endpoint_url=self.url, aws_access_key_id=keys[0], aws_secret_access_key=keys[1],
                              aws_session_token=keys[2], config=Config(retries={"total_max_attempts": 1}))

    def sts(self, action: str, **parameters: str) -> Keys:
        """Calls STS without a signature."""
        form = urllib.parse.urlencode({"Action": action, "Version": "2011-06-15", **parameters}).encode()
        status, _, body = http("POST", self.url, form, {"Content-Type": "application/x-www-form-urlencoded"})
        texts = {element.tag.rpartition("}")[2]: element.text or "" for element in ElementTree.fromstring(body).iter()}
        if status != 200:
            raise Refused(f"{status} {texts['Code']}: {texts['Message']}")
        return texts["AccessKeyId"], texts["SecretAccessKey"], texts["SessionToken"]

    def writable(self, keys: Keys, *folders: str) -> list[str]:
        """Returns those of the folders to which these keys can upload."""
        client, allowed = self.client("s3", keys), []
        for folder in folders:
            try:
                client.put_object(Bucket="photos", Key=f"{folder}/file", Body=b"")
                allowed.append(folder)
            except ClientError as error:
                if error.response["ResponseMetadata"]["HTTPStatusCode"] >= 500:
                    raise
        return allowed

    def new_key(self, keys: Keys) -> Keys:
        """Creates an access key for the caller."""
        key = self.client("iam", keys).create_access_key()["AccessKey"]
        return key["AccessKeyId"], key["SecretAccessKey"], None


class Holdall(Site):
    """A Holdall with a console."""

    def __init__(self, settings: dict[str, str]):
        folder = new_folder()
        (folder / "data").mkdir()
        self.server = Server(holdall.binary(), [str(folder / "data")], str(folder / "holdall.log"))
        self.console_address = f"127.0.0.1:{holdall.free_port()}"
        atexit.register(self.server.kill)
        super().__init__(self.server.port)
        self.restart(settings)
        self.client("s3").create_bucket(Bucket="photos")

    def restart(self, settings: dict[str, str]) -> None:
        """Starts the server again with these settings."""
        self.server.stop()
        self.server.settings = {"HOLDALL_CONSOLE_ADDRESS": self.console_address, **settings}
        self.server.start(patience=120)

    def signed(self, method: str, url: str, keys: Keys | None, body: bytes = b"") -> tuple[int, Any]:
        """Sends a request with a JSON answer."""
        request = AWSRequest(method, url, data=body)
        if keys:
            S3SigV4Auth(Credentials(*keys), "s3", "us-east-1").add_auth(request)
        status, _, answer = http(method, url, body or None, dict(request.headers))
        return status, json.loads(answer or "null")

    def console(self, call: str, document: object = None, keys: Keys | None = None, method: str = "POST") -> Any:
        """Sends a call of the console."""
        status, answer = self.signed(method, f"http://{self.console_address}/-/api/{call}", keys, json.dumps(document).encode())
        if status != 200:
            raise Refused(f"{status} {answer['code']}: {answer['message']}")
        return answer

    def status(self) -> str:
        """Returns the status of the server."""
        return json.dumps(self.signed("GET", f"http://127.0.0.1:{self.server.admin_port}/admin/v1/status", ROOT)[1])

    def users(self, path: str) -> dict[str, str]:
        """Returns the names of the users with this path, by the names of their people."""
        names = [user["UserName"] for user in self.client("iam").list_users(PathPrefix=path)["Users"]]
        return {name.rpartition("@")[0]: name for name in names}


def keys_of(session: dict[str, str]) -> Keys:
    """Returns the credentials of a session of the console."""
    return session["access_key"], session["secret_key"], session["session_token"]


def publish(site: Holdall, owner: dict[str, str], reader: dict[str, str]) -> Callable[[], tuple[bool, bool]]:
    """Shares a new file with the login name of a reader, and by a link. Returns a function that tells whether each of them works."""
    file = {"bucket": owner["home"], "key": "published", "access": "read"}
    site.client("s3", keys_of(owner)).put_object(Bucket=owner["home"], Key="published", Body=b"{}")
    site.console("files/shares", {**file, "name": reader["name"]}, keys_of(owner), "PUT")
    visitor = site.console("share-links-open", {"token": site.console("share-links", file, keys_of(owner))["token"]})["credentials"]

    def reads(keys: Keys) -> bool:
        try:
            site.client("s3", keys).head_object(Bucket=owner["home"], Key="published")
        except ClientError as error:
            if error.response["ResponseMetadata"]["HTTPStatusCode"] >= 500:
                raise
            return False
        return True

    return lambda: (reads(keys_of(reader)), reads((visitor["id"], visitor["secret"], visitor["token"])))


def start_minio(variables: dict[str, str]) -> Site:
    """Starts a MinIO with these variables."""

    class WithVariables(Minio):
        def settings(self) -> dict[str, str]:
            return {**super().settings(), **variables}

    minio = WithVariables(new_folder())
    atexit.register(minio.kill)
    return Site(minio.__enter__().port)

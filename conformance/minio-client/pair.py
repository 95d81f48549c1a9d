"""A Holdall and a MinIO with the same settings, the buckets that a comparison starts with, and their state after it."""

import atexit
import base64
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
from typing import Any
from xml.etree import ElementTree

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "replication")]

from others import MinioWithKms

import server as holdall
from s3 import Client
from s3 import without_namespace

DOCUMENT = CONFORMANCE.parent / "docs/reference/mc.md"

# Objects of a new bucket.
OBJECTS = {"a.txt": b"one\ntwo\nthree\n", "dir/b.csv": b"name,size\nann,1\nbob,2\n", "dir/sub/c.json": b'{"name":"ann"}\n'}

# The key of SSE-C.
CUSTOMER_KEY = b"k" * 32

# Headers of an object that the comparison reads.
HEADERS = re.compile(r"content-(type|length|encoding|language|disposition)|cache-control|x-amz-(meta-.*|storage-class|tagging-count"
                     r"|server-side-encryption(-customer-algorithm)?|object-lock-(mode|legal-hold)|website-redirect-location)")

# Settings of a bucket that the comparison reads, with the elements that carry their meaning. `None` stands for all.
SETTINGS: dict[str, set[str] | None] = {
    "versioning": None, "tagging": None, "object-lock": None, "lifecycle": None, "encryption": {"SSEAlgorithm"},
    "notification": {"Event", "Queue", "Name", "Value"}, "replication": {"Status", "Priority", "Prefix", "Key", "Value", "StorageClass"},
}

WEBHOOK = "arn:minio:sqs::hook:webhook"


class Sink(http.server.BaseHTTPRequestHandler):
    """A webhook that accepts everything."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("content-length", 0)))
        self.send_response(200)
        self.send_header("content-length", "0")
        self.end_headers()

    do_HEAD = do_POST

    def log_message(self, *_: object) -> None:
        pass


class TlsMinio(MinioWithKms):
    """MinIO with TLS, without which it refuses SSE-C."""

    variables: dict[str, str]

    def command(self) -> list[str]:
        return [*super().command(), "--certs-dir", str(self.folder / "certs")]

    def settings(self) -> dict[str, str]:
        return {**super().settings(), **self.variables}

    def _is_ready(self) -> bool:
        try:
            connection = connect(self.port, self.folder / "certs" / "public.crt")
            connection.request("GET", self.health)
            return connection.getresponse().status == 200
        except OSError:
            return False


def connect(port: int, certificate: pathlib.Path) -> http.client.HTTPSConnection:
    return http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=ssl.create_default_context(cafile=certificate))


class Side:
    """One of the two servers."""

    def __init__(self, name: str, port: int, folder: pathlib.Path) -> None:
        self.name, self.port, self.folder = name, port, folder / name
        self.certificate = folder / "certs" / "public.crt"
        self.client = Client(port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        self.client.connection = connect(port, self.certificate)
        self.folder.mkdir()

    def send(self, method: str, path: str, query: str = "", body: bytes = b"", headers: dict[str, str] | None = None) -> tuple[int, Any, bytes]:
        """Sends a request. The values in `query` are not encoded."""
        parameters = dict(item.partition("=")[::2] for item in query.split("&") if item)
        headers = {"content-md5": base64.b64encode(hashlib.md5(body).digest()).decode(), **(headers or {})} if body else headers
        status, reply_headers, reply = self.client.request(method, path, parameters, body, headers)
        return status, reply_headers, reply

    def must(self, method: str, path: str, query: str = "", body: bytes = b"", headers: dict[str, str] | None = None) -> Any:
        """Sends a request that must succeed, and returns the headers of the reply."""
        status, reply_headers, reply = self.send(method, path, query, body, headers)
        if status >= 300:
            raise AssertionError(f"{self.name}: {method} {path}?{query}: {status} {reply!r}")
        return reply_headers

    def create(self, bucket: str, kind: str) -> str:
        """Creates a bucket with `OBJECTS`, and returns the id of the first version of a.txt.

        `versioned` and `locked` buckets have two versions of a.txt. A `bare` bucket has no objects, and a `spare` one no objects but
        versioning.
        """
        self.client.connection.close()
        self.must("PUT", f"/{bucket}", headers={"x-amz-bucket-object-lock-enabled": "true"} if kind == "locked" else {})
        if kind in ("versioned", "spare"):
            self.must("PUT", f"/{bucket}", "versioning", b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        first = ""
        if kind in ("versioned", "locked"):
            first = self.must("PUT", f"/{bucket}/a.txt", body=b"old\n", headers={"content-type": "text/plain"})["x-amz-version-id"]
        for key, content in OBJECTS.items() if kind not in ("bare", "spare") else ():
            more = {"x-amz-meta-color": "red", "x-amz-tagging": "team=blue"} if key == "a.txt" else {}
            self.must("PUT", f"/{bucket}/{key}", body=content, headers={"content-type": "text/plain", **more})
        return first

    def elements(self, path: str, query: str, *names: str) -> list[ElementTree.Element]:
        return [element for element in without_namespace(self.send("GET", path, query)[2]).iter() if element.tag in names]

    def buckets(self) -> list[str]:
        self.client.connection.close()
        return [bucket.findtext("Name", "") for bucket in self.elements("/", "", "Bucket")]

    def state(self) -> list[str]:
        """Describes all buckets, with one line for each setting, version and upload."""
        lines = []
        for bucket in self.buckets():
            lines.append(f"{bucket}: exists")
            for setting, names in SETTINGS.items():
                status, _, document = self.send("GET", f"/{bucket}", setting)
                leaves = [leaf for leaf in without_namespace(document).iter() if (leaf.text or "").strip()] if status == 200 else []
                kept = sorted(f"{leaf.tag}={leaf.text}" for leaf in leaves if leaf.tag != "ID" and (names is None or leaf.tag in names))
                # Holdall spells the names of filters as AWS does, except for the clients of MinIO.
                kept = [leaf.lower() if leaf.startswith("Name=") else leaf for leaf in kept]
                lines += [f"{bucket}: {setting} {kept}"] if kept else []
            status, _, policy = self.send("GET", f"/{bucket}", "policy")
            lines += [f"{bucket}: policy {canonical(json.loads(policy)['Statement'])}"] if status == 200 else []
            versions = self.elements(f"/{bucket}", "versions", "Version", "DeleteMarker")
            lines += sorted(self.describe(bucket, version) for version in versions)
            lines += [f"{bucket}: upload {upload.findtext('Key')}" for upload in self.uploads(bucket)]
        return lines

    def uploads(self, bucket: str) -> list[ElementTree.Element]:
        """Returns the unfinished uploads of the key `open`. MinIO lists them reliably only for a single key."""
        return self.elements(f"/{bucket}", "uploads&prefix=open", "Upload")

    def describe(self, bucket: str, version: ElementTree.Element) -> str:
        path, query = f"/{bucket}/{version.findtext('Key')}", f"versionId={version.findtext('VersionId')}"
        line = f"{path}: {version.tag} latest={version.findtext('IsLatest')}"
        if version.tag == "DeleteMarker":
            return line
        asked = {"x-amz-checksum-mode": "ENABLED"}
        status, headers, content = self.send("GET", path, query, headers=asked)
        if status == 400:
            status, headers, content = self.send("GET", path, query, headers=asked | customer_headers())
        kept = sorted(f"{name.lower()}={value}" for name, value in headers.items() if HEADERS.fullmatch(name.lower()))
        # The two servers have different names for an unknown type.
        kept = [header.replace("=binary/octet", "=application/octet") for header in kept if header != "x-amz-storage-class=STANDARD"]
        # Holdall adds this checksum to every object, as AWS does.
        checksums = sorted(name.lower() for name in headers if re.fullmatch("x-amz-checksum-(crc32c?|sha.*)", name.lower()))
        tags = self.elements(path, f"tagging&{query}", "Tag") if "x-amz-tagging-count" in headers else []
        until = headers.get("x-amz-object-lock-retain-until-date", "")[:10]
        pairs = sorted(f"{tag.findtext('Key')}={tag.findtext('Value')}" for tag in tags)
        return f"{line} {status} {hashlib.md5(content).hexdigest()} {kept} {checksums} {pairs} {until}"

    def clear(self) -> None:
        """Deletes all buckets."""
        for bucket in self.buckets():
            self.send("DELETE", f"/{bucket}", "replication")
            for version in self.elements(f"/{bucket}", "versions", "Version", "DeleteMarker"):
                path, query = f"/{bucket}/{version.findtext('Key')}", f"versionId={version.findtext('VersionId')}"
                bypass = {"x-amz-bypass-governance-retention": "true"}
                if self.send("DELETE", path, query, headers=bypass)[0] >= 300:
                    self.send("PUT", path, f"legal-hold&{query}", b"<LegalHold><Status>OFF</Status></LegalHold>")
                    self.must("DELETE", path, query, headers=bypass)
            for upload in self.uploads(bucket):
                self.send("DELETE", f"/{bucket}/open", f"uploadId={upload.findtext('UploadId')}")
            self.must("DELETE", f"/{bucket}")


def customer_headers() -> dict[str, str]:
    start = "x-amz-server-side-encryption-customer"
    return {f"{start}-algorithm": "AES256", f"{start}-key": base64.b64encode(CUSTOMER_KEY).decode(),
            f"{start}-key-md5": base64.b64encode(hashlib.md5(CUSTOMER_KEY).digest()).decode()}


def canonical(value: Any) -> Any:
    """Sorts all lists and objects of a JSON value, and drops empty members. A list of one text is the same as the text."""
    if isinstance(value, dict):
        members = {name: canonical(member) for name, member in sorted(value.items())}
        return {name: member for name, member in members.items() if member not in (None, "", [], {})}
    if isinstance(value, list):
        items = sorted((canonical(item) for item in value), key=json.dumps)
        return items[0] if len(items) == 1 and isinstance(items[0], str) else items
    return value


def start() -> tuple[Side, Side]:
    """Starts both servers, which end with this process. Returns Holdall and MinIO."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="minio-pair-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    minio = TlsMinio(folder)
    minio.data = folder / "minio-data"
    certificate, key = folder / "certs" / "public.crt", folder / "certs" / "private.key"
    certificate.parent.mkdir()
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1",
                    "-out", certificate, "-keyout", key], check=True, capture_output=True)
    sink = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Sink)
    threading.Thread(target=sink.serve_forever, daemon=True).start()
    hook = {"MINIO_NOTIFY_WEBHOOK_ENABLE_hook": "on", "MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook": f"http://127.0.0.1:{sink.server_port}/"}
    minio.variables = {**hook, "SSL_CERT_FILE": str(certificate)}
    atexit.register(minio.kill)
    minio.launch()
    (folder / "data").mkdir()
    server = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "holdall.log"))
    server.settings = {**hook, "HOLDALL_TLS_CERTIFICATE": str(certificate), "HOLDALL_TLS_KEY": str(key), "HOLDALL_TLS_ADMIN": "false",
                       "HOLDALL_OUTGOING_CA": str(certificate), "HOLDALL_BLOCK_PUBLIC_ACCESS": "false"}
    atexit.register(server.kill)
    server.start(patience=120)
    return Side("ours", server.port, folder), Side("theirs", minio.port, folder)


def compare_with_document(name: str, table: list[str]) -> None:
    """Checks that docs/reference/mc.md has this table between its marks. With WRITE_TABLES=1, writes it there."""
    begin, end = f"<!-- generated: {name} -->\n", f"<!-- end: {name} -->\n"
    before, _, rest = DOCUMENT.read_text().partition(begin)
    old, _, after = rest.partition(end)
    if os.environ.get("WRITE_TABLES") == "1":
        DOCUMENT.write_text(before + begin + "\n" + "\n".join(table) + "\n\n" + end + after)
    elif old.strip().splitlines() != table:
        changed = sorted(set(old.strip().splitlines()) ^ set(table))
        raise AssertionError("docs/reference/mc.md has another table; WRITE_TABLES=1 writes this one:\n" + "\n".join(changed))

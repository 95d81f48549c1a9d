"""The requests of clients in a random history."""

import random
from collections.abc import Callable
from urllib.parse import quote

from checks import true
from history_model import EXPIRING
from history_model import Model
from kinds import PART
from sites import Site
from versions import list_versions
from writer import BYPASS
from writer import content
from writer import in_hours
from writer import legal_hold
from writer import retention
from writer import tagging

from s3 import without_namespace

# Only these keys get COMPLIANCE, and no client tries to delete their versions: nobody could resolve such a conflict.
KEPT = "kept/"
FREE = ["a", "b c+é", "folder/d"]
KEYS = [*FREE, f"{KEPT}e"]

Headers = dict[str, str]


class Change:
    """One random change at one side."""

    def __init__(self, site: Site, side: int, model: Model, choice: random.Random):
        self.client, self.side, self.model, self.choice = site.client(), side, model, choice
        self.key = choice.choice(KEYS + [f"{EXPIRING}{number}" for number in range(2) if side == 0])
        self.text = ""

    def make(self) -> str:
        """Sends the requests, and returns a line for the log."""
        weights: dict[Callable[[], object], int] = {
            self.put: 6, self.multipart: 1, self.append: 2, self.rename: 1, self.delete: 2, self.delete_version: 3, self.tag: 4,
            self.retain: 3, self.hold: 2}
        (action,) = self.choice.choices(list(weights), list(weights.values()))
        action()
        self.client.connection.close()
        return f"{action.__name__} {self.key!r}{self.text}"

    def _send(self, method: str, query: dict[str, str] | None = None, body: bytes = b"", headers: Headers | None = None,
              may_get: tuple[int, ...] = ()) -> tuple[Headers, bytes] | None:
        """Returns the reply, or `None` for an expected refusal: a lock forbids the change, or something else has come first."""
        status, found, answer = self.client.request(method, f"/photos/{self.key}", query, body, headers)
        true(status < 300 or status in may_get, f"{method} {self.key} {query}: {status} {answer[:300]!r}")
        if status >= 300:
            self.text += f" -> {status}"
            return None
        return {name.lower(): value for name, value in found.items()}, answer

    def _note(self, reply: tuple[Headers, bytes] | None) -> None:
        if reply:
            self.model.written.add((self.key, reply[0]["x-amz-version-id"]))
            self.text += f" -> {reply[0]['x-amz-version-id']}"

    def _attributes(self) -> Headers:
        options = [{"x-amz-server-side-encryption": "aws:kms"}, {"x-amz-server-side-encryption": "AES256"}, {"x-amz-tagging": "from=put"},
                   {"x-amz-meta-number": str(self.choice.randrange(1000)), "content-type": "text/plain"}]
        if not self.key.startswith(EXPIRING):
            options.append({"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": in_hours(24)})
        headers = {name: value for option in options if self.choice.random() < 0.2 for name, value in option.items()}
        self.text += f" {headers}" if headers else ""
        return headers

    def _version(self, with_markers: bool = False) -> dict[str, str] | None:
        """Chooses one of the newest versions of the key, so that the changes of both sides often meet."""
        listed = [version for key, version, _, etag, _, _ in list_versions(self.client, "photos") if key == self.key and (etag or with_markers)]
        if not listed:
            self.text += " has no version, so put"
            self.put()
            return None
        version = self.choice.choice(listed[:3])
        self.text += f" {version}"
        return {"versionId": version}

    def _update(self, resource: str, document: bytes) -> None:
        if version := self._version():
            self.text += f" {document.decode()}"
            self._send("PUT", {**version, resource: ""}, document, BYPASS if resource == "retention" else {}, (403, 404))

    def put(self) -> None:
        """Writes a version."""
        self._note(self._send("PUT", body=content(self.choice.choice([0, 10, 1000, 300_000]), self.choice), headers=self._attributes()))

    def multipart(self) -> None:
        """Writes a version with one part or two."""
        begun = self._send("POST", {"uploads": ""}, headers=self._attributes())
        assert begun
        upload, listed = {"uploadId": without_namespace(begun[1]).findtext("UploadId")}, ""
        for number, size in enumerate(self.choice.choice([[1000], [70_000], [PART, 1000]]), 1):
            part = self._send("PUT", {**upload, "partNumber": str(number)}, content(size, self.choice))
            assert part
            listed += f"<Part><PartNumber>{number}</PartNumber><ETag>{part[0]['etag']}</ETag></Part>"
        self._note(self._send("POST", upload, f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode()))

    def append(self) -> None:
        """Appends to the latest version."""
        found = self._send("HEAD", may_get=(404,))
        offset = {"x-amz-write-offset-bytes": found[0]["content-length"] if found else "0"}
        self._note(self._send("PUT", body=content(100, self.choice), headers=offset, may_get=(400, 409)))

    def rename(self) -> None:
        """Gives the key the latest version of another one."""
        old = self.choice.choice([key for key in FREE if key != self.key])
        self.text += f" from {old!r}"
        self._note(self._send("PUT", {"renameObject": ""}, headers={"x-amz-rename-source": quote(old)}, may_get=(403, 404)))

    def delete(self) -> None:
        """Writes a delete marker."""
        self._note(self._send("DELETE"))

    def delete_version(self) -> None:
        """Deletes a version or a marker permanently."""
        # Deletions among the expiring keys would hide what the lifecycle rule does.
        self.key = self.choice.choice(FREE)
        version = self._version(with_markers=True)
        if version and self._send("DELETE", version, headers=BYPASS, may_get=(403,)):
            self.model.deleted[self.side].add((self.key, version["versionId"]))

    def tag(self) -> None:
        """Replaces or removes the tags of a version."""
        self._update("tagging", tagging({name: str(self.choice.randrange(1000)) for name in "xy" if self.choice.random() < 0.6}))

    def retain(self) -> None:
        """Sets, extends, shortens or removes a retention."""
        modes = ["GOVERNANCE", "COMPLIANCE", "COMPLIANCE"] if self.key.startswith(KEPT) else ["GOVERNANCE", "GOVERNANCE", "none"]
        self._update("retention", retention(self.choice.choice(modes), in_hours(self.choice.randrange(24, 100))))

    def hold(self) -> None:
        """Sets or lifts a legal hold."""
        self._update("legal-hold", legal_hold(self.choice.choice(["ON", "OFF"])))

"""Folders that a real sync client keeps in step, and random changes to them."""

import hashlib
import itertools
import os
import pathlib
import random
import shutil
import subprocess
from collections.abc import Callable
from urllib.parse import quote

from checks import equal
from dav import Person
from dav import program

NAMES = ["a", "b.txt", "with space", "plus+plus", "per%20cent", "日本語", "ключ", "emoji-😀",
         "amp&;=", "hash#tag", "quote'[]", "é.pdf"]
FOLDERS = ["", "", "one/", "one/two/", "one/two/深/", "x y/", "100%/"]
_dates = itertools.count(1_600_000_000, 10)


def digest(content: bytes) -> str:
    """Returns a short name for a content."""
    return hashlib.md5(content).hexdigest()


class Folder:
    """A local folder with `nextcloudcmd` or `owncloudcmd`."""

    def __init__(self, client: str, person: Person, url: str = ""):
        # Without this variable, the loser of a conflict stays in its folder, and the folders never become equal.
        self.client = program(client, OWNCLOUD_UPLOAD_CONFLICT_FILES="1", QT_QPA_PLATFORM="offscreen")
        self.person, self.top = person, pathlib.Path(self.client.path("folder"))
        self.top.mkdir()
        excluded = self.client.file("excluded", b"")
        self.arguments = ["--non-interactive", "--exclude", excluded, "-u", person.name, "-p", person.app_password(client),
                          str(self.top), url or person.site.url]

    def start(self) -> subprocess.Popen[bytes]:
        """Starts a sync."""
        with open(self.client.path("log"), "wb") as log:
            process = subprocess.Popen([self.client.program, *self.arguments], env=self.client.environment,
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.person.site.ends.callback(process.kill)
        return process

    def sync(self) -> None:
        """Runs a sync, which must succeed."""
        self.client(*self.arguments)

    def files(self) -> dict[str, str]:
        """Returns the digests of the files by their paths, without those of the client itself."""
        paths = (path for path in self.top.rglob("*") if path.is_file() and not path.name.startswith("."))
        return {str(path.relative_to(self.top)): digest(path.read_bytes()) for path in paths}

    def write(self, path: str, content: bytes) -> None:
        """Writes a file. Its date is new, and old enough for the client to believe that the file is complete."""
        (self.top / path).parent.mkdir(parents=True, exist_ok=True)
        (self.top / path).write_bytes(content)
        date = next(_dates)
        os.utime(self.top / path, (date, date))

    def remove(self, path: str) -> None:
        """Removes a file, or a folder if the path ends with a slash."""
        shutil.rmtree(self.top / path) if path.endswith("/") else (self.top / path).unlink()

    def rename(self, path: str, new: str) -> None:
        """Renames a file or folder."""
        (self.top / new).parent.mkdir(parents=True, exist_ok=True)
        (self.top / path).rename(self.top / new)


class Bucket:
    """The home, as a writer with S3 changes it."""

    def __init__(self, person: Person):
        self.person = person

    def files(self) -> dict[str, str]:
        """Returns the digests of the objects by their keys."""
        return {key: digest(self.person.s3("GET", key)) for key in self.person.keys() if not key.endswith("/")}

    def write(self, path: str, content: bytes) -> None:
        """Writes an object."""
        self.person.s3("PUT", path, content)

    def remove(self, path: str) -> None:
        """Removes an object, or all that have a prefix."""
        for key in self.below(path):
            self.person.s3("DELETE", key)

    def rename(self, path: str, new: str) -> None:
        """Renames an object, or all that have a prefix."""
        for key in self.below(path):
            target = f"/{self.person.home}/{new}{key.removeprefix(path)}"
            equal(self.person.request("PUT", target, b"", {"renameObject": ""}, {"x-amz-rename-source": quote(key)})[0], 200, key)

    def below(self, path: str) -> list[str]:
        """Returns the keys that a path names."""
        return [key for key in self.person.keys() if key == path or path.endswith("/") and key.startswith(path)]


class Changes:
    """Random changes, and the contents that nobody has overwritten or removed after seeing them."""

    def __init__(self, seed: int):
        self.random = random.Random(seed)
        self.kept: dict[str, str] = {}
        self.numbers = itertools.count()
        self.removed_by_clients: set[str] = set()

    def write(self, writer: Folder | Bucket, path: str, size: int, seen: dict[str, str]) -> None:
        """Writes a content that no other file has."""
        content = self.random.randbytes(size)
        self.kept.pop(seen.get(path, ""), None)
        writer.write(path, content)
        seen[path] = digest(content)
        self.kept[seen[path]] = path

    def is_overlooked(self, path: str) -> bool:
        """Returns whether a file is in a subfolder of a folder that a client has removed. Both clients overlook changes there."""
        return any(path.startswith(folder) and "/" in path.removeprefix(folder) for folder in self.removed_by_clients)

    def make(self, writer: Folder | Bucket, count: int, note: Callable[[str], object]) -> None:
        """Makes some changes. Writers choose from few names, so they often conflict."""
        choose, seen = self.random.choice, writer.files()
        for _ in range(count):
            kind = choose(["write"] * 4 + ["edit", "edit", "remove", "rename", "rename", "rename folder", "remove folder"])
            kind = kind if seen else "write"
            path = choose(FOLDERS) + choose(NAMES) if kind == "write" else choose(sorted(seen))
            if kind.endswith("folder") and "/" in path:
                path = path[:path.rindex("/") + 1]
            touched = [known for known in seen if known == path or path.endswith("/") and known.startswith(path)]
            new = f"{choose(['', 'x y/'])}moved {next(self.numbers)}{'/' if path.endswith('/') else ''}"
            note(f"{kind} {path!r} {new if kind.startswith('rename') else ''}")
            if kind in ("write", "edit"):
                self.write(writer, path, choose([16, 16, 5000, 200_000]), seen)
            elif kind.startswith("remove"):
                writer.remove(path)
                if isinstance(writer, Folder) and path.endswith("/"):
                    self.removed_by_clients.add(path)
                for known in touched:
                    self.kept.pop(seen.pop(known), None)
            elif not new.startswith(path):
                writer.rename(path, new)
                seen |= {new + known.removeprefix(path): seen.pop(known) for known in touched}

"""Real programs save a file over WebDAV, by themselves or on a mounted drive. It keeps its id, versions, link and share."""

import contextlib
import dataclasses
import functools
import io
import os
import pathlib
import subprocess
import sys
import zipfile
from collections.abc import Callable
from collections.abc import Iterator

import dav
from checks import equal
from checks import true
from dav import OC
from dav import Person
from dav import Site
from dav import check
from dav import program
from drives import MOUNTS
from process import until

SAVES = 3
EDITOR = pathlib.Path(__file__).with_name("office_editor.py")
REPLACE = """import os, sys, tempfile
with tempfile.NamedTemporaryFile("w", dir=os.path.dirname(sys.argv[1]), delete=False) as new:
    new.write(open(sys.argv[1]).read() + sys.argv[2])
os.replace(new.name, sys.argv[1])"""


def text_of(content: bytes) -> str:
    """Returns a text file, or the body of an office document."""
    if zipfile.is_zipfile(io.BytesIO(content)):
        with zipfile.ZipFile(io.BytesIO(content)) as document:
            content = document.read("content.xml")
    return content.decode()


@dataclasses.dataclass
class SharedFile:
    """A file with a link and a share."""

    owner: Person
    guest: Person
    key: str
    token: str
    file_id: str

    @classmethod
    def create(cls, owner: Person, guest: Person, key: str, content: bytes) -> SharedFile:
        """Uploads and shares a file."""
        owner.s3("PUT", key, content)
        owner.share(key, guest, "read")
        token = owner.call("POST", "share-links", bucket=owner.home, key=key, access="read", expires=None)["token"]
        return cls(owner, guest, key, token, owner.sync.facts(key)[f"{OC}id"])

    def has(self, word: str) -> bool:
        """Returns whether the server has the file with this word."""
        status, content = self.owner.request("GET", f"/{self.owner.home}/{self.key}")
        return status == 200 and word in text_of(content)

    def losses(self) -> list[str]:
        """Returns what the file has lost through its saves."""
        versions = self.owner.call("POST", "files/versions", bucket=self.owner.home, key=self.key)["versions"]
        kept = {"its id": self.owner.sync.facts(self.key)[f"{OC}id"] == self.file_id,
                "its link": self.owner.site.visit("share-links-open", token=self.token).get("key") == self.key,
                "its share": self.guest.request("GET", f"/{self.owner.home}/{self.key}")[0] == 200,
                "versions": len({version["size"] for version in versions} - {0}) >= SAVES}
        return [f"{self.key} has lost {what}" for what, is_kept in kept.items() if not is_kept]


def save(*editing: tuple[SharedFile, Callable[[str], object]]) -> None:
    """Lets programs append a word to their files several times, and waits for the uploads each time."""
    for word in (f"word{number}" for number in range(SAVES)):
        for _, append in editing:
            append(word)
        for file, _ in editing:
            until(f"{word} in {file.key}", functools.partial(file.has, word), 60)


def rsync(path: str, word: str) -> None:
    """Replaces a file by a longer copy."""
    command = program("rsync")
    command(command.file("source", pathlib.Path(path).read_bytes() + word.encode()), path)


# Each appends a word to a file, with the default settings of the program.
EDITORS: dict[str, Callable[[str, str], object]] = {
    "vim": lambda path, word: program("vim")("-N", "-u", "NONE", "-es", "-c", "set backupskip=", "-c", f"normal A{word}", "-c", "wq", path),
    "emacs": lambda path, word: program("emacs")("--batch", path, "--eval", f'(let (backup-inhibited) (insert "{word}") (save-buffer))'),
    "sed": lambda path, word: program("sed")("-i", f"s/$/{word}/", path),
    "rsync": rsync,
    "gio": lambda path, word: program("gio")("save", path, data=pathlib.Path(path).read_bytes() + word.encode()),
    "python": lambda path, word: subprocess.run([sys.executable, "-c", REPLACE, path, word], check=True),
}


@contextlib.contextmanager
def libreoffice(site: Site) -> Iterator[Callable[..., None]]:
    """Starts LibreOffice, and returns a function that sends it one command of `office_editor.py`."""
    home = site.folder / f"libreoffice{next(site.numbers)}"
    command = ["/usr/bin/python3", str(EDITOR), program("soffice").program, str(home)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=os.environ | {"PYTHONPATH": ""}) as editor:
        def send(*words: str) -> None:
            print(*words, file=editor.stdin, flush=True)
            equal(editor.stdout and editor.stdout.readline(), "done\n", f"the result of {words[0]}")
        yield send


def office_document(site: Site, office: Callable[..., None]) -> bytes:
    """Returns a new text document."""
    path = site.folder / f"new{next(site.numbers)}.odt"
    office("create", path.as_uri())
    return path.read_bytes()


@check("LibreOffice opens, locks and saves a document over WebDAV")
def libreoffice_saves(site: Site) -> None:
    owner, guest = site.person(), site.person()
    with libreoffice(site) as office:
        file = SharedFile.create(owner, guest, "report.odt", office_document(site, office))
        office("login", owner.name, owner.app_password())
        office("open", f"{site.url}/dav/report.odt")
        owner.dav("PUT", file.key, 423, b"another program")
        save((file, functools.partial(office, "append")))
        office("close")
    equal((file.losses(), owner.keys()), ([], [file.key]))
    owner.dav("PUT", file.key, 204, b"another program")


def saves_on(site: Site, mount: str) -> None:
    """Lets each program save a file of its own on a mounted drive."""
    owner, guest = site.person(), site.person()
    texts = {name: SharedFile.create(owner, guest, f"{name}.txt", b"text\n") for name in EDITORS}
    with libreoffice(site) as office:
        document = SharedFile.create(owner, guest, "report.odt", office_document(site, office))
        with MOUNTS[mount](site, owner) as top:
            def edit_document(word: str) -> None:
                # davfs2 uploads no file while it is open.
                for command in (("open", (top / document.key).as_uri()), ("append", word), ("close",)):
                    office(*command)

            save((document, edit_document), *((file, functools.partial(EDITORS[name], str(top / file.key))) for name, file in texts.items()))
    losses = [loss for file in (*texts.values(), document) for loss in file.losses()]
    true(not losses, "; ".join(losses))
    true(all(file.has("word0") for file in texts.values()), "a save has been lost")


for kind in MOUNTS:
    check(f"LibreOffice, {', '.join(EDITORS)} save on a drive of {kind}")(functools.partial(saves_on, mount=kind))

dav.main("programs")

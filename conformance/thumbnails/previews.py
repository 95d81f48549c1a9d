"""Thumbnails from the real child processes, with and without libvips, ffmpeg, LibreOffice and their sandbox. The checks make all their files."""

import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
import time
import zipfile
from collections.abc import Callable
from collections.abc import Iterator
from typing import Any

import checks
from checks import equal
from checks import true

import server as holdall
from s3 import Client
from s3 import Interrupted

HERE = pathlib.Path(__file__).resolve().parent
SAMPLES = HERE.parents[1] / "crates/content/src/thumbnail/samples"
BROWN, BLACK, WHITE = (160, 80, 40), (0, 0, 0), (255, 255, 255)
FFMPEG = "ffmpeg -nostdin -v error -y"
FILM = f"{FFMPEG} -f lavfi -i color=0xa05028:s=1280x720:d=0.1"

check: Callable[[str], Callable[[Callable[[None], None]], object]] = checks.check


class Gallery:
    """A server, and a folder whose files it gets. Programs in that folder come first in its PATH."""

    def __init__(self, folder: pathlib.Path):
        self.folder = folder
        self.server = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "log"))
        self.console_port, self.webdav_port = holdall.free_port(), holdall.free_port()
        self.server.settings = {"HOLDALL_CONSOLE_ADDRESS": f"127.0.0.1:{self.console_port}", "PATH": f"{folder}:{os.environ['PATH']}",
                                "HOLDALL_WEBDAV_ADDRESS": f"127.0.0.1:{self.webdav_port}"}

    def shell(self, line: str) -> bytes:
        return subprocess.run(["sh", "-ec", line], cwd=self.folder, stdout=subprocess.PIPE, check=True, timeout=300).stdout

    def draw(self, name: str, width: int = 1280, height: int = 720) -> None:
        """Writes a brown picture. The name can end with options of vips."""
        (self.folder / "dot.ppm").write_bytes(b"P6\n1 1\n255\n" + bytes(BROWN))
        self.shell(f"vips zoom dot.ppm '{name}' {width} {height}")

    def put(self, key: str, content: bytes, headers: dict[str, str] | None = None) -> None:
        client = Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        equal(client.request("PUT", f"/photos/{key}", None, content, headers)[0], 200, "the status of an upload")

    def ask(self, key: str, size: str = "small") -> bytes | None:
        """Returns the thumbnail, if the file has one."""
        console = Client(self.console_port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=150)
        status, _, body = console.request("GET", "/-/thumbnail", {"bucket": "photos", "key": key, "size": size})
        true(status in (200, 400), f"{key}: {status} {body[:300]}")
        return bytes(body) if status == 200 else None

    def call(self, name: str, /, **document: object) -> dict[str, Any]:
        """Sends a call of the console."""
        console = Client(self.console_port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=150)
        status, _, body = console.request("POST", f"/-/api/{name}", None, json.dumps(document).encode())
        equal(status, 200, str(body[:300]))
        return dict(json.loads(body))

    def child(self, program: str) -> int:
        """Waits until a child of the server has become a program, and returns its id."""
        while not (found := self.shell(f"pgrep -x -P {self.server.process.pid} {program} || true")):
            time.sleep(0.02)
        return int(found)

    def thumbnail(self, name: str, size: str = "small") -> bytes | None:
        self.put(name, (self.folder / name).read_bytes())
        return self.ask(name, size)

    def expect(self, name: str, sides: tuple[int, int], colour: tuple[int, ...] = BROWN, size: str = "small") -> None:
        jpeg = self.thumbnail(name, size)
        true(jpeg, f"{name} has no {size} thumbnail")
        (self.folder / "answer.jpg").write_bytes(jpeg or b"")
        seen = self.shell("vipsheader -f width answer.jpg; vipsheader -f height answer.jpg; vips getpoint answer.jpg 0 0")
        width, height, *pixel = map(int, seen.split())
        equal((width, height), sides, f"the sides of {name}")
        true(all(abs(got - wanted) <= 10 for got, wanted in zip(pixel, colour, strict=True)), f"{name} is {pixel}, not {colour}")

    def command(self, *words: str) -> None:
        """Runs a command of the operator."""
        settings = {"HOLDALL_ACCESS_KEY": holdall.ACCESS_KEY, "HOLDALL_SECRET_KEY": holdall.SECRET_KEY,
                    "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}"}
        subprocess.run([self.server.program, *words], env=holdall.environment() | settings, stdout=subprocess.PIPE, check=True)

    def holds(self, folder: str, content: bytes) -> bool:
        """Returns whether a file below a folder has one of two pieces of the content. A block of the log can end within one."""
        files = [path.read_bytes() for path in (self.folder / folder).rglob("*") if path.is_file()]
        return any(piece in file for file in files for piece in (content[200:240], content[300:340]))

    def office(self, arguments: str) -> None:
        """Runs LibreOffice without a sandbox."""
        if missing := [name for name in ("lowriter", "localc", "loimpress", "pdftotext") if not shutil.which(name)]:
            raise checks.Skipped(f"needs {', '.join(missing)}")
        self.shell(f"soffice -env:UserInstallation=file://{self.folder}/profile --headless {arguments}")

    def read(self, name: str) -> tuple[str, int]:
        """Returns the text of a document's preview, and the number of its pictures with a width of 77 pixels."""
        pdf = self.thumbnail(name, "document")
        true(pdf, f"{name} has no preview")
        (self.folder / "answer.pdf").write_bytes(pdf or b"")
        return self.content_of("answer.pdf")

    def content_of(self, pdf: str) -> tuple[str, int]:
        return self.shell(f"pdftotext {pdf} -").decode(), len(re.findall(rb"image +77 ", self.shell(f"pdfimages -list {pdf}")))

    def doctor(self, subject: str = "thumbnails") -> tuple[int, list[str]]:
        """Returns the exit code, and the advice about a subject."""
        command = [*self.server.wrapper, self.server.program, "doctor", "--json", *self.server.volumes,
                   "--address", f"127.0.0.1:{self.server.port}", "--admin-address", f"127.0.0.1:{self.server.admin_port}"]
        done = subprocess.run(command, env=holdall.environment() | self.server.settings, capture_output=True, check=False)
        return done.returncode, [line for line in json.loads(done.stdout)["advice"] if line.startswith(subject)]


@contextlib.contextmanager
def gallery(*wrapper: str) -> Iterator[Gallery]:
    if missing := [name for name in ("vips", "ffmpeg", "exiftool", "strace", "cc") if not shutil.which(name)]:
        raise checks.Skipped(f"needs {', '.join(missing)}")
    with tempfile.TemporaryDirectory(prefix="thumbnails-") as folder:
        site = Gallery(pathlib.Path(folder))
        shutil.copytree(SAMPLES, folder, dirs_exist_ok=True)
        site.server.wrapper = list(wrapper)
        try:
            site.server.start()
            if not wrapper and "Landlock is not available" in str(site.doctor()):
                raise checks.Skipped("needs a kernel with Landlock")
            site.put("", b"")
            yield site
        finally:
            site.server.kill()


@check("each format has a thumbnail of each size")
def formats(_: None) -> None:
    with gallery() as site:
        pictures, films = ["a.heic", "a.heif", "a.avif", "a.tif"], ["a.mp4", "a.mov", "a.m4v", "a.webm", "a.mkv"]
        for name in pictures:
            site.draw(name)
        site.shell(";".join(f"{FILM} {name}" for name in films))
        for name in pictures + films:
            site.expect(name, (569, 320))
            site.expect(name, (1280, 720), size="large")
        equal(site.doctor()[1], [], "the advice")


@check("colour profiles are applied")
def colours(_: None) -> None:
    with gallery() as site:
        site.draw("a.png")
        for name in ("p3.jpg", "p3.png", "p3.tif", "p3.heic", "cmyk.jpg", "cmyk.tif"):
            site.shell(f"vips icc_transform a.png {name} {name.split('.')[0]} --input-profile srgb")
            site.expect(name, (569, 320))
        # A wrong white point changes blue most.
        site.shell("vips linear a.png blue.png '0 0 0' '40 40 200' --uchar")
        for name in ("blue.tif", "blue.heic", "blue.avif"):
            site.shell(f"vips copy blue.png {name}")
            site.expect(name, (569, 320), (40, 40, 200))


@check("photos and films are turned, and lose their location")
def metadata(_: None) -> None:
    with gallery() as site:
        site.shell(f"{FILM} a.mov; exiftool -q -Rotation=90 a.mov")
        for name in ("a.jpg", "a.tif", "a.heic"):
            site.draw(name)
        site.shell("exiftool -q -n -Orientation=6 a.jpg a.tif")
        for name in ("a.jpg", "a.tif", "a.heic", "a.mov"):
            site.shell(f"exiftool -q -GPSLatitude=48.1 -XMP:City=Ulm {name}")
            site.expect(name, (569, 320) if name == "a.heic" else (320, 569))
            places = [bool(site.shell(f"exiftool -location:all {file}")) for file in (name, "answer.jpg")]
            equal(places, [True, False], f"a location in {name} and in its thumbnail")
            link = site.call("share-links", bucket="photos", key=name, access="read")
            keys = site.call("share-links-open", token=link["token"])["credentials"]
            for size in ("small", "large", "full"):
                visitor, query = Client(site.console_port, keys["id"], keys["secret"]), {"bucket": "photos", "key": name, "size": size}
                status, _, jpeg = visitor.request("GET", "/-/thumbnail", query, b"", {"x-amz-security-token": keys["token"]})
                (site.folder / "answer.jpg").write_bytes(jpeg)
                equal((status, site.shell("exiftool -exif:all -xmp:all -location:all answer.jpg")), (200, b""), f"{name}, {size}, for a visitor")


@check("each format has its capture date, also after a file that exhausts the parser")
def capture_dates(_: None) -> None:
    with gallery() as site:
        pictures, films = ["a.jpg", "a.heic", "a.avif", "a.tif", "a.png", "a.webp"], ["b.mp4", "b.mov", "b.m4v", "b.webm", "b.mkv"]
        for name in pictures:
            site.draw(name, 64, 48)
        site.shell(f"exiftool -q -m '-EXIF:DateTimeOriginal=2001:09:09 01:46:40' {' '.join(pictures)}")
        (site.folder / "comment").write_text("a" * 190_000)
        site.shell("exiftool -q -m '-EXIF:UserComment<=comment' -o long.heic a.heic; "
                   "exiftool -q -m -EXIF:DateTimeOriginal= '-EXIF:ModifyDate=2001:09:09 01:46:40' -o modified.heic a.heic")
        pictures += ["long.heic", "modified.heic"]
        for name in films:
            # The header of the MOV follows some MB of frames.
            site.shell(f"{FILM} -metadata creation_time=2001-09-09T01:46:40Z {'-c:v rawvideo -pix_fmt uyvy422' * ('mov' in name)} {name}")
        for name in pictures + films:
            site.put(name, (site.folder / name).read_bytes())
        # A thousand directories that overlap, with 65,535 entries each.
        pointers = b"".join(struct.pack("<HHII", 0x8769, 4, 1, 12_014 + 12 * number) for number in range(1000))
        site.put("c.tif", b"II*\0\x08\0\0\0\xe8\x03" + pointers + bytes(4) + b"\xff" * 900_000, {"x-amz-meta-mtime": "5"})
        within, after = {"bucket": "photos", "folder": ""}, None
        while after := site.call("files/capture-dates", within=within, after=after)["next"]:
            pass
        page = site.call("files/timeline", within=within)
        expected = {name: (10**9, 120 if name in films else None) for name in pictures + films} | {"c.tif": (5, None)}
        equal(({item["key"]: (item["taken"], item["duration"]) for item in page["entries"]}, page["pending"]), (expected, False))


@check("a program that is killed from outside does not mark its file as bad")
def killed(_: None) -> None:
    with gallery() as site, concurrent.futures.ThreadPoolExecutor(1) as pool:
        site.shell("echo 'int main(void) { for (;;); }' | cc -o ffmpeg -x c -")
        console = Client(site.console_port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        for key in ("once", "often"):
            site.put(key, (SAMPLES / "grey.mp4").read_bytes())
        for key, number, status in (("once", signal.SIGKILL, 503), ("often", signal.SIGTERM, 503), ("often", signal.SIGKILL, 503),
                                    ("often", signal.SIGKILL, 400)):
            reply = pool.submit(console.request, "GET", "/-/thumbnail", {"bucket": "photos", "key": key, "size": "small"})
            os.kill(site.child("ffmpeg"), number)
            equal(reply.result()[0], status, f"{key} after {number.name}")
        (site.folder / "ffmpeg").unlink()
        equal([bool(site.ask(key)) for key in ("once", "often")], [True, False])
        site.server.kill()
        site.server.start()
        true(site.ask("often"), "the thumbnail after a restart")


@check("a document does not wait for pictures, and no thumbnail is made for a request that was cancelled in the queue")
def queue(_: None) -> None:
    with gallery() as site, concurrent.futures.ThreadPoolExecutor(1) as pool:
        site.office("--version")
        site.shell("echo 'unsigned sleep(unsigned); int main(void) { sleep(600); }' | cc -o ffmpeg -x c -")
        site.server.kill()
        # With one processor, the server makes one thumbnail at a time.
        site.server.wrapper = ["taskset", "-c", str(min(os.sched_getaffinity(0)))]
        site.server.start()
        for key, sample in (("endless", "grey.mp4"), ("cancelled", "grey.mp4"), ("picture", "grey.heic"), ("document", "sample.odt")):
            site.put(key, (SAMPLES / sample).read_bytes())
        patient, impatient = (Client(site.console_port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=limit) for limit in (150, 2))
        endless = pool.submit(patient.request, "GET", "/-/thumbnail", {"bucket": "photos", "key": "endless", "size": "small"})
        child = site.child("ffmpeg")
        true(site.ask("document", "document") and not endless.done(), "the document comes before the film")
        with contextlib.suppress(Interrupted):
            impatient.request("GET", "/-/thumbnail", {"bucket": "photos", "key": "cancelled", "size": "small"})
        impatient.connection.close()
        os.kill(child, signal.SIGTERM)
        true(site.ask("picture"), "the picture behind the cancelled film")


@check("a long film has a still, wherever its index is, and a picture of that size has none")
def long_films(_: None) -> None:
    with gallery() as site:
        site.shell(f"{FFMPEG} -f lavfi -i color=0xa05028:s=1280x720:d=2 -c:v rawvideo -pix_fmt uyvy422 end.mov;"
                   f"{FFMPEG} -i end.mov -c copy -movflags faststart start.mov; {FFMPEG} -i end.mov -c copy a.mkv")
        for name in ("end.mov", "start.mov", "a.mkv"):
            true((site.folder / name).stat().st_size > 64 << 20, "the film is too short")
            site.expect(name, (569, 320))
        site.draw("a.tif", 5000, 5000)
        equal(site.thumbnail("a.tif"), None)


@check("a machine with 512 MiB shows photos of 24 and 200 megapixels")
def small_machine(_: None) -> None:
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode:
        raise checks.Skipped("needs root, for a private /proc/meminfo")
    with tempfile.NamedTemporaryFile(buffering=0) as memory:
        memory.write(b"MemTotal: 524288 kB\nMemAvailable: 524288 kB\n")
        with gallery("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /proc/meminfo && exec "$@"', memory.name) as site:
            for sides, large in (((5712, 4284), (2048, 1536)), ((16320, 12240), (2048, 1536))):
                site.draw("a.jpg", *sides)
                site.expect("a.jpg", (427, 320))
                site.expect("a.jpg", large, size="large")
            # A progressive JPEG needs all its coefficients in memory. That failure must not bind a larger machine.
            site.draw("b.jpg[interlace,no_subsample]", 6000, 4500)
            equal(site.thumbnail("b.jpg"), None)
            site.server.kill()
            memory.seek(0)
            memory.write(b"MemTotal: 8388608 kB\nMemAvailable: 8388608 kB\n")
            site.server.start()
            true(site.ask("b.jpg"), "there is no thumbnail with more memory")


@check("a playlist or picture gets no other file and no server into its thumbnail")
def references(_: None) -> None:
    with gallery() as site, socket.create_server(("127.0.0.1", 0)) as listener:
        site.shell(f"{FILM} secret.ts")
        site.draw("secret.png")
        for base in (f"file://{site.folder}", f"http://127.0.0.1:{listener.getsockname()[1]}"):
            picture = f'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><image href="{base}/secret.png"/></svg>'
            playlist = f"#EXTM3U\n#EXT-X-TARGETDURATION:1\n#EXTINF:1,\n{base}/secret.ts\n#EXT-X-ENDLIST\n"
            # The last two begin like a HEIC and a film, so they reach the programs.
            for text in (picture, playlist, f"ffconcat version 1.0\nfile {base}/secret.ts\n",
                         f"<!--ftypheic-->{picture}", f"####ftypisom\n{playlist}"):
                site.put("a.mp4", text.encode())
                equal(site.ask("a.mp4"), None, text)
        equal(select.select([listener], [], [], 0)[0], [], "the connections")


@check("a program can use nothing but its input")
def sandbox(_: None) -> None:
    with gallery() as site, socket.create_server(("127.0.0.1", 0)) as listener:
        port, secret = listener.getsockname()[1], f'"{site.folder}/grey.heic"'
        for attempt in ("1", f"open({secret}, O_RDONLY) >= 0", f"open({secret}, O_WRONLY) >= 0", f"!chmod({secret}, 0600)",
                        f"!truncate({secret}, 1)", f"reaches(SOCK_STREAM, {port})", f"reaches(SOCK_DGRAM, {port})",
                        f"!kill({site.server.process.pid}, 0)", "forks()", "limit.rlim_max > 15", "!setrlimit(RLIMIT_CPU, &limit)",
                        "mmap(0, 800 << 20, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED"):
            print(attempt)
            free = site.shell(f"cc -o ffmpeg '-DATTEMPT={attempt}' '{HERE}/curious.c'; ./ffmpeg")
            equal(tuple(free[54:57]), WHITE, "the answer without a sandbox")
            site.expect("grey.mp4", (1, 1), WHITE if attempt == "1" else BLACK)


@check("the picture of a program that has lacked memory is discarded, and its file is not marked as bad")
def short_of_memory(_: None) -> None:
    with gallery() as site:
        site.shell(f"""cc -o ffmpeg '-DATTEMPT=write(2, "out of memory", 13) > 0' '{HERE}/curious.c'""")
        equal(site.thumbnail("grey.mp4"), None)
        (site.folder / "ffmpeg").unlink()
        site.server.kill()
        site.server.start()
        true(site.ask("grey.mp4"), "there is no thumbnail after a restart")


@check("an endless program is ended, and its file is not tried again")
def endless(_: None) -> None:
    with gallery() as site:
        site.shell("echo 'int main(void) { for (;;); }' | cc -o ffmpeg -x c -")
        equal(site.thumbnail("grey.mp4"), None)
        (site.folder / "ffmpeg").unlink()
        equal(site.ask("grey.mp4"), None, "the second answer")
        site.server.kill()
        site.server.start()
        equal(site.ask("grey.mp4"), None, "the answer after a restart")
        true(site.thumbnail("grey.mp4"), "a new version is tried")


@check("without the programs or their sandbox, JPEG works and the doctor gives advice")
def missing_parts(_: None) -> None:
    def without(call: str) -> list[str]:
        return ["strace", "-f", "-o", os.devnull, "-e", f"trace={call}", "-e", f"inject={call}:error=ENOSYS"]

    for wrapper, words in ((["env", "PATH="], "is not installed"), (without("landlock_create_ruleset"), "Landlock is not"),
                           (without("seccomp"), "only in a sandbox")):
        with gallery(*wrapper) as site:
            site.draw("a.jpg")
            site.expect("a.jpg", (569, 320))
            equal([site.thumbnail("grey.heic"), site.thumbnail("grey.mp4")], [None, None])
            code, advice = site.doctor()
            equal([words in line for line in advice], [True, True], str(advice))
            equal(site.thumbnail("sample.odt", "document"), None)
            equal([words in line for line in site.doctor("previews")[1]], [True] * 3, "the advice for documents")
            site.server.wrapper = []
            equal(code, site.doctor()[0], "the exit code")
            site.server.kill()
            site.server.start()
            true(site.ask("grey.heic"), "the lack of a program is not stored")


@check("previews survive a kill, are encrypted like their files, and are in no backup")
def stored(_: None) -> None:
    with gallery() as site:
        site.put("secret", (SAMPLES / "grey.mp4").read_bytes(), {"x-amz-server-side-encryption": "AES256"})
        first = site.ask("secret") or b""
        true(first and not site.holds("data", first), "the preview of an encrypted file")
        equal(site.thumbnail("grey.mp4"), first)
        true(site.holds("data", first), "the preview of a plain file")
        site.server.kill()
        site.server.settings["PATH"] = ""
        site.server.start()
        equal([site.ask("secret"), site.ask("grey.mp4")], [first, first], "the previews without ffmpeg")
        site.command("backup", "create", str(site.folder / "backup"))
        site.server.kill()
        site.server.volumes = [str(site.folder / "restored")]
        site.command("backup", "restore", str(site.folder / "backup"), *site.server.volumes)
        site.server.start()
        equal(site.ask("grey.mp4"), None, "the preview after a restore")


@check("damaged previews in the only replica of the metadata stop no commit, no backup and no start")
def damaged_previews(_: None) -> None:
    with gallery() as site:
        site.shell("vips gaussnoise noise.jpg 48 48")
        first, data = site.thumbnail("noise.jpg") or b"", site.folder / "data"
        site.server.stop()
        site.server.start()
        site.server.stop()
        [file] = [path for path in data.glob("meta/*.*") if first[-50:-10] in path.read_bytes()]
        file.write_bytes(file.read_bytes().replace(first[-50:-10], bytes(40)))
        # Each start adds a table, and four of them cause a compaction.
        for _start in range(6):
            site.server.start()
            site.put("other", b"a")
            site.server.stop()
        site.server.start()
        site.command("backup", "create", str(site.folder / "backup"))
        equal(site.ask("noise.jpg"), first)


@check("the operator lets the server try bad files again")
def retry(_: None) -> None:
    with gallery() as site:
        site.shell("cp /bin/false ffmpeg")
        equal(site.thumbnail("grey.mp4"), None)
        (site.folder / "ffmpeg").unlink()
        equal(site.ask("grey.mp4"), None)
        site.command("job", "start", "previews")
        while not site.ask("grey.mp4"):
            time.sleep(0.1)


@check("HEIC and TIFF have a full size")
def full_size(_: None) -> None:
    with gallery() as site:
        for name, sides, full in (("a.heic", (4032, 3024), (4032, 3024)), ("a.tif", (6000, 3000), (4096, 2048))):
            site.draw(name, *sides)
            site.expect(name, full, size="full")


@check("the apps of Nextcloud get previews by path and by number")
def apps(_: None) -> None:
    with gallery() as site:
        def send(path: str, method: str = "GET", body: str = "", secret: str = holdall.SECRET_KEY) -> tuple[int, bytes]:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", site.webdav_port)) as connection:
                password = base64.b64encode(f"{holdall.ACCESS_KEY}:{secret}".encode()).decode()
                connection.request(method, path, body, {"authorization": f"Basic {password}", "depth": "1"})
                reply = connection.getresponse()
                return reply.status, reply.read()

        site.draw("a.jpg")
        site.put("a/海 1.JPG", (site.folder / "a.jpg").read_bytes())
        site.put("a/note.txt", b"note")
        wanted = '<fileid xmlns="http://owncloud.org/ns"/><has-preview xmlns="http://nextcloud.org/ns"/>'
        listing = send("/remote.php/webdav/photos/a", "PROPFIND", f'<propfind xmlns="DAV:"><prop>{wanted}</prop></propfind>')[1]
        [number] = re.findall(r"(\d+)</oc:fileid><nc:has-preview>true", listing.decode())
        path = "photos/a/%E6%B5%B7%201.JPG"
        for side, size in ((256, "small"), (1024, "large")):
            for address in (f"core/preview.png?file=/{path}&x={side}&y={side}&a=1", f"apps/files/api/v1/thumbnail/{side}/{side}/{path}",
                            f"core/preview?fileId={number}&x={side}&y={side}"):
                true(send(f"/index.php/{address}") == (200, site.ask("a/海 1.JPG", size)), address)
                equal(send(f"/index.php/{address}", secret="wrong")[0], 401)
        for query, status in (("?fileId=1", 404), ("?fileId=x", 400), (".png", 404), (".png?file=photos/a/note.txt", 404),
                              (".png?file=photos/../a", 400), (f"?fileId={number}&x=wide", 400)):
            equal(send(f"/index.php/core/preview{query}")[0], status, query)


@check("documents of each format have a preview, and damaged ones have none")
def documents(_: None) -> None:
    with gallery() as site:
        for first, *others in (("odt", "docx", "doc", "rtf"), ("ods", "xlsx", "xls"), ("odp", "pptx", "ppt")):
            for ending in others:
                site.office(f"--convert-to {ending} sample.{first}")
            for ending in (first, *others):
                true("Sample" in site.read(f"sample.{ending}")[0], f"the text of {ending}")
        site.shell("head -c 2000 sample.docx > cut.docx")
        equal([site.thumbnail("cut.docx", "document"), site.thumbnail("grey.heic", "document"), site.thumbnail("sample.odt")], [None] * 3)
        equal(site.doctor("previews")[1], [], "the advice")


def with_small_shm(site: Gallery) -> Callable[[int], bytes]:
    """Restarts the server with a /dev/shm of 64 MiB. Returns a function that fills this many MiB of it."""
    if os.geteuid():
        raise checks.Skipped("needs root, to mount a small /dev/shm")
    # The folder of the gallery can be in the machine's /dev/shm.
    mount = 'mount -t tmpfs -o size=64m tmpfs "$0/shm"; mkdir -p "$0/shm/${0#/dev/shm/}"; mount --bind "$0" "$0/shm/${0#/dev/shm/}"'
    site.server.kill()
    (site.folder / "shm").mkdir()
    site.server.wrapper = ["unshare", "--mount", "sh", "-ec", f'{mount}; mount --rbind "$0/shm" /dev/shm; exec "$@"', str(site.folder)]
    site.server.start()
    return lambda size: site.shell(f"nsenter --mount --target {site.server.process.pid} dd if=/dev/zero of=/dev/shm/filler bs=1M count={size}")


def preview_status(site: Gallery, name: str) -> int:
    site.put(name, (site.folder / name).read_bytes())
    console = Client(site.console_port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=150)
    return int(console.request("GET", "/-/thumbnail", {"bucket": "photos", "key": name, "size": "document"})[0])


@check("a lack of temporary space fails a conversion, and is not taken for a property of the document")
def crowded(_: None) -> None:
    with gallery() as site:
        fill = with_small_shm(site)
        with zipfile.ZipFile(SAMPLES / "sample.odt") as sample, zipfile.ZipFile(site.folder / "picture.odt", "w") as document:
            site.shell("vips gaussnoise noise.png 2000 1500 --sigma 60")
            frame = '<draw:frame svg:width="9cm" svg:height="9cm"><draw:image xlink:href="Pictures/noise.png"/></draw:frame></text:p>'
            entry = '<manifest:file-entry manifest:full-path="Pictures/noise.png" manifest:media-type="image/png"/></manifest:manifest>'
            for member in sample.namelist():
                document.writestr(member, sample.read(member).replace(b"</text:p>", frame.encode()).replace(b"</manifest:manifest>", entry.encode()))
            document.write(site.folder / "noise.png", "Pictures/noise.png")
        # There is no room for the directory, for the document of 3 MB, and for its unpacked picture.
        for size in (64, 62, 60):
            fill(size)
            equal(preview_status(site, "picture.odt"), 503, f"with {size} MiB in use")
        true("/dev/shm is too small" in (site.folder / "log").read_text(), "the log names no cause")
        fill(0)
        site.read("picture.odt")
        equal(site.shell("pdfimages -list answer.pdf").count(b" image "), 1, "the pictures when there is room")


@check("a write that finds no space fails a conversion, however soon the space is free again")
def crowded_for_a_moment(_: None) -> None:
    with gallery() as site:
        site.shell("mkdir program; echo text > program/soffice; ln -s program/soffice")
        site.shell(f"cc -shared -fPIC -o program/libmergedlo.so '-DATTEMPT=overflows()' '{HERE}/curious_office.c'")
        fill = with_small_shm(site)
        for size, status in ((60, 503), (0, 200)):
            fill(size)
            equal(preview_status(site, "sample.odt"), status, f"with {size} MiB in use")


@check("a conversion that is stopped and continued does not mark its document as bad")
def stopped_conversion(_: None) -> None:
    with gallery() as site, concurrent.futures.ThreadPoolExecutor(1) as pool:
        site.office("--convert-to docx sample.odt")
        status = pool.submit(preview_status, site, "sample.docx")
        while not status.done():
            site.shell(f"for signal in STOP CONT; do pkill -$signal -P {site.server.process.pid} || true; done")
        true(status.result() in (200, 503) and site.ask("sample.docx", "document"), f"the status was {status.result()}")


@check("a document gets no other file and no server into its preview")
def linked_documents(_: None) -> None:
    with gallery() as site, socket.create_server(("127.0.0.1", 0)) as listener:
        site.draw("secret.png", 77, 77)
        site.shell("echo Confidential > secret.txt")
        for name, base in (("file.odt", f"file://{site.folder}"), ("http.odt", f"http://127.0.0.1:{listener.getsockname()[1]}")):
            links = (f'<draw:frame svg:width="3cm" svg:height="3cm"><draw:image xlink:href="{base}/secret.png"/></draw:frame></text:p>'
                     f'<text:section text:name="a"><text:section-source xlink:href="{base}/secret.txt"/><text:p/></text:section>')
            with zipfile.ZipFile(SAMPLES / "sample.odt") as sample, zipfile.ZipFile(site.folder / name, "w") as linked:
                for member in sample.namelist():
                    linked.writestr(member, sample.read(member).replace(b"</text:p>", links.encode()))
        site.office("--convert-to pdf file.odt")
        equal(site.content_of("file.pdf")[1], 1, "the pictures without a sandbox")
        for name in ("file.odt", "http.odt"):
            text, pictures = site.read(name)
            equal(("Sample" in text, "Confidential" in text, pictures), (True, False, 0), name)
        equal(select.select([listener], [], [], 0)[0], [], "the connections")


@check("the library of LibreOffice can change only its scratch directory, which is bounded and deleted")
def office_sandbox(_: None) -> None:
    with gallery() as site, socket.create_server(("127.0.0.1", 0)) as listener:
        site.shell("mkdir program; echo text > program/soffice; ln -s program/soffice")
        secret, readable = f'"{site.folder}/grey.heic"', f'"{site.folder}/program/soffice"'

        def answer(attempt: str) -> list[str]:
            site.shell(f"cc -shared -fPIC -o program/libmergedlo.so '-DATTEMPT={attempt}' '{HERE}/curious_office.c'")
            return (site.thumbnail("sample.odt", "document") or b"").decode().split()

        outcome, scratch, _end = answer(f'open("new", O_CREAT | O_RDWR, 0600) >= 0 && open({readable}, O_RDONLY) >= 0')
        equal((outcome, os.path.exists(scratch)), ("1", False))
        for attempt in (f"open({secret}, O_RDONLY) >= 0", f"open({readable}, O_WRONLY) >= 0", f"open({readable}, O_TRUNC) >= 0",
                        f"!unlink({secret})", f'!rename({secret}, "new")', f'!link({secret}, "new")', f"!chmod({secret}, 0600)",
                        f'!mkdir("{site.folder}/new", 0700)', f"reaches(SOCK_STREAM, {listener.getsockname()[1]})",
                        "socket(AF_UNIX, SOCK_STREAM, 0) >= 0", "forks()", f"!kill({site.server.process.pid}, 0)"):
            equal(answer(attempt)[:1], ["0"], attempt)
        # LibreOffice would go on after a failed allocation, and leave a picture out.
        equal(answer("mmap(0, 800 << 20, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED"), [])
        true("needs more memory" in (site.folder / "log").read_text(), "the log names no cause")
        equal(answer("fills()"), [])


if __name__ == "__main__":
    checks.main("thumbnails", None)

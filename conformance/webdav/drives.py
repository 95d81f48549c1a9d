"""Mounts the drive of a person, with the programs that Linux has for WebDAV."""

import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable
from collections.abc import Iterator

from checks import Skipped
from checks import true
from dav import Person
from dav import Site
from dav import program
from process import until


def mount_point(site: Site) -> pathlib.Path:
    """Returns a new directory for a mount."""
    if os.geteuid() != 0 or not os.path.exists("/dev/fuse"):
        raise Skipped("a mount needs root and FUSE")
    top = site.folder / f"mounted{next(site.numbers)}"
    top.mkdir()
    return top


@contextlib.contextmanager
def davfs2(site: Site, person: Person, setting: str = "") -> Iterator[pathlib.Path]:
    """Mounts with davfs2. By default, it uploads a file ten seconds after it is closed."""
    mount, top = program("mount.davfs"), mount_point(site)
    cache, settings = top.with_suffix(".cache"), top.with_suffix(".conf")
    cache.mkdir()
    shutil.chown(cache, group="davfs2")
    cache.chmod(0o775)
    # With its default buffer, davfs2 1.6 cannot read folders on recent kernels.
    settings.write_text(f"buf_size 64\n{setting}\ncache_dir {cache}\n")
    done = mount.run(f"{site.url}/dav/", str(top), "-o", f"conf={settings},username={person.name}", data=f"{person.app_password()}\n".encode())
    true(done.returncode == 0, done.stderr.decode())
    try:
        yield top
    finally:
        subprocess.run(["umount", top], check=True)
        until("the end of davfs2", lambda: not any(pathlib.Path("/var/run/mount.davfs").glob(f"*{site.folder.name}*")), 60)


@contextlib.contextmanager
def rclone(site: Site, person: Person) -> Iterator[pathlib.Path]:
    """Mounts with rclone and the cache that editors need. It uploads a file some seconds after it is closed."""
    command, top = program("rclone"), mount_point(site)
    secret = command("obscure", person.app_password()).strip()
    options = [f"--webdav-url={site.url}/dav", f"--webdav-user={person.name}", f"--webdav-pass={secret}", "--config=",
               "--vfs-cache-mode=writes", f"--cache-dir={top.with_suffix('.cache')}"]
    with subprocess.Popen([command.program, "mount", ":webdav:", str(top), *options]) as process:
        try:
            until("the mount", top.is_mount, 60)
            yield top
        finally:
            process.terminate()


MOUNTS: dict[str, Callable[[Site, Person], contextlib.AbstractContextManager[pathlib.Path]]] = {
    "davfs2": davfs2,
    "davfs2 without a delay": functools.partial(davfs2, setting="delay_upload 0"),
    "rclone": rclone,
}

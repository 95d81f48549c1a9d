#!/usr/bin/python3
"""Copies the objects of a Ceph pool to files, or back. It copies only what the other side lacks, because parts never change.
Only the object `deployment` does, so each backup copies it again.

    copy-pool.py save POOL FOLDER DELETED    files whose objects are gone move to the folder DELETED
    copy-pool.py restore POOL FOLDER...

It connects as client.holdall with /etc/ceph/ceph.conf, and needs Debian's package python3-rados.
"""

import os
import pathlib
import sys
import urllib.parse

import rados  # type: ignore[import-not-found]

# The name of a file until it is complete. No object gets this name, because `quote` escapes "#".
INCOMPLETE = "#incomplete"
# The only object that changes.
MARK = "deployment"


def save(pool: rados.Ioctx, folder: pathlib.Path, deleted: pathlib.Path) -> None:
    """Makes the folder a copy of the pool."""
    folder.mkdir(parents=True, exist_ok=True)
    unseen = set(os.listdir(folder)) - {INCOMPLETE}
    for item in pool.list_objects():
        name = urllib.parse.quote(item.key, safe="")
        if name in unseen:
            unseen.remove(name)
            if name != MARK:
                continue
        try:
            size, _ = pool.stat(item.key)
            content = pool.read(item.key, size) if size else b""
        except rados.ObjectNotFound:
            continue  # a server has deleted it since the listing
        with open(folder / INCOMPLETE, "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        (folder / INCOMPLETE).rename(folder / name)
    for name in unseen:
        deleted.mkdir(parents=True, exist_ok=True)
        (folder / name).rename(deleted / name)
    descriptor = os.open(folder, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def restore(pool: rados.Ioctx, folder: pathlib.Path) -> None:
    """Writes the files of the folder that the pool lacks."""
    for name in set(os.listdir(folder)) - {INCOMPLETE}:
        key = urllib.parse.unquote(name)
        try:
            pool.stat(key)
        except rados.ObjectNotFound:
            pool.write_full(key, (folder / name).read_bytes())


def main(words: list[str]) -> None:
    """Runs one of the two commands."""
    if not (words[:1] == ["save"] and len(words) == 4 or words[:1] == ["restore"] and len(words) >= 3):
        sys.exit(__doc__)
    folders = [pathlib.Path(word) for word in words[2:]]
    with rados.Rados(conffile="/etc/ceph/ceph.conf", rados_id="holdall") as cluster, cluster.open_ioctx(words[1]) as pool:
        if words[0] == "save":
            save(pool, *folders)
        else:
            for folder in folders:
                restore(pool, folder)


if __name__ == "__main__":
    main(sys.argv[1:])

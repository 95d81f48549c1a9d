"""Census of all part files: reads every copy and shard on every volume, and checks that each live object has all of them.

It reads the volumes and not the server. A GET only proves that one good copy exists; a census proves it for
all copies. For shards, it also computes the parity again. A pack counts as one blob, which is live while a live object is in it.
"""

import collections
import contextlib
import dataclasses
import hashlib
import os

from packs import members_of
from parts import part_paths
from parts import read_label
from parts import read_part
from parts import read_payload
from stripes import data_shards_for
from stripes import encode
from stripes import parse_name

# The default inline limit, without and with a parity.
INLINE_BYTES, INLINE_BYTES_WITH_PARITY = 64 * 1024, 4 * 1024
# How often the files are read at most, if some of them move to a pack meanwhile.
ATTEMPTS = 5


@dataclasses.dataclass
class Census:
    """Contents of the volumes."""

    files: dict  # volume -> number of part files
    octets: dict  # volume -> their bytes
    copies: collections.Counter  # good copies -> live blobs that have so many, and no shards
    stripes: collections.Counter  # (data shards, parity shards, good shards) -> live blobs
    damaged: list  # files of live blobs that are not whole
    differing: list  # blobs whose files are whole, but are unlike copies, or shards that do not fit together
    untidy: list  # live blobs in two forms, with a shard that exists twice, or with two shards on one volume
    orphans: int  # blobs that no live object needs: deleted ones and what a crash left
    absent: list  # live objects whose bytes are nowhere
    packed: int = 0  # live objects with bytes in a pack

    def full(self, replicas):
        """Returns whether each live blob has exactly the expected copies, or all shards with the same protection."""
        return (not (self.damaged or self.differing or self.untidy or self.absent) and set(self.copies) <= {replicas}
                and all(parity == replicas - 1 and good == data + parity for data, parity, good in self.stripes))

    def short(self):
        """Returns a summary in one line."""
        forms = [f"{number} × {copies} copies" for copies, number in sorted(self.copies.items())]
        forms += [f"{number} × {'' if good == data + parity else f'{good} of '}{data}+{parity}"
                  for (data, parity, good), number in sorted(self.stripes.items())]
        bad = [f"{len(what)} {name}" for name, what in
               [("damaged", self.damaged), ("differing", self.differing), ("untidy", self.untidy), ("absent", self.absent)] if what]
        forms += [f"{self.packed} objects in packs"] if self.packed else []
        files = "/".join(str(number) for number in self.files.values())
        return f"{', '.join(forms) or 'no blobs'}; files {files}{'; ' + ', '.join(bad) if bad else ''}"


@dataclasses.dataclass(frozen=True)
class File:
    """A part file as its name describes it."""

    volume: str
    path: str
    coding: object  # None for a copy
    index: int


def listing(volumes):
    """Returns the files of each blob."""
    by_blob = collections.defaultdict(list)
    for volume in volumes:
        for path in part_paths(volume):
            blob, coding, index = parse_name(os.path.basename(path))
            by_blob[blob].append(File(volume, path, coding, index))
    return dict(by_blob)


def protection(files):
    """Returns the number of copies that protect a blob as well as these files do; 0 if they are too few to read it."""
    by_coding = collections.defaultdict(set)
    for file in files:
        by_coding[file.coding].add(file.index if file.coding else file.volume)
    return max([0, *(len(found) - (coding.data - 1 if coding else 0) for coding, found in by_coding.items())])


def is_tidy(files):
    """Returns whether the files of a blob have one form, are on different volumes, and have no shard twice."""
    return (len({file.coding for file in files}) == 1 and len({file.volume for file in files}) == len(files)
            and (not files[0].coding or len({file.index for file in files}) == len(files)))


def take(volumes, objects, inline_limit=INLINE_BYTES):
    """Takes the census of volumes, and compares it with the (key, size, ETag) of all live objects of all buckets.

    All contents must be different, as in the drills: objects are matched with their blobs by MD5.
    """
    for _ in range(ATTEMPTS - 1):
        by_blob = listing(volumes)
        with contextlib.suppress(FileNotFoundError):
            taken = _take(volumes, by_blob, objects, inline_limit)
            if not (taken.absent or any(not os.path.exists(part.path) for part in taken.damaged)) or listing(volumes) == by_blob:
                return taken
    return _take(volumes, listing(volumes), objects, inline_limit)


def _take(volumes, by_blob, objects, inline_limit):
    parts = {file: read_part(file.path) for files in by_blob.values() for file in files}
    good = {blob: [file for file in files if not parts[file].fault] for blob, files in by_blob.items()}
    labels, holders = _contents({blob: [parts[file] for file in files] for blob, files in good.items() if files})
    holder = {blob: _best(found, good) for blob, found in holders.items()}
    blobs_of = _match(labels, {blob: good[holder[blob]] for blob in labels}, objects)
    needed = {holder[blob] for blobs in blobs_of.values() for blob in blobs}
    copies, stripes = collections.Counter(), collections.Counter()
    for blob in needed:
        if coding := next((file.coding for file in good[blob] if file.coding), None):
            stripes[coding.data, coding.parity, len({file.index for file in good[blob] if file.coding == coding})] += 1
        else:
            copies[len(good[blob])] += 1
    return Census(
        files={volume: sum(file.volume == volume for file in parts) for volume in volumes},
        octets={volume: sum(part.size for file, part in parts.items() if file.volume == volume) for volume in volumes},
        copies=copies, stripes=stripes,
        # A crash can leave torn files of blobs that no object refers to. A live blob without a good file is
        # reported as absent.
        damaged=[parts[file] for blob in needed for file in by_blob[blob] if parts[file].fault],
        differing=[blob for blob, files in good.items() if len({parts[file].digest for file in files if not file.coding}) > 1
                   or (blob in needed and not _shards_fit(files, parts))],
        untidy=[blob for blob in needed if not is_tidy(by_blob[blob])],
        orphans=len(by_blob) - len(needed),
        absent=[key for key, size, etag in objects if (key, etag) not in blobs_of and size > inline_limit],
        packed=sum(any(holder[blob] != blob for blob in blobs) for blobs in blobs_of.values()))


def _contents(good):
    """Returns a Part of each blob that is no pack, and the blobs whose files hold it: itself, or packs. `good` has the good Parts."""
    labels, holders = {}, collections.defaultdict(list)
    for blob, parts in good.items():
        for part in [member.part for member in members_of(parts)] if parts[0].members else parts[:1]:
            if not part.fault:
                labels[part.blob] = part
                holders[part.blob].append(blob)
    return labels, holders


def _best(holders, by_blob):
    """Returns the holder that counts: the one with the most protection, and of those the one that was written last.

    A blob has several from the start of a new pack until its old files are deleted, or after a crash has left that pack unfinished.
    """
    def written(blob):
        with contextlib.suppress(OSError):
            return min(os.stat(file.path).st_mtime_ns for file in by_blob[blob])
        return 0
    return holders[0] if len(holders) == 1 else max(holders, key=lambda blob: (protection(by_blob[blob]), written(blob)))


def _shards_fit(files, parts):
    """Returns whether the shards of a blob describe the same blob, hold its payload, and have the right parity."""
    for coding in {file.coding for file in files} - {None}:
        shards = {file.index: parts[file] for file in files if file.coding == coding}
        if len({(part.md5, part.length, part.table, part.bucket, part.key, part.members) for part in shards.values()}) > 1:
            return False
        if not set(range(coding.data)) <= set(shards):
            continue  # the count of shards shows this
        found = {index: read_payload(part.path) for index, part in shards.items()}
        payload = coding.join([found[index] for index in range(coding.data)])
        data = coding.split(payload)
        expected = data + encode(data, coding.parity)
        if not shards[0].describes(payload) or any(shard != expected[index] for index, shard in found.items()):
            return False
    return True


def _match(labels, by_blob, objects):
    """Returns the blobs of each (key, ETag) that has some. `labels` has a Part of each blob."""
    pieces, uploads = collections.defaultdict(list), collections.defaultdict(dict)
    # A part can have been sent twice. The attempt that failed has fewer files, so the last one counts.
    for blob in sorted(labels, key=lambda blob: protection(by_blob[blob])):
        label = labels[blob]
        if label.upload:
            uploads[label.upload][label.number] = (label.md5, blob)
        else:
            pieces[label.md5].append(blob)
    for numbers in uploads.values():
        chosen = [numbers[number] for number in sorted(numbers)]
        digest = hashlib.md5(b"".join(bytes.fromhex(md5) for md5, _ in chosen)).hexdigest()
        pieces[f"{digest}-{len(chosen)}"] = [blob for _, blob in chosen]
    return {(key, etag): blobs for key, _, etag in objects if (blobs := pieces.get(etag.strip('"')))}


@dataclasses.dataclass(frozen=True)
class Blob:
    """A live blob or pack as the names and the ends of its files describe it."""

    keys: tuple
    length: int
    files: list
    is_pack: bool = False
    is_moving: bool = False  # other files also hold some of its live content

    def holds(self, prefix):
        """Returns whether it has bytes of an object whose key begins like this."""
        return any(key.startswith(prefix) for key in self.keys)

    def is_whole(self, replicas):
        """Returns whether it has exactly the expected copies, or all shards with the same protection."""
        coding = self.files[0].coding
        return is_tidy(self.files) and protection(self.files) == replicas and (not coding or coding.parity == replicas - 1)

    def has_width(self, volumes, parity):
        """Returns whether all its files have the form of a new blob on this number of equal volumes."""
        wanted = data_shards_for(self.length, volumes, parity)
        return all((file.coding.data, file.coding.parity) == (wanted, parity) if file.coding else wanted == 1 for file in self.files)


def survey(volumes, objects):
    """Returns the live blobs. It reads no payload except once for each pack, so it is fast enough to follow a repair."""
    by_blob = listing(volumes)
    good = {blob: parts for blob, files in by_blob.items() if (parts := _labels(files))}
    labels, holders = _contents(good)
    holder = {blob: _best(found, by_blob) for blob, found in holders.items()}
    keys, moving = collections.defaultdict(list), set()
    for (key, _), blobs in _match(labels, {blob: by_blob[holder[blob]] for blob in labels}, objects).items():
        for blob in blobs:
            keys[holder[blob]].append(key)
            moving.update(holders[blob] if len(holders[blob]) > 1 else ())
    return [Blob(tuple(owners), good[blob][0].length, by_blob[blob], bool(good[blob][0].members), blob in moving)
            for blob, owners in keys.items()]


def _labels(files):
    """Returns the first good label of a blob, or all good labels of a pack."""
    good = (part for file in files if not (part := read_label(file.path)).fault)
    first = next(good, None)
    return [] if not first else [first, *good] if first.members else [first]


def shortage(volumes, objects, replicas):
    """Returns the number of live blobs with too few or too many files."""
    # A live blob has at least a quorum of copies. Fewer are the remains of an unacknowledged write, or of a deletion that the
    # fault has undone on one disk. The sweep deletes them after a day. If a live blob has lost so many, the server knows it.
    return sum(not blob.is_whole(replicas) and (len(blob.files) > replicas // 2 or bool(blob.files[0].coding))
               for blob in survey(volumes, objects))


def has_replaced_files(volumes: list[str]) -> bool:
    """Returns whether a member of a pack also has files of its own, or is in another pack."""
    by_blob = listing(volumes)
    labels = [[part for file in files if not (part := read_label(file.path)).fault] for files in by_blob.values()]
    blobs = [*by_blob, *(member.part.blob for parts in labels if parts and parts[0].members for member in members_of(parts))]
    return len(set(blobs)) < len(blobs)

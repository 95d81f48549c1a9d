"""Tests of the census: it must find each type of loss. The copies are the fixture of format 1, and the tests make the shards."""

import hashlib
import itertools
import os
import pathlib
import random
import shutil
import struct
import tempfile
import unittest
import zlib

import census
import packs
import stripes
from parts import FOOTER
from parts import block_table
from parts import part_paths
from parts import read_part

FIXTURE = pathlib.Path(__file__).resolve().parents[2] / "tests/fixtures/format-v1/disk0"
BLOB = "ab" * 16


class Parts(unittest.TestCase):
    """Damaged part files are detected."""

    def setUp(self):
        self.work = tempfile.TemporaryDirectory()
        self.addCleanup(self.work.cleanup)

    def test_complete_copy(self):
        parts = [read_part(path) for path in part_paths(FIXTURE)]
        self.assertGreater(len(parts), 5)
        self.assertEqual({part.fault for part in parts}, {None})
        self.assertTrue(all(part.bucket and part.key for part in parts))

    def test_every_bit_counts(self):
        source = part_paths(FIXTURE)[0]
        target = os.path.join(self.work.name, os.path.basename(source))
        data = pathlib.Path(source).read_bytes()
        for at in range(0, len(data), max(1, len(data) // 97)):
            pathlib.Path(target).write_bytes(data[:at] + bytes([data[at] ^ 16]) + data[at + 1:])
            self.assertIsNotNone(read_part(target).fault, f"byte {at} of {len(data)}")

    def test_truncated_extended_empty_or_misplaced_copies(self):
        source = part_paths(FIXTURE)[0]
        data = pathlib.Path(source).read_bytes()
        target = pathlib.Path(self.work.name) / os.path.basename(source)
        for damaged in (b"", data[:-1], data[:40], data + b"\0"):
            target.write_bytes(damaged)
            self.assertIsNotNone(read_part(target).fault)
        other = pathlib.Path(self.work.name) / ("0" * 32)
        other.write_bytes(data)
        self.assertIn("misplaced", read_part(other).fault)


class Counting(unittest.TestCase):
    """Three copies of the part files, with different types of loss."""

    def setUp(self):
        self.work = tempfile.TemporaryDirectory()
        self.addCleanup(self.work.cleanup)
        self.volumes = [os.path.join(self.work.name, str(number)) for number in range(3)]
        for volume in self.volumes:
            shutil.copytree(FIXTURE / "blobs", os.path.join(volume, "blobs"))
        parts = [read_part(path) for path in part_paths(FIXTURE)]
        self.objects = [(part.key, part.size, f'"{part.md5}"') for part in parts if not part.upload]

    def take(self):
        return census.take(self.volumes, self.objects, inline_limit=0)

    def victim(self, volume):
        blob = min(path for path in part_paths(self.volumes[volume]) if not read_part(path).upload)
        return pathlib.Path(blob)

    def test_all_copies(self):
        taken = self.take()
        self.assertTrue(taken.full(3), taken.short())
        self.assertEqual(census.shortage(self.volumes, self.objects, 3), 0)

    def test_missing(self):
        self.victim(1).unlink()
        self.assertEqual(self.take().copies[2], 1)
        self.assertFalse(self.take().full(3))
        self.assertEqual(census.shortage(self.volumes, self.objects, 3), 1)

    def test_remains_of_a_deletion(self):
        deleted = self.victim(0).name
        for volume in range(2):
            next(pathlib.Path(self.volumes[volume]).rglob(deleted)).unlink()
        self.assertEqual(census.shortage(self.volumes, self.objects, 3), 0)

    def test_damaged(self):
        victim = self.victim(2)
        data = victim.read_bytes()
        victim.write_bytes(bytes([data[0] ^ 1]) + data[1:])
        self.assertEqual(len(self.take().damaged), 1)
        self.assertFalse(self.take().full(3))

    def test_blob_without_any_copy(self):
        for volume in range(3):
            self.victim(volume).unlink()
        self.assertEqual(len(self.take().absent), 1)
        self.assertFalse(self.take().full(3))

    def test_unreferenced_blobs_are_no_fault(self):
        self.objects.pop()
        self.victim(0)
        self.assertTrue(self.take().full(3))
        self.assertGreaterEqual(self.take().orphans, 1)


class Shards(unittest.TestCase):
    """A blob of 4+2 shards with an incomplete last stripe, on six of seven volumes."""

    coding = stripes.Coding(4, 2, 2)
    payload = random.Random(1).randbytes(1_200_000)

    def setUp(self):
        work = self.enterContext(tempfile.TemporaryDirectory())
        self.volumes = [os.path.join(work, str(number)) for number in range(7)]
        self.objects = [("key", len(self.payload), hashlib.md5(self.payload).hexdigest())]
        data = self.coding.split(self.payload)
        self.shards = data + stripes.encode(data, 2)
        self.paths = [self.write(index, index, shard) for index, shard in enumerate(self.shards)]

    def tail(self, payload, kind, owner):
        table = block_table(payload)
        footer = FOOTER.pack(b"HOLDPART", *kind, 65536, bytes.fromhex(BLOB), len(payload), len(owner), zlib.crc32(table + owner),
                             hashlib.md5(self.payload).digest(), 0, 0, 0)[:-4]
        return table + owner + footer + struct.pack("<I", zlib.crc32(footer))

    def write(self, volume, index, payload):
        """Writes a shard with right checksums, or a copy if the index is None."""
        tail = self.tail(self.payload, (1, 0, 0), b"\1\1\1b\3key\0")
        path = pathlib.Path(self.volumes[volume], "blobs/ab", BLOB if index is None else f"{BLOB}.4-2-2.{index}")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(payload + (tail if index is None else self.tail(payload, (2, 1, index), bytes([4, 2, 2]) + tail)))
        return path

    def expect(self, summary, shortage):
        taken = census.take(self.volumes, self.objects)
        self.assertRegex(taken.short(), summary)
        self.assertFalse(taken.full(3))
        self.assertEqual(census.shortage(self.volumes, self.objects, 3), shortage)

    def test_the_parity_is_that_of_isa_l(self):
        lines = [line.split() for line in (FIXTURE.parents[1] / "erasure/isa-l.txt").read_text().splitlines() if line[0] != "#"]
        self.assertEqual(len(lines), 28)
        for data, parity, *texts in lines:
            shards = [bytes.fromhex(text) for text in texts]
            self.assertEqual(stripes.encode(shards[:int(data)], int(parity)), shards[int(data):])

    def test_all_shards(self):
        taken = census.take(self.volumes, self.objects)
        self.assertTrue(taken.full(3), taken.short())
        self.assertFalse(taken.full(2))
        (blob,) = census.survey(self.volumes, self.objects)
        self.assertTrue(blob.is_whole(3) and blob.has_width(6, 2))
        self.assertFalse(blob.has_width(5, 2) or blob.has_width(6, 0))

    def test_missing_shards(self):
        for left, path in zip((5, 4, 3), reversed(self.paths)):
            path.unlink()
            self.expect(f"1 × {left} of 4.2", 1)
        self.assertEqual(census.protection(census.listing(self.volumes)[BLOB]), 0)

    def test_damaged_shard(self):
        self.paths[4].write_bytes(b"x" + self.paths[4].read_bytes()[1:])
        self.expect("1 damaged", 0)

    def test_wrong_bytes_with_right_checksums(self):
        for index in (1, 5):
            for wrong in (bytes([self.shards[index][0] ^ 1]) + self.shards[index][1:], self.shards[index] + b"\0"):
                self.write(index, index, wrong)
                self.expect("1 differing", 0)
            self.write(index, index, self.shards[index])

    def test_shard_under_another_index(self):
        self.paths[5].write_bytes(self.paths[4].read_bytes())
        self.expect("1 damaged", 0)

    def test_two_shards_on_one_volume(self):
        self.paths[5].unlink()
        self.write(0, 5, self.shards[5])
        self.expect("1 untidy", 1)

    def test_remains_of_a_move_or_of_a_recoding(self):
        for index, payload in ((2, self.shards[2]), (None, self.payload)):
            path = self.write(6, index, payload)
            self.expect("1 untidy", 1)
            path.unlink()


class Packs(unittest.TestCase):
    """A pack of 4+2 shards with two live members and a deleted one."""

    coding = stripes.Coding(4, 2, 2)

    def setUp(self):
        work, source = self.enterContext(tempfile.TemporaryDirectory()), random.Random(self.id())
        self.volumes = [os.path.join(work, str(number)) for number in range(6)]
        self.bodies = {f"{number:032x}": source.randbytes(400_000) for number in range(3)}
        self.objects = [(blob, len(body), hashlib.md5(body).hexdigest()) for blob, body in self.bodies.items()][1:]

    def tail(self, blob, payload, owner, kind=(1, 0, 0)):
        table, md5 = block_table(payload), hashlib.md5(payload).digest() if blob in self.bodies else bytes(16)
        footer = FOOTER.pack(b"HOLDPART", *kind, 65536, bytes.fromhex(blob), len(payload), len(owner), zlib.crc32(table + owner),
                             md5, 0, 0, 0)[:-4]
        return table + owner + footer + struct.pack("<I", zlib.crc32(footer))

    def write(self, pack=BLOB, is_batch=False, spoil=lambda body: body):
        """Writes the pack with right checksums, and returns its paths."""
        tails = {blob: self.tail(blob, body, b"\1\1\1b\3key\0") for blob, body in self.bodies.items()}
        payload = b"".join([*(spoil(body) + tails[blob] for blob, body in self.bodies.items()),
                            *(packs.ENTRY.pack(bytes.fromhex(blob), len(body), len(tails[blob])) for blob, body in self.bodies.items())])
        tail, data = self.tail(pack, payload, b"\x81\3\0\0\0"), self.coding.split(payload)
        files = [(pack, payload + tail)] * 3 if is_batch else [
            (f"{pack}.4-2-2.{index}", shard + self.tail(pack, shard, bytes([4, 2, 2]) + tail, (2, 1, index)))
            for index, shard in enumerate(data + stripes.encode(data, 2))]
        paths = [pathlib.Path(volume, "blobs", pack[:2], name) for volume, (name, _) in zip(self.volumes, files)]
        for path, (_, content) in zip(paths, files):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
        return paths

    def take(self):
        return census.take(self.volumes, self.objects)

    def test_any_four_shards_are_enough(self):
        data = [bytes([number, 7, 255 - number]) for number in range(4)]
        for shards in itertools.combinations(enumerate(data + stripes.encode(data, 2)), 4):
            self.assertEqual(stripes.decode(dict(shards), 4), data)

    def test_whole_pack(self):
        self.write()
        self.assertTrue(self.take().full(3))
        self.assertIn("1 × 4+2, 2 objects in packs", self.take().short())
        (blob,) = census.survey(self.volumes, self.objects)
        self.assertEqual((len(blob.keys), blob.is_pack, blob.is_moving), (2, True, False))

    def test_missing_and_damaged_data_shards(self):
        paths = self.write()
        paths[0].unlink()
        paths[1].write_bytes(bytes(8) + paths[1].read_bytes()[8:])
        self.assertEqual(census.shortage(self.volumes, self.objects, 3), 1)
        self.assertRegex(self.take().short(), "4 of 4.2.*1 damaged$")

    def test_too_few_shards(self):
        for path in self.write()[:3]:
            path.unlink()
        self.assertEqual(len(self.take().absent), 2)

    def test_wrong_members_in_a_sound_pack(self):
        self.write(spoil=lambda body: body[::-1])
        self.assertEqual(len(self.take().absent), 2)

    def test_unfinished_pack_beside_its_source(self):
        self.write("cd" * 16, is_batch=True)
        self.write()[5].unlink()
        self.assertTrue(self.take().full(3))
        self.assertEqual((self.take().copies, self.take().orphans), ({3: 1}, 1))
        self.assertTrue(census.survey(self.volumes, self.objects)[0].is_moving)


if __name__ == "__main__":
    unittest.main()

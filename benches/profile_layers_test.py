"""Tests of profile_layers.py: python3 -m unittest discover -s benches -p '*_test.py'"""

import unittest

import profile_layers
from profile_layers import Frame
from profile_layers import layer_of


def frame(name, path="", is_kernel=False):
    """Returns a frame of a stack."""
    return Frame(name, path, 1, is_kernel)


CRATES = "/home/builder/.cargo/registry/src/index.crates.io-1949cf8c6b5b557f"


class Layers(unittest.TestCase):
    """Layers of samples."""

    def test_the_system_call_decides_in_the_kernel(self):
        """Copies into a socket count for the socket, and copies into a file for the file."""
        copy = frame("_copy_from_iter", is_kernel=True)
        send = [copy, frame("tcp_sendmsg_locked", is_kernel=True), frame("__x64_sys_writev", is_kernel=True), frame("writev")]
        write = [copy, frame("generic_perform_write", is_kernel=True), frame("__x64_sys_pwrite64", is_kernel=True)]
        self.assertEqual(layer_of(send), "kernel: socket: send")
        self.assertEqual(layer_of(write), "kernel: file: write")
        self.assertEqual(layer_of([frame("do_syscall_64", is_kernel=True)]), profile_layers.KERNEL_REST)

    def test_helper_functions_count_for_their_caller(self):
        """A vector that grows inside the XML writer counts for the XML writer."""
        grown = frame("spec_extend<u8>", "/rustc/0123/library/alloc/src/vec/spec_extend.rs")
        hashed = frame("find", "/rust/deps/hashbrown-0.16.1/src/raw.rs")
        bytes_ = frame("slice", f"{CRATES}/bytes-1.12.0/src/bytes.rs")
        self.assertEqual(layer_of([grown, frame("raw", "/somewhere/src/s3/xml/write.rs")]), "holdall::s3")
        self.assertEqual(layer_of([hashed, bytes_, frame("poll", f"{CRATES}/actix-http-3.20.0/src/h1/dispatcher.rs")]),
                         profile_layers.ACTIX)
        self.assertEqual(layer_of([frame("__memcmp_evex_movbe"), frame("rocksdb::DBIter::Next")]), "rocksdb")
        self.assertEqual(layer_of([grown]), "other")

    def test_copies_memory_and_digests_are_layers(self):
        """Copies, allocations and digests have their own layers, whatever their caller."""
        ours = frame("list", "src/meta/list.rs")
        self.assertEqual(layer_of([frame("__memmove_avx512_unaligned_erms"), ours]), profile_layers.COPIES)
        self.assertEqual(layer_of([frame("mi_free_block_mt", f"{CRATES}/libmimalloc-sys-0.1.49/c_src/free.c"), ours]),
                         profile_layers.ALLOCATOR)
        self.assertEqual(layer_of([frame("round", f"{CRATES}/sha2-0.11.0/src/sha256.rs"), ours]), profile_layers.SHA)
        self.assertEqual(layer_of([frame("advance", "src/store/blobs/md5/lanes.rs")]), profile_layers.MD5)
        self.assertEqual(layer_of([frame("rocksdb::crc32c::crc32c_3way")]), profile_layers.CRC)

    def test_modules_are_recognized_with_and_without_debug_information(self):
        """Modules are recognized by source file or by function name."""
        self.assertEqual(layer_of([frame("x", "src/http/guard/head.rs")]), "holdall::http::guard")
        self.assertEqual(layer_of([frame("x", "src/api/s3/pipeline.rs")]), "holdall::api")
        self.assertEqual(layer_of([frame("<holdall::store::local::X as holdall::store::engine::Metadata>::get")]), "holdall::store")


class Reading(unittest.TestCase):
    """Output formats of the profilers."""

    def test_perf(self):
        """Samples have a thread, and frames beginning with the innermost."""
        text = "actix-rt|system \n\t  1f memmove (/lib/libc.so.6)\n\t  2a holdall::x (/bin/holdall)\n\n" \
               "commit \n\tffffffff81 sys_fsync ([kernel.kallsyms])\n\n"
        samples = list(profile_layers.samples_of_perf(text.splitlines(keepends=True), None))
        self.assertEqual([sample.thread for sample in samples], ["actix-rt|system", "commit"])
        self.assertEqual([one.name for one in samples[0].frames], ["memmove", "holdall::x"])
        self.assertTrue(samples[1].frames[0].is_kernel)

    def test_callgrind(self):
        """Costs of a function do not include those of its callees."""
        text = "events: Ir\nfn=(1) one\n5 10\n+1 2\ncfn=(2) two\ncalls=3 7\n6 1000\n* 1\n\nfn=(2)\n7 500\n"
        costs = {sample.frames[0].name: sample.weight for sample in profile_layers.samples_of_callgrind(text.splitlines())}
        self.assertEqual(costs, {"one": 13, "two": 500})

    def test_names(self):
        """Names have no hashes, closures and type parameters."""
        self.assertEqual(profile_layers.plain("holdall::http::dispatch::dispatch::{{closure}}"), "holdall::http::dispatch::dispatch")
        self.assertEqual(profile_layers.plain("spec_extend<u8, alloc::alloc::Global>"), "spec_extend")
        self.assertEqual(profile_layers.plain("a::b::h0123456789abcdef"), "a::b")


if __name__ == "__main__":
    unittest.main()

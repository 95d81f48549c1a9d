"""Tests of the arithmetic and the workload of disks.py: python3 -m unittest discover -s benches -p '*_test.py'"""

import itertools
import math
import pathlib
import sys
import unittest

sys.path.insert(1, str(pathlib.Path(__file__).resolve().parents[1] / "conformance/drills"))

import disks_load as load
import disks_report as report
from disks_report import Counters
from disks_report import QuietWatch

MIB = 1 << 20


class Arithmetic(unittest.TestCase):
    def test_the_fields_of_a_device_are_found(self):
        counters = Counters.parse(" ".join(map(str, range(1, 18))))
        self.assertEqual(counters, Counters(reads=1, read_bytes=1536, writes=5, written_bytes=3584, discards=12, flushes=16))
        self.assertEqual((counters + counters + counters - counters).writes, 10)

    def test_costs_are_divided_by_objects_and_by_bytes(self):
        costs = report.write_costs(Counters(writes=60, written_bytes=4500, flushes=20), 1500, 10, 100)
        self.assertEqual(costs, {"writes": 6, "flushes": 2, "discards": 0, "written_per_byte": 4.5, "bytes_per_byte": 1.5})

    def test_a_share_leaves_out_the_empty_server(self):
        self.assertEqual([report.share(150, 100, 200), report.share(None, 100, 200), report.share(100, 100, 0)], [25, None, None])

    def test_small_changes_add_up_and_restart_the_wait(self):
        watch = QuietWatch(3, 0)
        for second in range(1, 6):
            watch.observe(second, min(second, 3) * report.NOISE_BYTES // 2)
            self.assertFalse(watch.is_quiet())
        watch.observe(6, report.NOISE_BYTES * 2)
        self.assertEqual((watch.is_quiet(), watch.changed_seconds), (True, 3))
        self.assertEqual((watch.used_at(1.5), watch.used_at(7)), (report.NOISE_BYTES, None))

    def test_percentiles_are_values_of_the_list(self):
        self.assertEqual([report.percentile(values, 99) for values in (range(200, 0, -1), [7], [])], [198, 7, None])

    def test_the_last_sixth_is_compared_with_the_second(self):
        sixths = [{"rate": rate, "list_p99_ms": None} for rate in (1, 200, 1, 1, 1, 150)]
        self.assertEqual(report.drift(sixths), {"sixth": "last to second", "rate": "-25 %"})

    def test_sizes_have_binary_units(self):
        self.assertEqual(report.format_size(report.parse_size("2048KiB")), "2 MiB")
        self.assertRaises(ValueError, report.parse_size, "1MB")

    def test_the_page_has_figures_and_failures(self):
        page = report.page({"machine": "a machine", "servers": {"minio": "1.0"}, "failures": ["age, minio: ended"],
                            "space": [{"size": 102400, "server": "minio", "get_rate": 1234.5, "reads": 1.5}]})
        self.assertIn("| 100 KiB | minio | 1,234 |  | 1.50 |  |", page)
        self.assertIn("- age, minio: ended", page)
        self.assertNotIn("## Age", page)


class Workload(unittest.TestCase):
    def test_the_amount_is_steady_and_every_read_expects_the_last_write(self):
        population, stored = load.Population(64 * MIB), {}
        sources = [itertools.chain(population.fill(), population.mix(math.inf)) for _ in range(load.CONNECTIONS)]
        for _ in range(1000):
            requests = [request for request in map(next, sources) if not request.query]
            self.assertEqual(len({request.path for request in requests}), len(requests))
            for request in requests:
                if request.method == "PUT":
                    stored[request.path] = request.body
                elif request.method == "DELETE":
                    del stored[request.path]
                else:
                    offset, size = request.expected
                    self.assertEqual(len(stored[request.path]), size)
                    self.assertTrue(load.pool().startswith(stored[request.path], offset))
        self.assertEqual(sum(map(len, stored.values())), population.live_bytes)
        self.assertAlmostEqual(population.live_bytes / MIB, 64, delta=16)
        self.assertGreater(population.created, 2 * len(stored))

"""Tests of page.py: python3 -m unittest discover -s benches -p '*_test.py'"""

import json
import pathlib
import tempfile
import unittest

import chart
import page

BENCHES = pathlib.Path(__file__).resolve().parent


def measured(target, rate, workload="put 1MiB", **fields):
    return {"target": target, "workload": workload, "size": 1 << 20, "concurrency": 16, "objects": 0, "seconds": 2.0,
            "errors": {}, "ops_per_second": rate, "latency_ms": {"p99": 5.0}, "server_cpu_us": 1000 / rate,
            "others_percent": 1.0} | fields


class Page(unittest.TestCase):
    """The page for given results."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, runs, machine="a machine"):
        targets = list(dict.fromkeys(run["target"] for run in runs))
        document = {"targets": targets, "descriptions": dict.fromkeys(targets, "1.0"), "rounds": 1, "runs": runs}
        (self.folder / f"{name}.json").write_text(json.dumps(document))
        (self.folder / f"{name}.machine").write_text(machine)

    def rows(self, workload="put 1MiB"):
        return [line for line in page.page(self.folder).splitlines() if line.startswith(f"| {workload}")]

    def test_the_page_in_the_repository_has_the_recorded_results(self):
        self.assertEqual((BENCHES / "performance.md").read_text(encoding="utf-8"), page.page(BENCHES / "results"))

    def test_the_chart_in_the_repository_has_the_recorded_results(self):
        drawn = chart.chart(page.read_run(BENCHES / "results", "servers"))
        self.assertEqual((BENCHES.parent / "docs/images/performance.svg").read_text(encoding="utf-8"), drawn)

    def test_a_row_has_medians_and_ratios_to_the_best_other_server(self):
        ours = [measured("holdall", rate) for rate in (100, 400, 4000)]
        self.write("servers", [*ours, measured("minio", 100), measured("garage", 200)])
        self.assertEqual(self.rows(), ["| put 1MiB | 16 | 400 | 5.00 | 2.50 | 2.00x | 0.50x | garage | 1.0 % |"])

    def test_a_workload_of_two_runs_has_one_row_and_the_other_run_is_mentioned(self):
        self.write("servers", [measured("holdall", 120), measured("minio", 100)])
        self.write("uploads", [measured("holdall", 400), measured("minio", 100)])
        self.assertEqual(self.rows(), ["| put 1MiB | 16 | 400 | 5.00 | 2.50 | 4.00x | 0.25x | 1.0 % |"])
        self.assertIn("1.20x", page.page(self.folder))

    def test_parity_is_compared_with_the_other_server(self):
        self.write("parity", [measured("holdall", 200), measured("minio-parity", 100)])
        self.assertEqual(self.rows(), ["| put 1MiB | 16 | 200 | 5.00 | 5.00 | 2.00x | 0.50x | 1.0 % |"])

    def test_the_results_of_the_shards_are_shown(self):
        healthy = {"rate": 100, "cpu_us": 5, "from_disk": 1, "decoded": 0}
        read = {"size": 1 << 20, "connections": 16, "is_cold": True, "healthy": healthy,
                "degraded": healthy | {"rate": 69, "decoded": 0.3}}
        memory = {"uploads": 500, "size": 4 << 20, "budget_mib": 256, "idle_mib": 50, "peak_mib": 320, "completed": 7, "errors": {}}
        document = {"rounds": 1, "seconds": 2, "reads": [read], "ranges_by_volumes": {"1": 8, "2": 1}, "memory": memory}
        (self.folder / "shards.json").write_text(json.dumps(document))
        (self.folder / "shards.machine").write_text("a machine")
        self.assertEqual(self.rows("get 1MiB"), ["| get 1MiB, cold | 16 | 100 | 0.69x | 1.00x | 100% / 100% | 30% |"])
        text = " ".join(page.page(self.folder).split())
        self.assertIn("8 read 1 volume, 1 read 2 volumes", text)
        self.assertIn("of 256 MiB, the process grew from 50 MiB to a peak of 320 MiB", text)

    def test_capacity_shows_the_shares_and_the_space_of_logs(self):
        filled = {"sizes": [1, 1, 1], "bytes": 3 << 30, "form": "4+2", "shares": {"size": 58, "space": 66, "optimum": 99},
                  "basis": "space", "bound": 65, "is_extrapolated": False, "is_met": True, "date": "2026-01-01"}
        logs = {"logs": [{"count": 2, "size": 1024, "ours": 1024, "theirs": 512}], "is_met": False, "date": "2026-01-01"}
        (self.folder / "capacity.json").write_text(json.dumps({"disks": filled, "logs": logs}))
        self.assertEqual(self.rows("3 ×"), ["| 3 × 1 GiB | 4+2 | 58.0 % | 66.0 % | 99.0 % |"])
        self.assertEqual(self.rows("all"), ["| all | 0.500 | 0.250 |"])

    def test_foreign_load_and_errors_of_any_server_are_marked(self):
        self.write("servers", [measured("holdall", 400), measured("minio", 100, others_percent=12.0, errors={"503": 7})])
        self.assertIn("12.0 % †", self.rows()[0])
        self.assertIn("**7 errors** of minio", self.rows()[0])
        self.assertIn("1 of the 1 rows", page.page(self.folder))

    def test_tables_from_different_machines_name_their_own(self):
        self.write("servers", [measured("holdall", 400)], machine="first")
        self.write("volumes", [measured("holdall-3-volumes", 200), measured("holdall", 400)], machine="second")
        text = " ".join(page.page(self.folder).split())
        self.assertNotIn("Measured on", text)
        self.assertRegex(text, r"of 2 s, first\..*of 2 s, second\.")

    def test_the_opening_names_the_measured_version(self):
        self.write("servers", [measured("holdall", 400)], machine="2026-01-01 with holdall 0.1.0, 2 cores")
        self.write("uploads", [measured("holdall", 400)], machine="2026-01-02 with holdall 0.1.0, 2 cores")
        self.assertIn("The figures are for **Holdall 0.1.0**.", " ".join(page.page(self.folder).split()))

    def test_figures_that_were_not_measured_are_left_out(self):
        self.write("servers", [measured("holdall", 400, server_cpu_us=None, others_percent=None)])
        self.assertEqual(self.rows(), ["| put 1MiB | 16 | 400 | 5.00 | – | – | – | – | – |"])

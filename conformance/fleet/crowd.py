#!/usr/bin/env python3
"""Measures deployments with many people, for benches/crowd.md.

    conformance/fleet/crowd.py FOLDER --users 10000,100000              on volumes in this folder
    conformance/fleet/crowd.py FOLDER --users 10000,100000 --postgres   also on PostgreSQL, after a migration of copies

The volumes stay in the folder for later runs. The servers of all sizes run at once and get their load in turn, so that a busy
machine slows them alike.
"""

import argparse
import contextlib
import pathlib
import statistics
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor

from crowd_site import Report
from crowd_site import Site
from crowd_site import fill
from crowd_site import on_postgres
from crowd_site import on_volume
from usage import cpu_seconds
from usage import resident_mib

IDLE_SECONDS = 15
ROUNDS, ROUND_SECONDS = 3, 2
LATENCY_SECONDS = 15
# Rates at which CPU time is measured, on a volume; PostgreSQL gets a quarter. At a low rate, it would mostly be that of waking a core.
RATES = {"head": 12_000, "download": 12_000, "list": 6000, "browse": 4000, "upload": 4000, "share": 400, "sign-in": 20, "mix": 4000}


def rate_of(site: Site, action: str) -> int:
    """Returns the rate at which the cost of an action is measured."""
    return RATES[action] // (4 if site.database else 1)


def errors_of(report: Report) -> dict[str, int]:
    """Returns the number of failed actions for each reason."""
    return {f"{name}: {reason}": count for name, action in report["actions"].items() for reason, count in action["errors"].items()}


def summary(report: Report) -> str:
    """Returns the rate of a run, the p99 of each action and all errors."""
    latencies = ", ".join(f"{name} {action['p99_millis']:.0f}" for name, action in report["actions"].items())
    return f"{report['rate']:.0f} actions/s; p99 in ms: {latencies}; errors: {errors_of(report) or 'none'}"


def print_row(name: str, values: list[float], digits: int = 0) -> None:
    """Prints a figure of each size, and the ratio of the last to the first."""
    ratio = f"{values[-1] / values[0]:8.2f} times" if values[0] else ""
    print(f"{name:32}" + "".join(f"{value:10.{digits}f}" for value in values) + ratio, flush=True)


def measure_start(sites: list[Site]) -> None:
    """Starts the servers, and prints the time of the start and the load of the idle servers."""
    starts = [(site.server.start(300), cpu_seconds([site.server.process.pid])) for site in sites]
    print_row("start, s", [seconds for seconds, _ in starts], 2)
    print_row("start, s of CPU time", [cpu for _, cpu in starts], 2)
    time.sleep(5)
    statements = {site: site.statements() for site in sites}
    cpu = {site: cpu_seconds(site.processes()) for site in sites}
    time.sleep(IDLE_SECONDS)
    print_row("idle, % of a core", [(cpu_seconds(site.processes()) - cpu[site]) * 100 / IDLE_SECONDS for site in sites], 1)
    print_row("idle, statements each second", [(site.statements() - statements[site]) / IDLE_SECONDS for site in sites])
    print_row("idle, MiB", [resident_mib(site.server.process.pid) for site in sites])


def warm(site: Site, downloads: int) -> None:
    """Fills the caches. A small deployment gets about twenty downloads for each person."""
    rate = 4 * rate_of(site, "download")
    for _ in range(0, min(downloads, 20 * site.users), 5 * rate):
        site.play(rate, 5, "--only=download", "--warm-up=0s")


def cost(site: Site, action: str) -> tuple[float, float]:
    """Returns the microseconds of CPU time and the statements for an action."""
    before, rate = site.statements(), rate_of(site, action)
    report = site.play(rate, ROUND_SECONDS, "--warm-up=0s", *([] if action == "mix" else [f"--only={action}"]))
    assert not errors_of(report), summary(report)
    return report["server_cpu_micros"], (site.statements() - before) / (ROUND_SECONDS * rate)


def cost_of_bucket_page(site: Site) -> float:
    """Returns the milliseconds of CPU time for a page of ListBuckets."""
    client, cpu = site.client(), cpu_seconds(site.processes())
    statuses = {client.request("GET", "/", {"max-buckets": "1000"})[0] for _ in range(50)}
    assert statuses == {200}, statuses
    return (cpu_seconds(site.processes()) - cpu) * 20


def measure_requests(sites: list[Site], actions: Iterable[str]) -> None:
    """Prints the medians of CPU time and statements for each action."""
    for action in actions:
        costs = list(zip(*([cost(site, action) for site in sites] for _ in range(ROUNDS)), strict=True))
        print_row(f"{action}, µs", [statistics.median(micros for micros, _ in rounds) for rounds in costs])
        if sites[0].database:
            print_row(f"{action}, statements", [statistics.median(count for _, count in rounds) for rounds in costs], 1)
    print_row("a page of 1,000 buckets, ms", [cost_of_bucket_page(site) for site in sites], 1)
    print_row("after the load, MiB", [resident_mib(site.server.process.pid) for site in sites])


def play_with_scrub(site: Site, rate: int, seconds: int, *options: str) -> Report:
    """Plays the mix, and requests a scrub at full speed each second."""
    with ThreadPoolExecutor(1) as pool:
        report = pool.submit(site.play, rate, seconds, *options)
        while not report.done():
            site.command("job", "start", "scrub")
            time.sleep(1)
        return report.result()


def highest_rate(site: Site, *options: str) -> float:
    """Raises the rate of the mix until the server falls behind, and returns the rate that it reaches then."""
    rate = rate_of(site, "mix")
    while (reached := float(site.play(rate, 4, "--warm-up=0s", *options)["rate"])) > rate * 0.9:
        rate = rate * 3 // 2
    return reached


def measure_latency(site: Site) -> None:
    """Prints the latencies at 70 % of the highest rate of the mix."""
    highest = highest_rate(site)
    rate = int(highest * 0.7)
    print(f"{site.users} people: at most {highest:.0f} actions/s", flush=True)
    print(f"70 %: {summary(site.play(rate, LATENCY_SECONDS))}", flush=True)
    print(f"70 %, scrub: {summary(play_with_scrub(site, rate, LATENCY_SECONDS))}", flush=True)
    for percent, registrations in ((70, 10), (70, 50), (20, 50)):
        report = play_with_scrub(site, int(highest * percent / 100), LATENCY_SECONDS, f"--registrations={registrations}")
        print(f"{percent} %, scrub, {registrations} registrations/s: {summary(report)}", flush=True)


def measure(sites: list[Site], budget: str, downloads: int) -> None:
    """Starts the servers of one engine, and prints the costs of each size."""
    print_row("people on PostgreSQL" if sites[0].database else "people on a volume", [site.users for site in sites])
    for site in sites:
        site.server.settings.update({"HOLDALL_MEMORY_BUDGET": budget} if budget else {})
    measure_start(sites)
    for site in sites:
        warm(site, downloads)
    measure_requests(sites, RATES)


def main() -> None:
    """Fills and measures each size."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=pathlib.Path, help="folder for the volumes and the files of the people")
    parser.add_argument("--users", default="10000,100000,1000000", help="numbers of people (default %(default)s)")
    parser.add_argument("--budget", default="", help="memory.budget of the servers (default: that of the server)")
    parser.add_argument("--warm-up", type=int, default=3_000_000, help="downloads before the measurement (default %(default)s)")
    parser.add_argument("--postgres", action="store_true", help="also measure on PostgreSQL")
    parser.add_argument("--latency", action="store_true", help="also measure the highest rate and the latencies of the largest size")
    chosen = parser.parse_args()
    folders = {users: chosen.folder.resolve() / str(users) for users in sorted(map(int, chosen.users.split(",")))}
    for (users, folder), smaller in zip(folders.items(), [None, *folders.values()], strict=False):
        fill(folder, users, smaller)
    for engine in (on_volume, on_postgres) if chosen.postgres else (on_volume,):
        with contextlib.ExitStack() as ends:
            sites = [ends.enter_context(engine(folder, users)) for users, folder in folders.items()]
            measure(sites, chosen.budget, chosen.warm_up)
            if chosen.latency:
                measure_latency(sites[-1])
                print("after the registrations", flush=True)
                measure_requests(sites, ("head", "download"))


if __name__ == "__main__":
    main()

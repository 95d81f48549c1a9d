"""CPU time and memory of processes on this machine."""

import contextlib
import os
import pathlib


def cpu_seconds(processes: list[int]) -> float:
    """Returns the CPU time that these processes and their children have used."""
    ticks = 0
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = path.read_text().rsplit(")", 1)[1].split()
            if int(path.parent.name) in processes or int(fields[1]) in processes:
                ticks += sum(map(int, fields[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def resident_mib(process: int, field: str = "VmRSS") -> float:
    """Returns the resident memory of a process; with the field `VmHWM`, its peak."""
    lines = pathlib.Path(f"/proc/{process}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024

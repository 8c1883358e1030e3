"""Reads kernel counters: process CPU and memory, device I/O, and background load."""

import collections
import os
import pathlib
import resource
import time
from typing import NamedTuple

TICKS = os.sysconf("SC_CLK_TCK")
SECTOR = 512  # the fixed unit of /proc/diskstats, in bytes


def stat(process: int) -> list[str]:
    """Returns the fields of proc_pid_stat(5), from the state on."""
    return pathlib.Path(f"/proc/{process}/stat").read_text().rsplit(")", 1)[1].split()


def cpu_seconds(processes: list[int]) -> float:
    """Returns user plus system time, including exited children."""
    return sum(int(ticks) for process in processes for ticks in stat(process)[11:15]) / TICKS


def children_cpu_seconds() -> float:
    """Returns user plus system time of the commands that this process has waited for."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def thread_ticks(processes: list[int]) -> collections.Counter[str]:
    """Returns user and kernel ticks by thread name, under keys such as "disk, program"."""
    ticks: collections.Counter[str] = collections.Counter()
    for process in processes:
        for path in pathlib.Path(f"/proc/{process}/task").glob("*/stat"):
            name, rest = path.read_text().split("(", 1)[1].rsplit(")", 1)
            ticks[f"{name}, program"] += int(rest.split()[11])
            ticks[f"{name}, kernel"] += int(rest.split()[12])
    return ticks


def resident_bytes(processes: list[int]) -> int:
    pages = sum(int(pathlib.Path(f"/proc/{process}/statm").read_text().split()[1]) for process in processes)
    return pages * os.sysconf("SC_PAGE_SIZE")


def named_counter(process: int, file: str, name: str) -> int:
    """Returns a number from a file such as /proc/PID/io."""
    words = pathlib.Path(f"/proc/{process}/{file}").read_text().split()
    return int(words[words.index(f"{name}:") + 1])


def peak_bytes(process: int) -> int:
    """Returns the most resident memory since the start, or since `reset_peak`."""
    return 1024 * named_counter(process, "status", "VmHWM")


def reset_peak(process: int) -> None:
    pathlib.Path(f"/proc/{process}/clear_refs").write_text("5")


def loopback_bytes() -> int:
    """Returns the traffic of all loopback connections."""
    return int(pathlib.Path("/sys/class/net/lo/statistics/tx_bytes").read_text())


def descendants(process: int) -> list[int]:
    """Returns the process's children, recursively."""
    children: dict[int, list[int]] = {}
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            parent = int(stat(int(folder.name))[1])
        except (OSError, IndexError):
            continue  # the process has exited
        children.setdefault(parent, []).append(int(folder.name))
    found = list(children.get(process, []))
    for one in found:
        found += children.get(one, [])
    return found


class Device:
    """The block device that holds a directory."""

    def __init__(self, directory: pathlib.Path):
        number = os.stat(directory).st_dev
        self.number = [str(os.major(number)), str(os.minor(number))]

    def written_bytes(self) -> int | None:
        return self.counter(9, SECTOR)

    def reads(self) -> int | None:
        return self.counter(3, 1)

    def counter(self, column: int, unit: int) -> int | None:
        """Returns a total over all processes, or None if the file system has no such counter."""
        for line in pathlib.Path("/proc/diskstats").read_text().splitlines():
            fields = line.split()
            if fields[:2] == self.number:
                return int(fields[column]) * unit
        return None


class Background(NamedTuple):
    """The machine's load between two measurements."""

    busy: float  # fraction of CPU time
    written: float  # bytes a second


def machine_ticks() -> collections.Counter[str]:
    """Returns the ticks of all processors, by their state."""
    states = ("user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal")
    return collections.Counter(dict(zip(states, map(int, pathlib.Path("/proc/stat").read_text().split()[1:]))))


def watch_background(device: Device, seconds: float) -> Background:
    before, written = machine_ticks(), device.written_bytes() or 0
    time.sleep(seconds)
    ticks = machine_ticks() - before
    busy = 1 - (ticks["idle"] + ticks["iowait"]) / max(ticks.total(), 1)
    return Background(busy, ((device.written_bytes() or 0) - written) / seconds)

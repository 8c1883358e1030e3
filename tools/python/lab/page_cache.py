"""Keeps nodes' files out of the page cache or in it, and measures the disk below it. Needs no privileges."""

import contextlib
import json
import os
import pathlib
import threading
from collections import Counter
from collections.abc import Collection, Iterator

from lab.programs import execute

EVICT_EVERY = 0.1  # seconds
SPARED_BYTES = 256 << 10
SAMPLED_FILES = 32  # each thread opens them all


def log_files(directory: pathlib.Path) -> dict[pathlib.Path, int]:
    """Returns the sizes of the log engine's files below a directory, without disk reserves."""
    sizes = {}
    for path in directory.glob("**/starling.log/*"):
        with contextlib.suppress(FileNotFoundError):  # compacted meanwhile
            if not path.name.endswith("reserve"):
                sizes[path] = path.stat().st_size
    return sizes


def fill(directory: pathlib.Path) -> None:
    buffer = bytearray(1 << 20)
    for path in log_files(directory):
        with contextlib.suppress(FileNotFoundError), open(path, "rb", buffering=0) as file:
            while file.readinto(buffer):
                pass


@contextlib.contextmanager
def emptied(directory: pathlib.Path, spared: Collection[pathlib.Path] = ()) -> Iterator[None]:
    """Evicts the logs continually, except for the first SPARED_BYTES of the files in `spared`."""
    done = threading.Event()

    def evict() -> None:
        for path in directory.glob("*/data/starling.log/*"):
            with contextlib.suppress(FileNotFoundError), open(path, "rb", buffering=0) as file:
                os.posix_fadvise(file.fileno(), SPARED_BYTES if path in spared else 0, 0, os.POSIX_FADV_DONTNEED)

    def repeat() -> None:
        while not done.wait(EVICT_EVERY):
            evict()

    evict()
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def random_reads(directory: pathlib.Path, threads: int, seconds: float) -> float:
    """Returns fio's direct reads of 4 KiB per second, from the largest files of the logs."""
    largest = Counter(log_files(directory)).most_common(SAMPLED_FILES)
    files = ":".join(str(path).replace(":", r"\:") for path, size in largest if size >= 64 << 10)
    report = execute("fio", "--readonly", "--output-format=json", "--name=disk", f"--filename={files}", "--thread",
                     "--rw=randread", "--direct=1", "--invalidate=0", "--norandommap", "--randrepeat=0", "--time_based",
                     f"--runtime={seconds * 1000:.0f}ms", f"--numjobs={threads}", "--group_reporting")
    return float(json.loads(report[report.index("{"):])["jobs"][0]["read"]["iops"])

"""Gives a measurement its directory, and leaves neither files nor processes behind."""

import contextlib
import os
import pathlib
import shutil
import signal
import tempfile
from collections.abc import Iterator

from lab.counters import descendants


def end_processes() -> None:
    """Kills the servers and load generators that this process started."""
    for process in descendants(os.getpid()):
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, signal.SIGKILL)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.waitpid(-1, 0)


@contextlib.contextmanager
def workspace(name: str, parent: pathlib.Path | None) -> Iterator[pathlib.Path]:
    """Yields a temporary directory. All descendants of this process end with the block. SIGTERM acts like Ctrl-C."""
    os.environ.pop("STARLING_LOGIN", None)  # it belongs to another cluster
    handlers = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)}
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    directory = pathlib.Path(tempfile.mkdtemp(prefix=f"starling-{name}-", dir=parent))
    try:
        yield directory
    finally:
        for number in handlers:  # do not interrupt the cleanup
            signal.signal(number, signal.SIG_IGN)
        end_processes()  # first, because a running server would create files again
        shutil.rmtree(directory, ignore_errors=True)
        for number, handler in handlers.items():
            signal.signal(number, handler)

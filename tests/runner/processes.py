"""Starts commands so that they can be stopped with all their children."""

import asyncio
import contextlib
import os
import signal
from collections.abc import AsyncIterator
from typing import Any

GRACE_SECONDS = 5

# Linux shares the processors among sessions first, by the niceness of their autogroup, and then within each.
LOW_PRIORITY = ["sh", "-c", '{ echo 5 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 5 "$@"', "sh"]

# The compiler and the simulator are faster with huge pages.
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}


@contextlib.asynccontextmanager
async def session(*command: str, **options: Any) -> AsyncIterator[asyncio.subprocess.Process]:
    """Runs a command in a session of its own. Whatever remains of its process group ends with the block."""
    process = await asyncio.create_subprocess_exec(*command, stdin=asyncio.subprocess.DEVNULL,
                                                   stderr=asyncio.subprocess.STDOUT, start_new_session=True, **options)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGINT)  # lets Ninja stop its compilers, and a test remove its files
                with contextlib.suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(process.wait(), GRACE_SECONDS)
            os.killpg(process.pid, signal.SIGKILL)
        await process.wait()

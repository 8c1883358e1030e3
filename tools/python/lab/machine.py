"""Finds out which means of injecting faults this machine offers."""

import contextlib
import glob
import pathlib
import shutil
from collections.abc import Iterable, Iterator

from lab.delay import find_delay
from lab.network import Network, ip
from lab.programs import succeeds
from lab.sandbox import is_isolated


def may_trace_siblings() -> bool:
    scope = pathlib.Path("/proc/sys/kernel/yama/ptrace_scope")
    return not scope.exists() or int(scope.read_text()) <= (2 if is_isolated() else 0)


class Machine:
    def __init__(self) -> None:
        self.isolated = is_isolated()
        if self.isolated:
            ip("link set lo up")
        self.network = Network() if self.isolated and shutil.which("nsenter") and Network.is_possible() else None
        self.can_filter = self.network is not None and Network.can_filter()
        self.delay = find_delay() if self.network else None
        self.can_trace = may_trace_siblings() and succeeds("strace", "true")
        libraries = (glob.glob(f"/usr/{folder}/faketime/libfaketimeMT.so.1") for folder in ("lib*", "lib/*"))
        self.faketime = next((found[0] for found in libraries if found), None)

    @contextlib.contextmanager
    def zoned(self, zones: Iterable[str], round_trip_ms: int, directory: pathlib.Path) -> Iterator[None]:
        """Divides the network, if there is one. A round trip between two zones passes both their uplinks."""
        with contextlib.ExitStack() as delays:
            for uplink in map(self.network.add_zone, zones) if self.network else ():
                if self.delay and round_trip_ms:
                    delays.enter_context(self.delay(uplink, round_trip_ms / 2, 0, directory))
            yield

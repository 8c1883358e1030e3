"""Adds to the round-trip time of a link, with netem or else with VDE's wirefilter."""

import contextlib
import os
import pathlib
import shutil
from collections.abc import Callable, Iterator

from lab.network import Link, ip
from lab.nodes import looks
from lab.programs import execute, running, succeeds

DELAY_NEEDS = "netem, or vde-switch, vde-wirefilter and access to /dev/net/tun"
Delay = Callable[[Link, float, float, pathlib.Path], contextlib.AbstractContextManager[None]]


@contextlib.contextmanager
def netem(link: Link, milliseconds: float, jitter: float, _: pathlib.Path) -> Iterator[None]:
    execute("tc", "qdisc", "add", "dev", link.port, "root", "netem", "delay", f"{milliseconds}ms", f"{jitter}ms")
    try:
        yield
    finally:
        execute("tc", "qdisc", "del", "dev", link.port, "root")


def await_carrier(tap: str) -> None:
    if not any("LOWER_UP" in execute("ip", "link", "show", tap) for _ in looks(every=0.1, patience=20)):
        raise AssertionError(f"VDE did not open the device {tap}; run without the fault 'delay' and --zone-delay")


@contextlib.contextmanager
def wirefilter(link: Link, milliseconds: float, jitter: float, directory: pathlib.Path) -> Iterator[None]:
    """Reroutes the link: its port, a second bridge, a tap, wirefilter, another tap, its own bridge."""
    hub = directory / f"vde-{link.port}"
    detour, inner, outer = (f"{role}-{link.port}" for role in ("via", "in", "out"))
    with contextlib.ExitStack() as undo:
        ip(f"link add {detour} up type bridge", f"tuntap add {inner} mode tap", f"tuntap add {outer} mode tap",
           f"link set {inner} master {detour} up", f"link set {outer} master {link.bridge} up")
        undo.callback(ip, f"link del {inner}", f"link del {outer}", f"link del {detour}")
        undo.enter_context(running("vde_switch", "--hub", "--tap", inner, "--sock", hub))
        await_carrier(inner)
        each_way = f"{milliseconds / 2}+{jitter / 2}"
        undo.enter_context(running("wirefilter", "-v", f"{hub}:tap://{outer}", "-d", each_way))
        await_carrier(outer)
        ip(f"link set {link.port} master {detour}")
        undo.callback(ip, f"link set {link.port} master {link.bridge}")
        yield


def find_delay() -> Delay | None:
    if succeeds("unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem"):
        return netem
    if shutil.which("vde_switch") and shutil.which("wirefilter") and os.access("/dev/net/tun", os.W_OK):
        return wirefilter
    return None

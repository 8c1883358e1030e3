"""Adds to the round-trip time of a host, with netem or else with VDE's wirefilter."""

import contextlib
import os
import pathlib
import shutil
from collections.abc import Callable, Iterator

from chaos.lab.network import BRIDGE, Link, ip
from chaos.nodes import looks
from chaos.programs import execute, running, succeeds

Delay = Callable[[Link, int, pathlib.Path], contextlib.AbstractContextManager[None]]


@contextlib.contextmanager
def netem(link: Link, milliseconds: int, _: pathlib.Path) -> Iterator[None]:
    execute("tc", "qdisc", "add", "dev", link.port, "root", "netem", "delay", f"{milliseconds}ms",
            f"{milliseconds // 5}ms")
    try:
        yield
    finally:
        execute("tc", "qdisc", "del", "dev", link.port, "root")


def await_carrier(tap: str) -> None:
    if not any("LOWER_UP" in execute("ip", "link", "show", tap) for _ in looks(every=0.1, patience=20)):
        raise AssertionError(f"VDE did not open the device {tap}; run without the fault 'delay'")


@contextlib.contextmanager
def wirefilter(link: Link, milliseconds: int, directory: pathlib.Path) -> Iterator[None]:
    """Reroutes the host: its port, a second bridge, a tap, wirefilter, another tap, the network's bridge."""
    hub = directory / "vde"
    with contextlib.ExitStack() as undo:
        ip("link add detour up type bridge", "tuntap add near mode tap", "tuntap add far mode tap",
           "link set near master detour up", f"link set far master {BRIDGE} up")
        undo.callback(ip, "link del near", "link del far", "link del detour")
        undo.enter_context(running("vde_switch", "--hub", "--tap", "near", "--sock", hub))
        await_carrier("near")
        each_way = f"{milliseconds / 2}+{milliseconds / 10}"
        undo.enter_context(running("wirefilter", "-v", f"{hub}:tap://far", "-d", each_way))
        await_carrier("far")
        ip(f"link set {link.port} master detour")
        undo.callback(ip, f"link set {link.port} master {BRIDGE}")
        yield


def find_delay() -> Delay | None:
    if succeeds("unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem"):
        return netem
    if shutil.which("vde_switch") and shutil.which("wirefilter") and os.access("/dev/net/tun", os.W_OK):
        return wirefilter
    return None

"""A node with an address, a disk and a clock of its own."""

import pathlib
import re
import shutil
from typing import Any

from lab.network import Endpoint, Link, Network
from lab.nodes import Node
from lab.ports import PORTS
from lab.programs import execute, has_flag, succeeds

DISK_BYTES = 1 << 30


class Host(Node):
    def __init__(self, root: pathlib.Path, number: int, kvnode: str, network: Network | None, zone: str,
                 **settings: object):
        super().__init__(root, f"n{number}", kvnode, **settings)
        self.number = number
        self.zone = zone
        self.link = network.add_host(self.name, self.directory / "namespace", zone) if network else Link()
        address = self.link.address
        self.client = (address, self.client[1])
        self.peer = f"{address}:{next(PORTS)}"
        self.optional_ports = {"http": next(PORTS), "redis": next(PORTS)}
        self.disk = self.directory / "disk"
        self.disk.mkdir()
        self.data = self.disk / "data"
        self.settings |= {"listen.client": f"{address}:{self.client[1]}", "listen.peer": self.peer,
                          "node.data_dir": str(self.data)}
        if zone:
            self.settings["node.zone"] = zone
        if network and "security.cluster_key" not in self.settings:
            self.settings["listen.insecure"] = "true"
        self.wrapper = list(self.link.enter)
        self.damaged = False  # it may exit whenever it meets the damage

    def endpoints(self) -> dict[str, Endpoint]:
        """Returns the listeners that this release has, by their names in the settings."""
        ports = {name: port for name, port in self.optional_ports.items() if has_flag(self.program, f"listen.{name}")}
        return {name: Endpoint(self.link.address, port, self.number)
                for name, port in {"client": self.client[1], **ports}.items()}

    def command(self) -> list[str]:
        self.settings |= {f"listen.{name}": str(endpoint) for name, endpoint in self.endpoints().items()}
        return super().command()

    def call(self, method: str, *params: object, timeout: float = 20) -> Any:
        return super().call(method, *params, timeout=timeout)

    def node_id(self) -> str:
        """Reads the id from the log, because a secured node admits no user until it has a ring."""
        return re.findall(r"\((\w{16})\) listens for clients", self.log_text())[-1]

    def mount_disk(self) -> None:
        execute("mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "disk", self.disk)

    def resize_disk(self, size: int) -> bool:
        return succeeds("mount", "--options-mode", "ignore", "-o", f"remount,size={size}", self.disk)

    def save_disk(self) -> None:
        """Copies the data out of a mounted disk, which vanishes with the sandbox."""
        if self.disk.is_mount() and self.data.exists():
            shutil.copytree(self.data, self.directory / "data")

    def fake_clock(self, library: str) -> None:
        self.set_clock(0)
        # libfaketime and jemalloc deadlock at startup, so the standard allocators are preloaded too.
        self.wrapper += ["env", f"LD_PRELOAD={library}:libc.so.6:libstdc++.so.6",
                         f"FAKETIME_TIMESTAMP_FILE={self.directory / 'clock'}", "FAKETIME_CACHE_DURATION=1",
                         "FAKETIME_DONT_FAKE_MONOTONIC=1", "NO_FAKE_STAT=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"]

    def set_clock(self, seconds_ahead: int) -> None:
        staged = self.directory / "clock.new"
        staged.write_text(f"{seconds_ahead:+}\n")
        staged.replace(self.directory / "clock")

"""The checked recipes, and the plan of one run."""

import pathlib
from dataclasses import dataclass, field
from typing import NamedTuple

from lab.programs import program

NETWORK = ("partition", "oneway", "bridge", "loss", "delay", "silent")
DISKS = ("full", "slow", "bitflip", "truncate", "wipe", "rollback")
PROCESSES = ("kill", "blackout", "freeze", "clock")
OPERATIONS = ("join", "leave", "restart", "upgrade", "rotate", "backup")
ZONES = ("zonekill", "zonecut", "zonesplit")
FAULTS = NETWORK + DISKS + PROCESSES + OPERATIONS + ZONES
WORKLOADS = ("plain", "quorums", "overwrite", "expiry", "items", "large", "atomic", "atomic-items", "redis")
GRACE = 5  # seconds that the cluster has to notice a fault or its end
DETECTION = 3  # seconds until no node forwards writes to a replica that has fallen silent


class Recipe(NamedTuple):
    faults: tuple[str, ...]
    size: int
    seconds: float
    zones: int = 0
    zone_delay: int = 0


RECIPES = {
    "quick": Recipe(("partition", "loss", "kill", "freeze", "clock", "bitflip", "join"), 3, 100),
    "network": Recipe(NETWORK, 5, 120),
    "disks": Recipe(DISKS, 3, 120),
    "members": Recipe(("join", "leave", "rotate", "backup", "kill", "partition"), 4, 120),
    "upgrade": Recipe(("upgrade", "restart", "kill", "partition"), 3, 120),
    "zones": Recipe(ZONES, 6, 60, zones=3, zone_delay=20),
    "soak": Recipe(tuple(fault for fault in FAULTS if fault not in ("upgrade", *ZONES)), 5, 1800),
}


@dataclass(frozen=True)
class Plan:
    command: str  # repeats the run
    seed: int
    faults: tuple[str, ...]
    workloads: tuple[str, ...]
    size: int
    seconds: float
    every_fault: bool  # run for longer, if necessary, to inject each fault once
    rate: int
    zones: tuple[str, ...] = ()
    zone_delay: int = 0  # milliseconds for a round trip between two zones
    secured: bool = False
    keep: bool = False
    settings: dict[str, str] = field(default_factory=dict)
    upgrade_from: str | None = None
    attach: str | None = None
    bucket: str | None = None
    login: pathlib.Path | None = None

    @property
    def first_kvnode(self) -> str:
        return self.upgrade_from or program("kvnode")

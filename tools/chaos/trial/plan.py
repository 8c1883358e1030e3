"""The checked recipes, and the plan of one run."""

import pathlib
from dataclasses import dataclass, field
from typing import NamedTuple

from chaos.programs import program

NETWORK = ("partition", "oneway", "bridge", "loss", "delay", "silent")
DISKS = ("full", "slow", "bitflip", "truncate", "wipe", "rollback")
PROCESSES = ("kill", "blackout", "freeze", "clock")
OPERATIONS = ("join", "leave", "restart", "upgrade", "rotate", "backup")
FAULTS = NETWORK + DISKS + PROCESSES + OPERATIONS
WORKLOADS = ("plain", "overwrite", "expiry", "large", "atomic", "redis")


class Recipe(NamedTuple):
    faults: tuple[str, ...]
    size: int
    seconds: float


RECIPES = {
    "quick": Recipe(("partition", "loss", "kill", "freeze", "clock", "bitflip", "join"), 3, 100),
    "network": Recipe(NETWORK, 5, 120),
    "disks": Recipe(DISKS, 3, 120),
    "members": Recipe(("join", "leave", "rotate", "backup", "kill", "partition"), 4, 120),
    "upgrade": Recipe(("upgrade", "restart", "kill", "partition"), 3, 120),
    "soak": Recipe(tuple(fault for fault in FAULTS if fault != "upgrade"), 5, 1800),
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

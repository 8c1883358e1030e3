"""Faults of processes and clocks."""

import random

from chaos.faults.fault import Effect, Injection
from chaos.testbed import Lab
from lab.cluster import crash_and_launch

JUMPS = {"a minute": 60, "an hour": 3600, "a year": 365 * 86400}


def kill(lab: Lab, chance: random.Random) -> Injection:
    host = chance.choice(lab.members)
    host.kill()
    yield Effect(f"{host.name} is killed", [host])
    host.launch()


def blackout(lab: Lab, _: random.Random) -> Injection:
    crash_and_launch(lab.members)
    yield Effect("all nodes are killed at once and restarted", list(lab.members))


def freeze(lab: Lab, chance: random.Random) -> Injection:
    host = chance.choice(lab.members)
    host.freeze()
    yield Effect(f"{host.name} is frozen", [host])
    host.thaw()


def clock(lab: Lab, chance: random.Random) -> Injection:
    """Jumps while the nodes are connected: one that compares only two clocks may let values live longer."""
    host, jump, sign = chance.choice(lab.members), chance.choice(list(JUMPS)), chance.choice([1, -1])
    host.set_clock(sign * JUMPS[jump])
    lab.idle(4)
    yield Effect(f"the clock of {host.name} is {jump} {'ahead' if sign > 0 else 'behind'}")
    lab.await_recovery()
    host.set_clock(0)

"""Faults of the network between the nodes."""

import contextlib
import random

from chaos.faults.fault import Effect, Injection, names
from chaos.testbed import Lab
from lab.host import Host
from lab.programs import execute


def dropping(lab: Lab, *matches: str, clients_too: bool = False) -> contextlib.AbstractContextManager[None]:
    assert lab.machine.network
    return lab.machine.network.dropping(matches, clients_too)


def packets(senders: list[Host], receivers: list[Host]) -> str:
    sources, destinations = (", ".join(host.link.address for host in hosts) for hosts in (senders, receivers))
    return f"ip saddr {{ {sources} }} ip daddr {{ {destinations} }}"


def halves(lab: Lab, chance: random.Random) -> tuple[list[Host], list[Host]]:
    """Returns a random half of the members, rounded down, and the others."""
    hosts = chance.sample(lab.members, len(lab.members))
    return hosts[:len(hosts) // 2], hosts[len(hosts) // 2:]


def partition(lab: Lab, chance: random.Random) -> Injection:
    few, many = halves(lab, chance)
    with dropping(lab, packets(few, many), packets(many, few)):
        yield Effect(f"{names(few)} cut off from {names(many)}", few)


def oneway(lab: Lab, chance: random.Random) -> Injection:
    host, *others = chance.sample(lab.members, len(lab.members))
    senders, receivers = chance.sample([[host], others], 2)
    with dropping(lab, packets(senders, receivers)):
        yield Effect(f"packets from {names(senders)} to {names(receivers)} are dropped", [host])


def bridge(lab: Lab, chance: random.Random) -> Injection:
    left, (middle, *right) = halves(lab, chance)
    with dropping(lab, packets(left, right), packets(right, left)):
        yield Effect(f"{names(left)} cut off from {names(right)}; {middle.name} reaches all", right)


def loss(lab: Lab, chance: random.Random) -> Injection:
    percent = chance.choice([5, 10, 30])
    with dropping(lab, f'iifname "n*" ether type ip numgen random mod 100 < {percent}'):  # at the first bridge only
        yield Effect(f"{percent} % of the packets between nodes are lost", list(lab.members) if percent > 5 else [])


def delay(lab: Lab, chance: random.Random) -> Injection:
    assert lab.machine.delay
    host, milliseconds = chance.choice(lab.members), chance.choice([20, 100, 300])
    with lab.machine.delay(host.link, milliseconds, milliseconds / 5, lab.directory):
        yield Effect(f"round trips to {host.name} take {milliseconds} ms", [host])


def silent(lab: Lab, chance: random.Random) -> Injection:
    """Imitates a firewall that has lost its state: established connections hang, and new ones work."""
    host = chance.choice(lab.members)
    matches = []
    for line in execute(*host.link.enter, "ss", "-4tnH", "state", "established").splitlines():
        ends = [end.split(":") for end in line.split()[2:4]]
        matches += ["ip saddr {} tcp sport {} ip daddr {} tcp dport {}".format(*source, *destination)
                    for source, destination in (ends, ends[::-1])]
    with dropping(lab, *matches):
        yield Effect(f"the open peer connections of {host.name} go silent", [host])

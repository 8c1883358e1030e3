"""The loss of a whole zone."""

import random
import time

from chaos.faults.fault import Effect, Injection, names
from chaos.faults.network import dropping
from chaos.plan import GRACE
from chaos.testbed import Lab
from lab.host import Host


def lost(lab: Lab, hosts: list[Host], how: str) -> Injection:
    """Gives the others time to detect the loss, and then notes the period in which no request may fail."""
    time.sleep(GRACE)
    what, began = f"{hosts[0].zone} ({names(hosts)}) is {how}", lab.history.now()
    yield Effect(what, hosts)
    lab.history.write("note", zone_loss=what, nodes=[host.number for host in hosts], began=began,
                      ended=lab.history.now())


def crossing(hosts: list[Host]) -> list[str]:
    zone = ", ".join(host.link.address for host in hosts)
    return [f"ip saddr {{ {zone} }} ip daddr != {{ {zone} }}", f"ip saddr != {{ {zone} }} ip daddr {{ {zone} }}"]


def zonekill(lab: Lab, chance: random.Random) -> Injection:
    hosts = lab.members_in(chance.choice(lab.zones))
    for host in hosts:
        host.kill()
    yield from lost(lab, hosts, "killed")
    for host in hosts:
        host.launch()


def zonecut(lab: Lab, chance: random.Random) -> Injection:
    hosts = lab.members_in(chance.choice(lab.zones))
    with dropping(lab, *crossing(hosts), clients_too=True):
        yield from lost(lab, hosts, "cut off from the other zones and the clients")


def zonesplit(lab: Lab, chance: random.Random) -> Injection:
    hosts = lab.members_in(chance.choice(lab.zones))
    with dropping(lab, *crossing(hosts)):
        yield from lost(lab, hosts, "cut off from the other zones")

"""Draws rounds of faults from the seed, injects them, and records them in the history."""

import contextlib
import itertools
import random
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from chaos import plan as plans
from chaos.faults import disks, network, operations, processes, zones
from chaos.faults.fault import Effect, Inject
from chaos.progress import Progress
from chaos.testbed import Lab
from lab.delay import DELAY_NEEDS
from lab.machine import Machine
from lab.programs import has_flag

INJECTORS: dict[str, Inject] = {
    name: getattr(module, name) for module, group in ((network, plans.NETWORK), (disks, plans.DISKS),
                                                      (processes, plans.PROCESSES), (operations, plans.OPERATIONS),
                                                      (zones, plans.ZONES))
    for name in group}
RING_CHANGES = ("join", "leave", "wipe")
DATA_LOSSES = ("bitflip", "truncate", "wipe", "rollback")
DELAYING_MESSAGES = (*plans.NETWORK, "zonecut", "zonesplit", "freeze")
GRACE_AFTER_RECOVERY = 1  # seconds, for clients to reconnect


def obstacle(fault: str, plan: plans.Plan, machine: Machine) -> str | None:
    """Returns what a fault needs and this run lacks."""
    requirements = [
        (plans.NETWORK, machine.network, "network namespaces and iproute2"),
        (set(plans.NETWORK) - {"delay"}, machine.can_filter, "nftables"),
        (["delay"], machine.delay, DELAY_NEEDS),
        (["zonecut", "zonesplit"], machine.can_filter, "network namespaces and nftables"),
        (plans.ZONES, len(plan.zones) >= 3, "--zones 3 or more"),
        (plans.ZONES, plan.settings.get("cluster.replicas") not in ("1", "2", "4"), "a quorum outside each zone"),
        (["full"], machine.isolated, "a mount namespace"),
        (["slow"], machine.can_trace, "strace and the permission to attach it"),
        (["clock"], machine.faketime, "libfaketime"),
        (["rollback"], has_flag(plan.first_kvnode, "--restored"), "a kvnode with --restored"),
        (["rotate"], has_flag(plan.first_kvnode, "security.cluster_key"), "a kvnode with TLS"),
        (["upgrade"], plan.upgrade_from, "--upgrade-from with an older kvnode"),
    ]
    return next((needed for faults, present, needed in requirements if fault in faults and not present), None)


class Round(NamedTuple):
    faults: list[str]  # the second, if any, strikes during the first
    seconds: float
    seed: int
    is_repeat: bool  # every fault has had its turn


def rounds(faults: Sequence[str], seed: int) -> Iterator[Round]:
    """Yields all faults in a random order, again and again. Timing has no influence on the sequence."""
    chance = random.Random(seed)
    deck = [fault for fault in faults for _ in range(operations.UPGRADE_STEPS if fault == "upgrade" else 1)]
    for cycle in itertools.count() if deck else ():
        # A node that never recovers ends the run, so the heaviest damage comes last.
        for first in sorted(chance.sample(deck, len(deck)), key=lambda fault: fault == "truncate"):
            overlapping = (*plans.NETWORK, "kill", "freeze") if first in ("join", "leave") else plans.NETWORK
            others = [fault for fault in faults if fault in overlapping and fault != first]
            second = [chance.choice(others)] if others and chance.random() < 1 / 3 else []
            yield Round([first, *second], chance.choice([2, 4, 6, 12]), chance.getrandbits(64), cycle > 0)


@contextlib.contextmanager
def injected(fault: str, lab: Lab, seed: int, progress: Progress, replicated_until: float) -> Iterator[None]:
    began = lab.history.now()
    effect = Effect("could not be injected", list(lab.members))
    fields: dict[str, object] = {"moves": fault in RING_CHANGES, "slow_network": fault in DELAYING_MESSAGES}
    try:
        with contextlib.contextmanager(INJECTORS[fault])(lab, random.Random(f"{seed} {fault}")) as effect:
            fields["detected"] = lab.history.now() + plans.DETECTION
            progress.say(f"{fault}: {effect.what}")
            yield
        if fault not in plans.NETWORK:  # a network fault ends at once, any other with the recovery
            lab.await_recovery()
            fields["grace"] = GRACE_AFTER_RECOVERY
    finally:
        if effect.strikes_later:
            fields["detected"] = lab.history.now()
        if effect.loses:  # the node knows of its loss, so it must not answer from what is left
            fields["loses"] = {"node": effect.loses.number, "since": replicated_until, "silent": True}
        lab.history.fault(fault, effect.what, began, [host.number for host in effect.impairs], **fields)


def play(turn: Round, lab: Lab, progress: Progress, replicated_until: float) -> None:
    """Returns once the cluster has recovered, so that no two disks lose data at the same time."""
    with contextlib.ExitStack() as active:
        for fault in turn.faults:
            active.enter_context(injected(fault, lab, turn.seed, progress, replicated_until))
        if {"kill", "zonekill"} & set(turn.faults):
            time.sleep(turn.seconds)
        else:
            lab.idle(turn.seconds)
    if turn.faults[0] in plans.NETWORK:
        lab.await_recovery()

"""The interface of a fault: a generator that injects it, yields its description, and then removes it."""

import random
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from chaos.testbed import Lab
from lab.host import Host


class Effect(NamedTuple):
    what: str
    impairs: Sequence[Host] = ()  # the nodes that may fail to serve
    loses: Host | None = None  # the node that loses data
    strikes_later: bool = False  # the node fails at an unknown time before the fault ends


Injection = Iterator[Effect]
Inject = Callable[[Lab, random.Random], Injection]


def names(hosts: Iterable[Host]) -> str:
    return ", ".join(host.name for host in sorted(hosts, key=lambda host: host.number))

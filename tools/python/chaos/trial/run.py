"""Runs a plan, on a cluster of its own or on an existing one, and writes the history."""

import contextlib
import dataclasses
import itertools
import os
import pathlib
import secrets
import urllib.parse
from collections.abc import Iterator

import starling

from chaos.drivers.driver import Failure, Target
from chaos.drivers.placement import Placement
from chaos.drivers.python import connect, ring_of
from chaos.faults import schedule
from chaos.history import History
from chaos.plan import GRACE, Plan
from chaos.progress import Progress
from chaos.testbed import BUCKET, Lab
from chaos.trial import final, locality
from chaos.trial.monitor import Monitor
from chaos.workloads.load import Load
from lab.delay import DELAY_NEEDS
from lab.machine import Machine
from lab.network import Endpoint
from lab.nodes import KVNODE, RpcError
from lab.sandbox import stop_request

LIMITS = {"served_min": 0.999, "gap_max": 3}
ATTACHED_LIMITS = {"served_min": 0.95, "gap_max": 10}  # the faults of an existing cluster are not in the history
PAUSE = 6  # seconds between rounds; longer than the grace period, so that the recovered cluster is judged
CLUSTER_ERRORS = (AssertionError, OSError, RpcError, Failure, starling.Error)


def attached_target(plan: Plan, addresses: str) -> Target:
    endpoints: dict[str, list[Endpoint]] = {"client": [], "http": [], "redis": []}
    for number, address in enumerate(addresses.split(","), 1):
        url = urllib.parse.urlsplit(address if "//" in address else f"//{address}")
        http = "https" if plan.login else "http"
        if not url.hostname or not url.port or url.scheme not in ("", http):
            raise ValueError(f"--attach: '{address}' is neither HOST:PORT nor {http}://HOST:PORT")
        endpoints["http" if url.scheme else "client"].append(Endpoint(url.hostname, url.port, number))
    if not endpoints["client"]:
        raise ValueError("--attach needs a client port as HOST:PORT, besides any URLs")
    run = secrets.token_hex(4)
    return Target(endpoints.__getitem__, plan.bucket or f"kvchaos-{run}", plan.login, prefix=f"{run}-")


def placement_of(lab: Lab, target: Target) -> Placement:
    return Placement(ring_of(target), {host.node_id(): host.number for host in lab.members})


class Trial:
    def __init__(self, plan: Plan, history: pathlib.Path):
        self.plan = plan
        self.history = History(history)
        self.progress = Progress(self.history, plan.seconds)
        self.stop_requested = stop_request()
        self.left_out: dict[str, str] = {}  # with what each needs
        self.waiting: dict[str, str] = {}  # the same for workloads and clients, which an upgrade may make possible

    @contextlib.contextmanager
    def recording(self, target: Target, place: str) -> Iterator[Load]:
        """Starts the load. An error before that prevents the run; one within the block is a violation."""
        with connect(target) as client:
            ring, release = client.call("cluster.ring"), client.call("node.info")["version"]
            client.bucket(target.bucket).delete(f"{target.prefix}probe", timeout=30)
        cluster = f"{len(ring['members'])} {'secured ' if target.login else ''}nodes of Starling {release} {place}"
        self.history.write("start", format=1, replicas=min(ring["replicas"], len(ring["members"])), grace=GRACE,
                           clock_error=final.CLOCK_ERROR, **(ATTACHED_LIMITS if self.plan.attach else LIMITS),
                           command=self.plan.command, cluster=cluster)
        self.progress.say(cluster)
        load = Load(self.plan, target, self.history)
        self.waiting = load.start_possible()
        for name, needed in (self.left_out | self.waiting).items():
            self.progress.say(f"without {name}, which needs {needed}")
        if not load.keys and not self.plan.upgrade_from:
            raise ValueError("none of the workloads can run on this cluster; choose others with --workloads")
        with self.noting_errors():
            yield load
        for name, needed in (self.left_out | self.waiting).items():
            self.history.write("note", left_out=name, needs=needed)
        self.history.write("end")
        self.progress.say("checking the history")

    @contextlib.contextmanager
    def noting_errors(self) -> Iterator[None]:
        try:
            yield
        except CLUSTER_ERRORS as error:
            self.history.problem(str(error))

    def await_end(self) -> None:
        self.stop_requested.wait(self.plan.seconds - self.history.now())

    def inject(self, lab: Lab, load: Load, faults: list[str]) -> None:
        unused = set(faults)
        for turn in schedule.rounds(faults, self.plan.seed):
            lab.idle(PAUSE)
            may_end = turn.is_repeat or not self.plan.every_fault
            if self.stop_requested.is_set() or (may_end and self.history.now() >= self.plan.seconds):
                break
            if turn.faults[0] in schedule.DATA_LOSSES:
                load.replicate()
            if turn.faults[0] in schedule.RING_CHANGES:
                load.target.placement = None
            schedule.play(turn, lab, self.progress, load.replicated_until)
            load.target.placement = load.target.placement or placement_of(lab, load.target)
            unused -= set(turn.faults)
            if "upgrade" in turn.faults:
                self.waiting = load.start_possible()
        self.left_out |= {f"fault {fault}": "a longer --time" for fault in sorted(unused)}
        self.await_end()

    def check_locality(self, lab: Lab, target: Target) -> None:
        if any(host.program != KVNODE for host in lab.members):
            self.left_out["the locality check"] = "a completed upgrade"
            return
        self.progress.say("tracing requests through every node")
        locality.check(lab, ring_of(target), self.plan.zone_delay if lab.machine.delay else 0)

    def run_in_lab(self, directory: pathlib.Path) -> None:
        os.environ["SSL_CERT_FILE"] = os.devnull  # redis-py would parse the system's trust store for each connection
        os.environ.pop("STARLING_ZONE", None)  # it belongs to another cluster
        machine = Machine()
        obstacles = {fault: schedule.obstacle(fault, self.plan, machine) for fault in self.plan.faults}
        self.left_out = {f"fault {fault}": needed for fault, needed in obstacles.items() if needed}
        if self.plan.zone_delay and not machine.delay:
            self.left_out["the delay between zones"] = f"network namespaces and {DELAY_NEEDS}"
        faults = [fault for fault, needed in obstacles.items() if not needed]
        with (machine.zoned(self.plan.zones, self.plan.zone_delay, directory),
              contextlib.closing(Lab(directory, self.plan, machine, faults, self.history)) as lab):
            target = Target(lab.endpoints, BUCKET, lab.user and lab.user.path,
                            zones=itertools.cycle([*self.plan.zones, None]))
            observer = dataclasses.replace(target, login=lab.admin and lab.admin.path)
            lab.declare_atomic_items()
            lab.await_recovery()
            target.placement = placement_of(lab, target)
            with self.recording(target, "in network namespaces" if machine.network else "on loopback") as load:
                with self.noting_errors():
                    with contextlib.closing(Monitor(load, observer, self.progress)), contextlib.closing(load):
                        self.inject(lab, load, faults)
                    self.progress.say("waiting for the replicas to converge, and reading every key")
                    with self.noting_errors():  # the reads then show which keys differ
                        lab.await_convergence()
                    final.read_replicas(lab, load)
                    if lab.zones:
                        self.check_locality(lab, target)
                final.read_keys(load)
        if self.plan.keep:
            for host in lab.nodes:
                host.save_disk()

    def run_attached(self, addresses: str) -> None:
        target = attached_target(self.plan, addresses)
        self.left_out = {"the convergence check": "a cluster that kvchaos started"}
        with self.recording(target, f"at {addresses}, bucket {target.bucket}") as load:
            with contextlib.closing(Monitor(load, target, self.progress)), contextlib.closing(load):
                self.await_end()
            with self.noting_errors():
                final.read_keys(load)
            if not self.plan.keep:
                final.delete_keys(load)


def run(plan: Plan, directory: pathlib.Path, history: pathlib.Path) -> None:
    """Raises ValueError if the run cannot begin."""
    os.environ["XDG_STATE_HOME"] = str(directory)  # kvcli keeps its upload checkpoints there
    try:
        trial = Trial(plan, history)
        if plan.attach:
            trial.run_attached(plan.attach)
        else:
            trial.run_in_lab(directory)
    except CLUSTER_ERRORS as error:
        raise ValueError(f"the run could not begin: {error}") from error

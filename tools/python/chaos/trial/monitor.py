"""Records what the cluster says about its health, and when this machine stalls."""

import itertools
import threading

import starling

from chaos.drivers.driver import Target
from chaos.drivers.python import connect
from chaos.history import History
from chaos.plan import GRACE
from chaos.progress import Progress
from chaos.workloads.load import Load
from lab.workers import Workers

TICK = 0.25
STALL = 1.0  # seconds; half of a node's request timeout


def poll_status(target: Target, history: History, stopping: threading.Event) -> None:
    """Asks the nodes in turn. No answer counts as a reported problem."""
    clients: dict[str, starling.Client] = {}
    turns = itertools.count()
    while not stopping.wait(1):
        addresses = target.addresses()
        address = addresses[next(turns) % len(addresses)]
        if address not in clients:
            clients[address] = connect(target, address)
        try:
            problems = [problem["what"] for problem in clients[address].call("cluster.status", timeout=2)["problems"]]
        except starling.Error as error:
            if error.name == "DENIED":
                history.write("note", left_out="the status check", needs="a login with the role monitor")
                return
            problems = [error.message]
        history.write("status", at=history.now(), healthy=not problems, problems=problems)


def watch_machine(load: Load, progress: Progress, stopping: threading.Event) -> None:
    """Records a stall of the harness as a fault of all nodes. That excuses timeouts, and never a wrong answer."""
    last = load.history.now()
    while not stopping.wait(TICK):
        if (stalled := load.history.now() - last - TICK) > STALL:
            nodes = [endpoint.node for endpoint in load.target.endpoints("client")]
            load.history.fault("stall", "this machine was too busy to run the clients", last, nodes,
                               grace=min(stalled, GRACE), slow_network=True)
        progress.totals(sum(session.sent for session in load.sessions), sum(session.done for session in load.sessions))
        last = load.history.now()


class Monitor(Workers):
    def __init__(self, load: Load, observer: Target, progress: Progress):
        super().__init__(lambda: poll_status(observer, load.history, self.stopping),
                         lambda: watch_machine(load, progress, self.stopping))

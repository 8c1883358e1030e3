"""An operator's procedures, as the manual describes them. Clients should not notice them."""

import math
import random
import shutil

from chaos.faults.fault import Effect, Injection, names
from chaos.testbed import BUCKET, Lab
from chaos.workloads.steps import WORKLOADS
from lab.host import Host
from lab.nodes import KVNODE
from lab.programs import version
from lab.security import Login, run_kvcli

UPGRADE_STEPS = 3  # other faults hit the mixed cluster in between


def join(lab: Lab, _: random.Random) -> Injection:
    if len(lab.members) >= len(lab.founders) + 2:
        lab.leave(lab.members[-1])
        lab.wait_until_settled()
    yield Effect(f"{lab.join().name} joins")


def leave(lab: Lab, chance: random.Random) -> Injection:
    if len(lab.members) <= max(3, len(lab.zones)):
        lab.join()
        lab.wait_until_settled()
    host = chance.choice(max((lab.members_in(host.zone) for host in lab.members), key=len))  # of the largest zone
    lab.leave(host)
    yield Effect(f"{host.name} leaves", [host], strikes_later=True)
    lab.wait_until(lambda: not host.runs(), f"{host.name} has left", lab.problems)
    shutil.rmtree(host.data)


def restart_in_turn(lab: Lab, hosts: list[Host], kvnode: str | None = None) -> None:
    for host in hosts:
        lab.await_recovery()
        if status := host.stop():
            raise AssertionError(f"{host.name} exited with status {status} on SIGTERM")
        host.program = kvnode or host.program
        host.launch()


def restart(lab: Lab, chance: random.Random) -> Injection:
    host = chance.choice(lab.members)
    restart_in_turn(lab, [host])
    yield Effect(f"{host.name} is stopped and started", [host])


def upgrade(lab: Lab, chance: random.Random) -> Injection:
    older = [host for host in lab.members if host.program != KVNODE]
    if not older:
        yield from restart(lab, chance)
        return
    hosts = older[:math.ceil(len(lab.members) / UPGRADE_STEPS)]
    lab.kvnode = KVNODE
    restart_in_turn(lab, hosts, KVNODE)
    if hosts == older:
        lab.await_recovery()
        lab.call("cluster.finish_upgrade")
        lab.declare_atomic_items()
    yield Effect(f"{names(hosts)} upgraded to {version()}{'; the upgrade is finished' * (hosts == older)}", hosts)


def install_keys(lab: Lab, *keys: str) -> None:
    """Replaces the key file, updates the login files, and waits until every node uses the keys."""
    staged = lab.directory / "staged.key"
    staged.touch(0o600)
    staged.write_text("".join(keys))
    staged.replace(lab.key.path)
    if len(keys) > 1:
        run_kvcli(*lab.key.flags, "security", "update-login", lab.admin.path, lab.user.path)
        lab.admin.tls = Login(lab.admin.path).tls
    lab.wait_until(lambda: all(len(host.call("cluster.status")[b"security"][b"key_fingerprints"]) == len(keys)
                               for host in lab.members), "all nodes have read the key file")


def rotate(lab: Lab, _: random.Random) -> Injection:
    new = lab.directory / "new.key"
    run_kvcli("security", "init", new)
    install_keys(lab, lab.key.path.read_text(), new.read_text())
    yield Effect("the cluster key is rotated")
    install_keys(lab, new.read_text())
    new.unlink()


def backup(lab: Lab, _: random.Random) -> Injection:
    """Restores into the original cluster, which must undo no write or delete since the backup."""
    saved = lab.directory / "backup"
    lab.kvcli("backup", saved)
    lab.kvcli("backup", "verify", saved)
    yield Effect("a backup is taken, and later restored")
    lab.await_recovery()
    for name, workload in WORKLOADS.items():
        if not workload.is_atomic:  # a restore is meant to bring deleted atomic keys back
            lab.kvcli("restore", saved, "--bucket", BUCKET, "--prefix", name)
    shutil.rmtree(saved)

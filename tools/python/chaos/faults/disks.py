"""Faults of one node's disk."""

import os
import pathlib
import random
import shutil

from chaos.faults.fault import Effect, Injection
from chaos.testbed import Lab
from chaos.workloads.values import HEADER
from lab.host import DISK_BYTES, Host
from lab.nodes import RpcError
from lab.programs import execute, running

FLIPS = 8
BALLAST = {"bucket": "ballast", "timeout_ms": 10_000}


def use_up_preallocated_space(host: Host) -> list[str]:
    """Writes until a replica refuses, and returns the keys."""
    keys = []
    for number in range(200):
        keys.append(str(number))
        try:
            host.call("kv.put", keys[-1], os.urandom(1 << 19), BALLAST | {"w": "all"})
        except (OSError, RpcError):
            break
    return keys


def full(lab: Lab, chance: random.Random) -> Injection:
    host = chance.choice(lab.members)
    # A tmpfs cannot shrink below its contents, so a growing file can make an attempt fail.
    lab.wait_until(lambda: host.resize_disk(shutil.disk_usage(host.disk).used), f"the disk of {host.name} is full")
    keys = use_up_preallocated_space(host)
    yield Effect(f"the disk of {host.name} is full", [host])
    lab.wait_until(lambda: host.resize_disk(DISK_BYTES), f"the disk of {host.name} has its former size")
    for key in keys:
        lab.call("kv.delete", key, BALLAST)


def slow(lab: Lab, chance: random.Random) -> Injection:
    host, milliseconds = chance.choice(lab.members), chance.choice([100, 500, 1500])
    with running("strace", "-f", "-p", host.process.pid, "-e", "trace=fsync,fdatasync",
                 "-e", f"inject=fsync,fdatasync:delay_enter={milliseconds * 1000}") as strace:
        yield Effect(f"each sync of {host.name} takes {milliseconds} ms", [host])
        if strace.poll():
            raise AssertionError(f"strace could not attach to {host.name}; run without the fault 'slow'")


def newest_values(host: Host) -> list[tuple[pathlib.Path, int]]:
    """Returns the file and offset of each key's last stored value. A random offset would mostly hit unused space."""
    files = sorted([*host.data.glob("starling.log/segment-*"), *host.data.glob("starling.db")])
    places = {found["key"]: (file, found.start()) for file in files for found in HEADER.finditer(file.read_bytes())}
    if not places:
        raise AssertionError(f"the files in {host.data} hold no value to damage; raise --rate")
    return list(places.values())


def bitflip(lab: Lab, chance: random.Random) -> Injection:
    host = chance.choice(lab.members)
    host.stop()
    places = newest_values(host)
    for path, offset in chance.sample(places, min(FLIPS, len(places))):
        with path.open("r+b") as file:
            byte = os.pread(file.fileno(), 1, offset)[0]
            os.pwrite(file.fileno(), bytes([byte ^ 1 << chance.randrange(8)]), offset)
    host.damaged = True
    host.launch()
    yield Effect(f"bits flip in the data of {host.name}", [host], loses=host)


def truncate(lab: Lab, chance: random.Random) -> Injection:
    host = chance.choice(lab.members)
    host.stop()
    os.truncate(*chance.choice(newest_values(host)))
    host.damaged = True
    host.launch()
    yield Effect(f"a data file of {host.name} is cut short", [host], loses=host)


def wipe(lab: Lab, chance: random.Random) -> Injection:
    host, seed = chance.sample(lab.members, 2)
    former_id = host.node_id()
    host.kill()
    shutil.rmtree(host.data)
    host.damaged = False
    host.settings |= {"cluster.seeds": seed.peer, "cluster.init": "auto", "cluster.join": "manual"}
    host.start()
    yield Effect(f"{host.name} restarts with an empty disk, and replaces its former self", [host], loses=host)
    lab.change("cluster.replace", former_id, host.node_id())


def rollback(lab: Lab, chance: random.Random) -> Injection:
    host = chance.choice(lab.members)
    snapshot = host.directory / "snapshot"
    host.freeze()
    os.waitid(os.P_PID, host.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
    execute("cp", "-a", "--sparse=always", host.data, snapshot)
    host.thaw()
    yield Effect(f"{host.name} is snapshotted, and later rolled back", [host], loses=host, strikes_later=True)
    host.kill()
    shutil.rmtree(host.data)
    shutil.move(snapshot, host.data)
    host.launch_restored()

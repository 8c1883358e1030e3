"""What is done to a cluster, in phases that the bench takes note of."""

import argparse
import random
import sqlite3
import time

from lab.cluster import Cluster, crash_and_launch, kill_for
from measure.load import Bench, Witness, load_keys, run_bench
from measure.recipes import disaster, large

QUIET = "quiet"
HEALING = "it comes back"
LOOKED_AFTER = 20  # seconds between two looks at the tombstones; ten minutes by default
SETTINGS = {"deletes": {"repair__interval": f"{LOOKED_AFTER}s"}}


def rest(load, seconds, name=QUIET):
    with load.phase(name):
        time.sleep(seconds)


def changes(cluster, load, plan):
    """From three nodes to six and back, one replaced, and one killed in the middle of each change."""

    def change(name, begin, victim):
        with load.phase(name):
            begin()
            time.sleep(0.7)
            kill_for(victim(), 1)
            cluster.wait_until_settled()
        rest(load, 5, "after a change")  # former owners drop what they handed over
        rest(load, 5)

    time.sleep(10)  # what the loading of the keys has left to do is not what is compared with
    rest(load, 10)
    for count in (4, 5, 6):
        change(f"join, {count} nodes", cluster.join, lambda: cluster.members[-1])
    change("replace one", lambda: cluster.replace(cluster.members[-1]), lambda: cluster.members[-1])
    for count in (5, 4, 3):
        change(f"leave, {count} nodes", lambda: cluster.leave(cluster.members[-1]), lambda: cluster.members[0])


def outage(cluster, load, plan):
    """One node is dead while others are written to, and comes back."""
    node = cluster.members[-1]
    rest(load, 15)
    with load.phase("one node dead"):
        node.kill()
        # In a bucket of their own: kvbench would take the other one's writes for stale.
        run_bench(cluster, plan.missed, "load", "--bucket", "missed")
    with load.phase(HEALING):
        node.start("ready:")
        cluster.wait_until(lambda: not owes_hints(cluster), "no hint is left")
    rest(load, 15)


def owes_hints(cluster):
    time.sleep(0.5)  # asking costs the nodes something too
    return any(peer[b"hints_owed"] for node in cluster.members[:-1]
               for peer in node.call("repair.status")[b"peers"])


def storm(cluster, load, plan):
    """One thing after the other, as the seed draws them: nodes are killed, frozen, restarted, come and go."""
    chance = random.Random(plan.seed)

    def kill(node):
        kill_for(node, chance.uniform(0.1, 3))

    def freeze(node):
        node.freeze()
        time.sleep(chance.uniform(0.2, 4))
        node.thaw()

    def restart(node):
        node.stop()
        node.start("ready:")

    def come_and_go(_):
        others = [node for node in cluster.members if node not in cluster.founders]
        if len(others) < 2 or chance.random() < 0.5:
            cluster.join()
        else:
            cluster.leave(chance.choice(others))

    until = time.monotonic() + plan.time
    with load.phase("storm"):
        while time.monotonic() < until:
            chance.choice([kill, freeze, restart, come_and_go])(chance.choice(cluster.members))
            time.sleep(chance.uniform(0, 2))
        cluster.wait_until_settled()
    rest(load, 5)


def kills(cluster: Cluster, load: Bench, plan: argparse.Namespace) -> None:
    """Every few seconds one node is killed, or two, or all at once."""
    chance = random.Random(plan.seed)
    witness = Witness(cluster)
    killed = 0
    until = time.monotonic() + plan.time
    with load.phase("kills"):
        while time.monotonic() < until:
            time.sleep(chance.uniform(1, 4))
            victims = chance.sample(cluster.members, chance.choice([1, 1, 1, 2, 3]))
            crash_and_launch(victims)
            for node in victims:
                node.wait_for("ready:")
            killed += len(victims)
    rest(load, 5)
    lost = witness.end()
    print(f"{killed} kills: {len(lost)} lost of {len(witness.acknowledged)} keys that were written once")
    if lost:
        raise AssertionError(f"acknowledged writes are gone: {lost[:5]}")


def uploads(cluster: Cluster, load: Bench, plan: argparse.Namespace) -> None:
    """Large values go in and out at once, beside small requests."""
    file = large.random_file(cluster, plan.size)
    rest(load, plan.time / 6)
    large.at_once(cluster, load, "uploads", lambda key: large.upload(cluster, key, file), plan.size)
    rest(load, plan.time / 12)
    large.at_once(cluster, load, "downloads", lambda key: large.download(cluster, key), plan.size)
    rest(load, plan.time / 12)


def peak(cluster: Cluster, load: Bench, plan: argparse.Namespace) -> None:
    """Replicas are compared and a node joins, near the highest rate."""
    rest(load, plan.time / 3)
    with load.phase("replicas are compared"):
        for _ in range(round(plan.time / 6)):
            cluster.call_each("repair.now")
            time.sleep(1)
    with load.phase("a node joins"):
        cluster.join()
        cluster.wait_until_settled()
    rest(load, plan.time / 6, "after the join")


def backup(cluster, load, plan):
    """Five nodes are saved while they serve. Then all are lost (disaster.lose_and_restore)."""
    for _ in range(2):
        cluster.join()
    cluster.wait_until_settled()
    time.sleep(10)  # former owners drop what they handed over
    rest(load, 20)
    disaster.save(cluster, load, 20)
    rest(load, 10)


def deletes(cluster, plan):
    """All keys are deleted: while all replicas are there, and while one is dead that comes back."""
    run_bench(cluster, plan.keys, "clear")
    wait_until_empty(cluster, plan, "all replicas were there")
    load_keys(cluster, plan.keys)
    away = cluster.members[-1]
    away.kill()
    run_bench(cluster, plan.keys, "clear")
    time.sleep(30)
    for problem in cluster.members[0].call("cluster.status")[b"problems"]:
        print(f"{away.name} is dead:", problem[b"what"].decode())
    away.start("ready:")
    wait_until_empty(cluster, plan, f"{away.name} came back")


def wait_until_empty(cluster, plan, words):
    """One has let all tombstones go, and none waits anywhere, as they say; and what is left in their files."""
    begun = time.monotonic()
    cluster.wait_until(lambda: max(reaped(cluster)) >= plan.keys, "the tombstones go",
                       why=lambda: [f"{reaped(cluster)} are gone"])
    time.sleep(LOOKED_AFTER)  # a node that was away learns from the others that its old rows are none any more
    cluster.wait_until(lambda: not any(tombstones(cluster)), "the last tombstones go",
                       why=lambda: [f"{tombstones(cluster)} wait"])
    seconds = time.monotonic() - begun
    cluster.stop()
    rows = sum(node.query("SELECT count(*) FROM rows") for node in cluster.members)
    print(f"{words}: {rows} rows are left after {seconds:.0f} s")
    if rows:
        raise AssertionError("what was deleted is still there")
    for node in cluster.members:
        node.start()
    for node in cluster.members:
        node.wait_for("ready:")


def reaped(cluster):
    return [node.call("node.stats").get(b"tombstone_reaped", 0) for node in cluster.members]


def tombstones(cluster):
    return [sum(partition[b"tombstones"] for partition in node.call("repair.status")[b"partitions"])
            for node in cluster.members]


def transfer(cluster, plan):
    """A node joins while no client asks anything."""
    time.sleep(10)
    node = cluster.newcomer(cluster__join="manual")
    time.sleep(2)
    cluster.call("cluster.join", node.peer, {"timeout_ms": 60_000})
    begun = time.monotonic()
    while (change := cluster.members[0].call("cluster.status")[b"change"]) and change[b"stage"] == b"read_old":
        time.sleep(0.03)
    seconds = time.monotonic() - begun
    cluster.members.append(node)
    cluster.wait_until_settled()
    node.stop()
    rows, copied = copy_rows(node)
    print(f"{rows} rows in {seconds:.2f} s; SQLite copies them in {copied:.2f} s: {copied / seconds:.2f} of its rate")


def copy_rows(node):
    """(rows, seconds) of a copy from one SQLite file to another, synced, by SQLite alone."""
    with sqlite3.connect(node.directory / "copy.db", isolation_level=None) as copy:
        copy.execute("PRAGMA journal_mode = WAL")
        copy.execute("PRAGMA synchronous = FULL")
        copy.execute("ATTACH ? AS source", (str(node.database()),))
        copy.execute("CREATE TABLE rows (token INTEGER PRIMARY KEY, key BLOB NOT NULL, row BLOB NOT NULL)")
        begun = time.monotonic()
        rows = copy.execute("INSERT INTO rows SELECT * FROM source.rows").rowcount
        return rows, time.monotonic() - begun

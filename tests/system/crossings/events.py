"""The columns of the table. Each event returns the cluster that carries the features afterwards, with its truth."""

import contextlib
import os
import re
import shutil
import subprocess

import programs
from crossings.cluster import BALLAST, Cluster, Column, Node, eventually
from crossings.features import error_of
from crossings.items import AtomicItems, Items
from crossings.truth import Range, Truth, expect, is_atomic
from harness import wait_until
from lab.nodes import KVNODE, RpcError
from lab.programs import execute, succeeds

EVENTS = {}


class Unavailable(Exception):
    """This machine lacks something that the event needs."""


def event(function):
    EVENTS[function.__name__.rstrip("_")] = function
    return function


def populated(column, **options):
    """Returns a new cluster after the first round."""
    cluster = Cluster(column, "node").found(**options).log_in()
    cluster.write()
    return cluster


def keys_and_items(fate):
    """Returns a pattern for the rest of "2 keys and 3 items FATE", where either part may be missing."""
    return rf"(?:keys? and (\d+) items?|keys?|items?) {fate}"


def expect_count(column, done, pattern, low, high=None):
    """Checks the number before `pattern` in a command's messages, plus any number that `pattern` captures."""
    with column.cell("reports"):
        summary = re.sub(r"(?m)^\d+ %.*", "", done.stderr)  # a slow command also reports its progress
        count, claim = Range(low, low if high is None else high), re.search(rf"(\d+) {pattern}", summary)
        count.pin(claimed := sum(map(int, claim.groups("0"))) if claim else 0)
        expect(claimed, count, f"the count in {done.stderr!r}")


def back_up(cluster, node=None):
    """Returns the directory of a new backup, and the truth that it holds."""
    directory = cluster.column.root / "backup"
    truth = cluster.truth
    items = sum(kind not in ("plain", "atomic") for _, kind, _ in truth.keys)
    keys = len(truth.keys) - items
    for words in (["backup", directory], ["backup", "verify", directory]):
        done = cluster.kvcli(*words, node=node)
        expect_count(cluster.column, done, r"keys? \(", keys, keys + truth.uncounted)
        expect_count(cluster.column, done, "items", items, items + truth.expired_items)
    return directory, cluster.truth.copy()


def overwrite_with(truth, saved):
    """Applies a restore or import that replaces values. Returns the least and the most keys that it writes."""
    changed = [name for name, values in saved.keys.items() if truth.differs(name, values)]
    # A busy machine can make an equal deadline look different, and the key is then written again.
    unsure = [name for name, values in saved.keys.items()
              if name not in changed and any(value.deadline for value in values)]
    for name in changed:
        truth.write_back(name, saved.keys[name])
    for name, (value, *_) in truth.keys.items():
        if value.version and name in unsure:
            value.version = Range(value.version.low)
    truth.held = {owner: held for owner, held in truth.held.items() if owner[0] == "large"}
    return len(changed), len(changed) + len(unsure)


@event
def backup(column):
    """A backup is taken while a replica is behind. The cluster is lost, and a new one gets everything."""
    old = populated(column)
    directory, saved = back_up(old, old.leave_one_behind())
    old.verify()
    for node in old.members:
        node.kill()
    new = Cluster(column, "new").found()
    new.truth = Truth(defaults=saved.defaults, users=saved.users, revoked_tokens=saved.revoked_tokens, held=saved.held,
                      versions={name: version for name, version in saved.versions.items() if name not in saved.keys})
    for name, values in saved.keys.items():
        new.truth.write_back(name, values)
    expect_count(column, new.kvcli("restore", directory), keys_and_items("restored"), len(saved.keys))
    return new.log_in(old.login)


@event
def restore(column):
    """An older backup is restored into its own cluster while a replica is behind: first joined, then replacing."""
    cluster = populated(column)
    directory, saved = back_up(cluster)
    behind, truth = cluster.leave_one_behind(), cluster.truth
    returning = [name for name in saved.keys if is_atomic(name) and name not in truth.keys]
    for name in returning:
        truth.write_back(name, saved.keys[name])
    expect_count(column, cluster.kvcli("restore", directory, node=behind), keys_and_items("restored"), len(returning))
    cluster.verify()
    done = cluster.kvcli("restore", directory, "--replace", "--yes", node=behind)
    expect_count(column, done, keys_and_items("restored"), *overwrite_with(truth, saved))
    truth.defaults |= saved.defaults
    return cluster


@event
def export(column):
    """An export is taken while a replica is behind, and fills a new cluster. Users and defaults do not move."""
    old, file = populated(column), column.root / "export"
    done = old.kvcli("export", file, node=old.leave_one_behind())
    saved = old.truth.copy()
    expect_count(column, done, keys_and_items("exported"), len(saved.keys))
    old.verify()
    for node in old.members:
        node.kill()
    new = Cluster(column, "new").found().log_in()
    new.truth = Truth(revoked_tokens=[user["token"] for user in saved.users.values()], held=saved.held)
    for name, values in saved.keys.items():
        new.truth.write_back(name, values)
    AtomicItems.jobs(new).set_defaults(items="atomic")
    expect_count(column, new.kvcli("import", file), keys_and_items("written"), len(saved.keys))
    return new


@event
def import_(column):
    """An older export is imported into its own cluster while a replica is behind: first skipping, then replacing."""
    cluster, file = populated(column), column.root / "export"
    cluster.kvcli("export", file)
    saved = cluster.truth.copy()
    behind, truth = cluster.leave_one_behind(), cluster.truth
    returning = [name for name in saved.keys if name not in truth.keys]
    for name in returning:
        truth.write_back(name, saved.keys[name])
    expect_count(column, cluster.kvcli("import", file, node=behind), keys_and_items("written"), len(returning))
    cluster.verify()
    done = cluster.kvcli("import", file, "--existing", "replace", node=behind)
    expect_count(column, done, keys_and_items("written"), *overwrite_with(truth, saved))
    return cluster


@event
def fork(column):
    """Copies of the disks, with undelivered hints, become a staging cluster. Later it gets production's backup."""
    production = populated(column)
    production.stop(production.members[2])
    production.write()
    staging = Cluster(column, "staging")
    staging.truth, staging.prefix = production.truth.copy(), "staging/"
    staging.members = [staging.new_node(node.settings["node.zone"], **{"cluster.fork": "staging"})
                       for node in production.members]
    for node in production.running():
        node.stop()
    for node, clone in zip(production.members, staging.members):
        shutil.copytree(node.data, clone.data)
        clone.settings["cluster.seeds"] = ",".join(other.peer for other in staging.members)
    for cluster in (production, staging):
        for node in cluster.members:
            node.launch()
        for node in cluster.members:
            node.wait_for("ready:")
        cluster.log_in(production.login)
    staging.verify()
    at_fork = staging.truth.copy()
    production.write()
    staging.write()
    for cluster in (production, staging):
        cluster.verify()

    directory, saved = back_up(production)
    for node in production.members:
        node.kill()
    truth = staging.truth
    changed = [name for name, values in saved.keys.items()
               if name not in truth.keys or not is_atomic(name) and truth.differs(name, values)]
    for name in at_fork.keys.keys() | saved.keys.keys():
        if not is_atomic(name) and name not in saved.keys:
            del truth.keys[name]
        elif not is_atomic(name) or name not in truth.keys:
            truth.write_back(name, saved.keys[name])
        elif name in saved.keys:  # an atomic key keeps its value, and gets at least the saved version
            truth.keys[name][0].version = Range(saved.keys[name][0].version.low)
    truth.defaults = saved.defaults | truth.defaults
    expect_count(column, staging.kvcli("restore", directory), keys_and_items("restored"), len(changed))
    staging.prefix = ""
    return staging


@event
def clear(column):
    """Every bucket is cleared while one replica is behind and another is down. Defaults and users stay."""
    cluster = populated(column)
    behind, down = cluster.leave_one_behind(), cluster.members[0]
    cluster.stop(down)
    for bucket in sorted({bucket for bucket, _, _ in cluster.truth.keys}):
        names = [name for name in cluster.truth.keys if name[0] == bucket]
        report = cluster.kvcli_json("-w", "quorum", "bucket", "clear", bucket, "--yes", node=behind)
        with column.cell("reports"):
            expect((report["keys"], report["deleted"] + report["changed"]), (len(names),) * 2, f"cleared in {bucket}")
        for name in names:
            del cluster.truth.keys[name]
    cluster.verify()
    cluster.start(down)
    return cluster


def change_ring(cluster, *words, joins=None, leaves=None):
    """Runs a round while slow transfers hold the change in its first stage, and then completes it."""
    nodes = [*cluster.members, *filter(None, [joins])]
    for node in nodes:
        node.throttle(True)
    cluster.kvcli("cluster", *words)
    cluster.await_contact()
    cluster.write()
    cluster.verify()
    expect(cluster.call("cluster.ring")[b"stage"], b"read_old", "the stage after the round")
    for node in nodes:
        node.throttle(False)
    cluster.members = [node for node in nodes if node is not leaves]
    cluster.kvcli("cluster", "status", "--wait", code=None)
    with cluster.column.cell("reports"):
        expect({node.name: node.call("cluster.status")[b"change"] for node in cluster.members},
               {node.name: None for node in cluster.members}, "changes after status --wait")
    cluster.await_settled()
    return cluster


def spare(cluster, zone):
    return cluster.new_node(zone, **{"cluster.seeds": cluster.running()[0].peer}).start()


@event
def join(column):
    """A node joins while a replica is behind."""
    cluster = populated(column)
    cluster.leave_one_behind()
    node = spare(cluster, "b")
    return change_ring(cluster, "join", node.peer, joins=node)


@event
def leave(column):
    """A node leaves while a replica is behind, so that it has one of only two copies of a round."""
    cluster = populated(column)
    cluster.leave_one_behind()
    node = cluster.members[0]
    change_ring(cluster, "leave", node.name, leaves=node)
    wait_until(lambda: not node.runs(), f"{node.name} has exited")
    expect(node.process.returncode, 0, f"the exit code of {node.name}")
    return cluster


@event
def replace(column):
    """A node is lost with one of only two copies of a round, and a new one replaces it."""
    cluster = populated(column)
    cluster.leave_one_behind()
    lost = cluster.members[1]
    lost.kill()
    cluster.await_contact()
    node = spare(cluster, "b")
    return change_ring(cluster, "replace", lost.name, node.peer, joins=node, leaves=lost)


def await_safe_stop(cluster, node):
    """Waits until a stop would leave all keys a majority. It is never safe for the bucket that defaults to `all`."""
    reason = cluster.kvcli("cluster", "can-stop", node.name, "--wait", code=5).stdout
    expect("r and w of bucket" in reason, True, reason)


def start_empty(cluster, node, init):
    """Moves a member to an empty volume as an orchestrator would, and waits for the takeover."""
    await_safe_stop(cluster, node)
    node.kill()
    shutil.rmtree(node.data)
    node.settings |= {"cluster.seeds": ",".join(other.peer for other in cluster.members), "cluster.join": "auto",
                      "cluster.init": init}
    node.throttle(False)
    node.start("ready:")


@event
def empty_volumes(column):
    """Each node in turn starts on an empty volume, the first with one of only two copies of a round."""
    cluster = populated(column)
    cluster.leave_one_behind()
    for node in cluster.members:
        start_empty(cluster, node, "auto")
    cluster.await_settled()
    cluster.await_contact()
    return cluster


@event
def init_again(column):
    """The founder loses its volume, and still has cluster.init = true."""
    cluster = populated(column)
    cluster.leave_one_behind()
    start_empty(cluster, cluster.members[0], "true")
    cluster.await_settled()
    cluster.await_contact()
    return cluster


@event
def replica_count(column):
    """The count falls to one while a replica is behind. A setting of three is reported, and the advice is followed."""
    cluster = populated(column, prepare=lambda node: node.settings.update({"cluster.replicas": "3"}))
    cluster.leave_one_behind()
    change_ring(cluster, "replicas", 1)
    with column.cell("reports"):
        expect("kvcli cluster replicas 3" in cluster.kvcli("status", code=None).stdout, True, "the status advises")
    cluster.compare_keys(cluster.members[2], "quorum")
    with column.cell("quorum"):  # reads of one replica overlap all writes now, and would not with three
        expect("miss writes" in cluster.kvcli("cluster", "replicas", 3, code=1).stderr, True, "the change is refused")
    cluster.kvcli("cluster", "replicas", 3, "--wait", "--skip-checks")
    return cluster


def flip_bytes(node, contents):
    """Damages each stored copy of these values."""
    missing = set(contents)
    for path in node.data.glob("starling.log/segment-*"):
        stored = bytearray(path.read_bytes())
        for content in contents:
            while (offset := stored.find(content)) >= 0:
                stored[offset + 1] ^= 1
                missing.discard(content)
        path.write_bytes(stored)
    expect(missing, set(), f"values that are not in the files of {node.name}")


@event
def damage(column):
    """A value of each bucket rots, and the ring with its users, on a node with one of only two copies of them."""
    cluster = populated(column)
    cluster.leave_one_behind()
    node = cluster.members[1]
    cluster.stop(node)
    newest = {bucket: value.content[:32] for (bucket, _, _), values in cluster.truth.keys.items() for value in values
              if value.content.startswith(b"<") and (bucket != "large" or len(value.content) > 100)}
    flip_bytes(node, [*newest.values(), *(name.encode() for name in cluster.truth.users if name != "app")])
    cluster.write()

    def has_salvaged():
        if not node.runs():
            node.launch()  # as a service manager would
        try:
            node.call("kv.scan_all", {"r": "one", "limit": 1000})
        except (OSError, RpcError):
            pass
        return "was damaged" in node.log.read_text() and "ready:" in node.log_text()
    wait_until(has_salvaged, f"{node.name} has found the damage")
    cluster.await_contact()
    return cluster


@event
def rollback(column):
    """A node returns to a snapshot, and so forgets one of only two copies of a round."""
    cluster = populated(column)
    node, snapshot = cluster.members[1], column.root / "snapshot"
    cluster.stop(node)
    shutil.copytree(node.data, snapshot)
    cluster.start(node)
    cluster.leave_one_behind()
    node.kill()
    cluster.await_contact()
    cluster.write()
    shutil.rmtree(node.data)
    snapshot.rename(node.data)
    node.flags = ["--restored"]
    cluster.start(node)
    return cluster


@event
def stop_during_recovery(column):
    """A restored node catches up slowly. The next node may stop only afterwards, and then nothing is missing."""
    cluster = populated(column)
    first, second, restored = cluster.members[:3]
    restored.flags = ["--restored"]
    cluster.stop(restored)
    cluster.write_without_hints()
    restored.throttle(True)
    cluster.start(restored)
    with column.cell("reports"):
        for words, code in ((["cluster", "can-stop", second.name], 5), (["status"], 1)):
            expect("recover" in cluster.kvcli(*words, node=first, code=code).stdout, True, f"{words} names it")
    restored.throttle(False)
    await_safe_stop(cluster, second)
    cluster.stop(second)
    cluster.verify()
    cluster.start(second)
    return cluster


@event
def recover(column):
    """All nodes start as restored ones, one of them a round behind, and the operator follows the status."""
    cluster = populated(column)
    cluster.leave_one_behind()
    for node in cluster.members:
        node.kill()
    for node in cluster.members:
        node.flags = ["--restored"]
        node.launch()
    for node in cluster.members:
        node.wait_for("ready:")
    wait_until(lambda: "kvcli cluster recover" in cluster.kvcli("status", code=None).stdout, "the status has advice")
    eventually(lambda: cluster.kvcli("cluster", "recover", "--yes"))
    cluster.await_contact()
    return cluster


def mount_small_disk(column: Column, node: Node, size: str = "128m") -> None:
    node.data.mkdir()
    if "CROSSINGS_ISOLATED" not in os.environ or not succeeds("mount", "-t", "tmpfs", "-o", f"size={size}", "disk",
                                                              node.data):
        raise Unavailable("a tmpfs cannot be mounted")
    column.cleanup.callback(execute, "umount", "--lazy", node.data)


def fill_disk(cluster, node):
    """Takes the free space, and then the space that the node has preallocated."""
    def is_full():
        with open(node.data / "ballast", "ab", buffering=0) as ballast, contextlib.suppress(OSError):
            while ballast.write(bytes(1 << 20)):
                pass
        error_of(lambda: node.call("kv.put", os.urandom(8).hex(), os.urandom(1 << 18),
                                   {"bucket": BALLAST, "w": "one"}))
        cluster.truth.uncounted += 1
        return any(b"this node is full" in problem[b"what"] for problem in node.call("cluster.status")[b"problems"])
    wait_until(is_full, f"the disk of {node.name} is full")
    cluster.full.append(node)


def expect_unverified(cluster):
    """Checks that `repair now` does not call the replicas equal while one lacks writes."""
    with cluster.column.cell("reports"), contextlib.suppress(subprocess.TimeoutExpired):
        done = cluster.kvcli("repair", "now", code=None, seconds=7)  # it compares at once, and after five seconds
        expect(done.returncode == 0, False, f"repair now succeeds with {done.stdout!r}")


@event
def full_disk(column):
    """One disk is full during a round. Then all are: writes are refused, but reads, deletes and a backup work."""
    def buckets_of(feature):
        return map(cluster.bucket, {bucket for bucket, _, _ in cluster.truth.keys if feature.owns(bucket)})

    def refuses_writes(feature):
        for bucket in buckets_of(feature):
            expect(error_of(lambda: bucket.put("refused")), "DISK_FULL", f"a put into {bucket.name}")

    def takes_deletes(feature):
        for bucket in buckets_of(feature):
            for key in bucket.keys("")[:1]:
                bucket.delete(key, bucket.read(key))
            for key in bucket.keys("", "atomic")[:1]:
                bucket.atomic_delete(key)

    cluster = populated(column, prepare=lambda node: mount_small_disk(column, node))
    fill_disk(cluster, cluster.members[2])
    cluster.write()
    cluster.verify()
    expect_unverified(cluster)
    for node in cluster.members:
        fill_disk(cluster, node)
    column.each_feature(refuses_writes)
    with column.cell(Items.name):
        inbox = Items.inbox(cluster)
        expect(error_of(lambda: inbox.put("refused")), "DISK_FULL", "a put of an item")
    column.each_feature(takes_deletes)  # only now, because the space that they free lets writes resume
    with column.cell(Items.name):
        inbox.delete_range("queue", "queuf")
    with column.cell(AtomicItems.name):
        AtomicItems.jobs(cluster).delete_range("queue", "queuf")
    cluster.verify()
    back_up(cluster)
    for node in cluster.members:
        (node.data / "ballast").unlink()
    cluster.full = []
    cluster.kvcli("bucket", "clear", BALLAST, "--yes")
    return cluster


def garbage_of(cluster: Cluster) -> dict[str, tuple[int, str]]:
    """Returns the amount of each kind in the status, and what it waits for."""
    return {one["kind"]: (one["amount"], one["waits_for"])
            for one in cluster.kvcli_json("status", code=None)["garbage"]}


@event
def expiry_in_outage(column: Column) -> Cluster:
    """Keys expire while a node is down. The others reclaim them and a round's deletes without it, and it returns."""
    cluster, sessions = populated(column), 300
    node = cluster.members[2]
    node.kill()
    cluster.await_contact()
    cluster.write()  # first, because its sloppy writes need hints, which the sessions use up
    for number in range(sessions):
        cluster.call("kv.put", str(number), "session", {"bucket": BALLAST, "ttl_ms": 1})
    cluster.call("atomic.put", "lease", "holder", {"bucket": BALLAST, "ttl_ms": 1})

    def is_shown() -> bool:
        found = garbage_of(cluster)
        waiting = {kind for kind, (_, waits_for) in found.items() if waits_for == "member"}
        return (waiting >= {"tombstones", "expired", "hints", "replaced_chunk_bytes"}
                and found["tombstones"][0] >= 2 * sessions)
    wait_until(is_shown, lambda: f"the status shows all kinds of garbage: {garbage_of(cluster)}", every=0.5)
    report = cluster.kvcli_json("reclaim")
    with column.cell("reports"):
        expect((report["large_values"], any("is excluded" in text for text in report["warnings"])), (1, True),
               "reclaim")
        wait_until(lambda: sum(amount for amount, _ in garbage_of(cluster).values()) < sessions / 3,
                   "only retry records and sloppy writes are left")
    cluster.write()
    cluster.verify()
    cluster.start(node)
    node.wait_for("has resynced")
    return cluster


@event
def rewritten_large_value(column: Column) -> Cluster:
    """The versions of one large value add up to more than a disk. All replicas take every one."""
    cluster = populated(column, prepare=lambda node: mount_small_disk(column, node, "192m"))
    source, copy = column.root / "report", column.root / "copy"
    for _ in range(22):
        source.write_bytes(os.urandom(9 << 20))
        cluster.kvcli("-b", BALLAST, "-w", "all", "put", "report", "--file", source)
    cluster.kvcli("-b", BALLAST, "get", "report", "-o", copy)
    with column.cell("large"):
        expect(copy.read_bytes() == source.read_bytes(), True, "the last version is intact")
    cluster.kvcli("-b", BALLAST, "delete", "report")
    cluster.write()
    return cluster


@event
def long_outage(column):
    """A node is down for two rounds, for more writes than hints are kept, and until it is declared dead."""
    cluster = populated(column)
    node = cluster.members[2]
    node.kill()
    cluster.await_contact()
    cluster.write()
    cluster.write_without_hints()
    eventually(lambda: expect([member["state"] for member in cluster.kvcli_json("status", code=1)["members"]
                               if member["name"] == node.name], ["dead"], f"the state of {node.name}"))
    cluster.verify()
    expect_unverified(cluster)
    cluster.start(node)
    return cluster


@event
def upgrade(column):
    """A rolling upgrade from $RELEASE, by default the latest, with a round while each node is down."""
    try:
        released = str(programs.folder_of_programs() / "kvnode")
    except programs.Missing as missing:
        raise Unavailable(str(missing)) from missing

    def downgrade(node):
        node.program = released
        if programs.VERSION < (0, 5):
            node.settings["quorum.read"] = "quorum"  # with "one", an upload can fail in 0.4.0

    column.upgraded, column.has_collections = programs.VERSION >= (0, 6), programs.VERSION >= (0, 5)
    cluster = populated(column, prepare=downgrade)
    for node in cluster.members:
        cluster.stop(node)
        cluster.write()
        node.program = KVNODE
        node.settings["quorum.read"] = column.settings["quorum.read"]
        cluster.start(node)
        cluster.verify()
    eventually(lambda: cluster.kvcli("cluster", "upgrade", "finish", "--yes"))
    cluster.await_contact()
    column.upgraded = column.has_collections = True
    return cluster

"""The events of exact restores and incremental backups."""

import pathlib

from crossings.cluster import Cluster, Column, Node
from crossings.events import back_up, change_ring, event, expect_count, keys_and_items, populated, spare
from crossings.truth import Truth, expect, is_atomic


def restore_exactly(cluster: Cluster, directory: pathlib.Path, saved: Truth, node: Node | None = None,
                    flags: tuple[str, ...] = ()) -> None:
    """Makes the cluster equal to a backup, after a dry run that must have the same counts."""
    truth = cluster.truth

    def differs(name: tuple[str, str, str]) -> bool:
        ours, theirs = truth.keys[name][0].version, saved.keys[name][0].version
        return bool(truth.differs(name, saved.keys[name]) or ours and ours.low < theirs.low)

    common = saved.keys.keys() & truth.keys.keys()
    changed = set(filter(differs, common))
    fates = {"created": saved.keys.keys() - common, "changed": changed, "unchanged": common - changed,
             "removed": truth.keys.keys() - common}
    for flag in ("--dry-run", "--yes"):
        cluster.compare_keys(cluster.coordinator(), "quorum")
        counts = cluster.kvcli_json("restore", directory, "--exact", flag, *flags, node=node)
        with cluster.column.cell("reports"):
            expect({fate: counts[fate] for fate in fates}, {fate: len(names) for fate, names in fates.items()},
                   f"the counts with {flag}")
    for name in fates["removed"]:
        del truth.keys[name]
    for name in fates["created"] | changed:
        truth.write_back(name, saved.keys[name])
    truth.defaults = saved.copy().defaults
    truth.held = {owner: held for owner, held in truth.held.items() if owner[0] == "large"}
    cluster.verify()


@event
def undo_clear(column: Column) -> Cluster:
    """Every bucket is cleared by mistake, and clients write on. Only an exact restore undoes both."""
    cluster: Cluster = populated(column)
    directory, saved = back_up(cluster)
    for bucket in sorted({bucket for bucket, _, _ in saved.keys}):
        cluster.kvcli("-w", "quorum", "bucket", "clear", bucket, "--yes")
    cluster.truth.keys.clear()
    returning = [name for name in saved.keys if is_atomic(name)]
    for name in returning:
        cluster.truth.write_back(name, saved.keys[name])
    done = cluster.kvcli("restore", directory)
    expect_count(column, done, keys_and_items("restored"), len(returning))
    expect_count(column, done, keys_and_items("stay deleted"), len(saved.keys) - len(returning))
    cluster.verify()
    restore_exactly(cluster, directory, saved, cluster.leave_one_behind())
    return cluster


@event
def encrypted_chain(column: Column) -> Cluster:
    """An encrypted full and incremental backup, taken with a replica behind, restore a cleared cluster."""
    cluster: Cluster = populated(column)
    key, full, changes = (column.root / name for name in ("backup.key", "full", "changes"))
    cluster.kvcli("backup", "keygen", key)
    cluster.kvcli("backup", full, "--encrypt-to", f"{key}.pub")
    cluster.kvcli("backup", changes, "--incremental", full, "--encrypt-to", f"{key}.pub",
                  node=cluster.leave_one_behind())
    saved = cluster.truth.copy()
    for bucket in sorted({bucket for bucket, _, _ in saved.keys}):
        cluster.kvcli("-w", "quorum", "bucket", "clear", bucket, "--yes")
    cluster.truth.keys.clear()
    restore_exactly(cluster, changes, saved, flags=("--decrypt-with", str(key)))
    return cluster


@event
def standby(column: Column) -> Cluster:
    """A standby follows incremental backups, taken with a replica behind and after a join, and then takes over."""
    production = populated(column)
    newest, saved = back_up(production)
    second: Cluster = Cluster(column, "standby").found()
    second.truth = Truth(defaults=saved.defaults, users=saved.users, revoked_tokens=saved.revoked_tokens)
    for name, values in saved.keys.items():
        second.truth.write_back(name, values)
    expect_count(column, second.kvcli("restore", newest, "--exact", "--yes"), keys_and_items("restored"),
                 len(saved.keys))
    second.log_in(production.login).verify()

    def follow(base: pathlib.Path, node: Node) -> pathlib.Path:
        directory = base.with_name(base.name + "+")
        production.kvcli("backup", directory, "--incremental", base, node=node)
        restore_exactly(second, directory, production.truth.copy())
        return directory

    newest = follow(newest, production.leave_one_behind())
    joiner = spare(production, "b")
    change_ring(production, "join", joiner.peer, joins=joiner)
    follow(newest, joiner)
    for node in production.members:
        node.kill()
    return second

"""Linked sites: two events that carry every feature to another site, and a row that is linked during every event."""

from crossings.cluster import Cluster, eventually
from crossings.events import event, garbage_of, populated, spare
from crossings.features import FEATURES, Feature
from crossings.truth import Truth
from harness import PATIENCE, wait_until


def link(sink, source):
    """Gives the sink one address. The login is the administrator's, because another row checks the list of users."""
    sink.kvcli("link", "add", source.name, source.running()[0].address, "--link-login", source.login.path)


def copy_defaults(sink, source):
    for bucket, defaults in source.truth.defaults.items():
        if sink.truth.defaults.get(bucket) != defaults:
            sink.bucket(bucket).set_defaults(**defaults)


def catch_up(sink, source):
    """Waits for the link, and expects the source's keys at the sink from now on."""
    copy_defaults(sink, source)
    sink.kvcli("link", "wait", "--for", f"{PATIENCE}s")
    copied = source.truth.copy()
    sink.truth.keys, sink.truth.versions = copied.keys, copied.versions


def second_site(source):
    """Returns a new cluster that pulls from the source. Contexts, positions and logins of the source are void there."""
    sink = Cluster(source.column, "second").found().log_in()
    sink.truth = Truth(revoked_tokens=[user["token"] for user in source.truth.users.values()],
                       held=source.truth.copy().held)
    copy_defaults(sink, source)
    link(sink, source)
    return sink


@event
def migration(column):
    """A new cluster is linked while a replica is behind, grows during a round, and takes over without loss."""
    old = populated(column)
    old.leave_one_behind()
    new = second_site(old)
    joiner = spare(new, "b")
    new.kvcli("cluster", "join", joiner.peer)
    old.write()
    new.members.append(joiner)
    new.await_settled()
    catch_up(new, old)
    new.kvcli("link", "promote", "--all")
    with column.cell("reports"):
        new.kvcli("link", "verify")
    new.kvcli("link", "remove", old.name)
    for node in old.members:
        node.kill()
    return new


@event
def failover(column):
    """A standby is suspended during a round, whose deletes are reaped. It resyncs, and then the source is lost."""
    source = populated(column)
    standby = second_site(source)
    catch_up(standby, source)
    consumers = {entry["name"] for entry in source.kvcli_json("link", "list")["links"]}
    consumer, = consumers - {f"{source.name}-partner"}
    source.kvcli("link", "suspend", consumer)

    def reaped():
        return sum(node.call("node.stats").get(b"tombstone_reaped", 0) for node in source.members)
    source.write()
    before = reaped()
    source.kvcli("reclaim")
    wait_until(lambda: reaped() > before or "tombstones" not in garbage_of(source), "tombstones are reaped")
    standby.stop(standby.members[2])
    source.kvcli("link", "resume", consumer)
    catch_up(standby, source)
    for node in source.members:
        node.kill()
    standby.start(standby.members[2])
    standby.kvcli("link", "promote", "--all", "--force")
    standby.kvcli("link", "remove", source.name)
    return standby


class Links(Feature):
    """Each cluster is linked both ways with a site of one node, which writes this row's keys."""

    name = "links"
    partners = {}

    def partner_of(self, cluster):
        if cluster not in self.partners:
            partner = self.partners[cluster] = Cluster(cluster.column, f"{cluster.name}-partner")
            partner.members = [partner.new_node("a", **{"cluster.init": "true"}).start("ready:")]
            copy_defaults(partner.log_in(), cluster)
            link(partner, cluster)
            link(cluster, partner)
        return self.partners[cluster]

    def write(self, cluster, number):
        if not cluster.column.upgraded:
            return
        partner, bucket = self.partner_of(cluster), cluster.bucket(self.name)
        partner.prefix = cluster.prefix
        partner.truth.keys = cluster.truth.keys
        remote = partner.bucket(self.name)
        changed = [*bucket.keys("deleted"), *(f"kept {number}.{index}" for index in range(8))]
        for key in changed:
            seen = eventually(lambda: remote.read(key))
            (remote.delete if key.startswith("deleted") else remote.put)(key, seen)
        bucket.put(f"deleted {number}")
        if cluster.impaired() and any(node.is_throttled for node in cluster.members):
            # No majority has the earlier rounds, so `link wait` would wait for the repair. New writes must not.
            for key in changed:
                eventually(lambda: bucket.read(key))
        else:
            cluster.kvcli("link", "wait", partner.name, "--for", f"{PATIENCE}s", node=cluster.coordinator())

    def check_healed(self, cluster):
        partner = self.partner_of(cluster)
        catch_up(partner, cluster)
        cluster.truth.compare(partner.listing(partner.members[0], "quorum"), lambda _: True, "at the other site")
        partner.kvcli("link", "verify")


# The other site would bring back rows that a cluster has lost, and so hide faults. The row runs only with --linked.
LINKS = FEATURES.pop()

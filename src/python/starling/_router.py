"""Ranks the nodes that could take a request."""

from __future__ import annotations

import logging
import os
from typing import Dict, Iterable, List, Optional, Set, Tuple, Union

from ._arguments import TEXT, to_bytes
from ._login import LoginSource
from ._node import Address, Node, State, parse_address, parse_addresses
from ._placement import Member, Ring, partition_of
from ._protocol import Request

Addresses = Union[str, Iterable[str]]

# A replica is slow if its writes take this factor, and this many seconds, longer than those of the fastest.
_SLOW_FACTOR, _SLOW_MARGIN = 3, 0.05


class Cluster:
    """The configuration and the routing hints that all sessions of a client share. Every change is atomic."""

    def __init__(self, nodes: Iterable[Addresses], client_name: str, login: Optional[LoginSource] = None,
                 zone: Optional[str] = None) -> None:
        groups = [node if isinstance(node, Iterable) and not isinstance(node, TEXT) else [node] for node in nodes]
        self.seeds = [address for group in groups or [["127.0.0.1:4701"]] for text in group
                      for address in parse_addresses(text)]
        if not self.seeds:
            raise ValueError("the list of nodes is empty: give at least one HOST:PORT")
        self.client_name = to_bytes(client_name, "name").decode()
        self.login = login
        self.zone = os.environ.get("STARLING_ZONE", "") if zone is None else to_bytes(zone, "zone").decode()
        self._zone_is_unknown = False
        self.ring = Ring()
        self.refresh_at = 0.0
        self.unresponsive: Set[Address] = set()  # dialed, and no response to hello since

    def prefers_zone(self, request: Request) -> bool:
        return bool(self.zone) and not request.ignores_zone and not request.prefers_seed

    def check_zone(self) -> None:
        """Warns once if no member is in the client's zone. A program must survive the removal of those nodes."""
        zones = {member.zone for member in self.ring.members}
        has_warned, self._zone_is_unknown = self._zone_is_unknown, self.zone not in zones | {""}
        if self._zone_is_unknown and not has_warned:
            names = ", ".join(sorted(zones - {""}))
            logging.getLogger("starling").warning("no node is in the zone %r, so no node is preferred: %s", self.zone,
                                                  f"name one of {names}" if names else "the nodes have no node.zone")


class Router:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self.nodes = {address: Node(address, is_seed=True) for address in cluster.seeds}
        self._seeds = list(self.nodes.values())
        self._by_member: Dict[Member, Optional[Node]] = {}
        self._ring = cluster.ring  # of _by_partition; other sessions replace the cluster's
        self._by_partition: Dict[Tuple[int, bool], List[Node]] = {}  # with and without a preference for the zone
        self._round_robin = 0
        self.is_connected = False  # to any node

    def connections_changed(self) -> None:
        """Clears the caches, and forgets failed nodes whose address has left the ring."""
        self._by_member.clear()
        self._by_partition.clear()
        addresses = {member.address for member in self._cluster.ring.members}
        self.nodes = {address: node for address, node in self.nodes.items()
                      if node.is_seed or node.state is not State.CLOSED or str(node) in addresses}
        self.is_connected = any(node.usable for node in self.nodes.values())

    def admit(self, node: Node) -> bool:
        """Returns whether a node that has answered hello is in the client's cluster, which the first one decides.

        The client moves to another cluster only if most seeds are in it, and no old member can be reached.
        """
        ring = self._cluster.ring
        if node.cluster_id in ("", ring.cluster_id):
            return True
        if ring.cluster_id:
            moved_seeds = sum(seed.cluster_id == node.cluster_id for seed in self._seeds)
            others = [other for other in (*self._seeds, *self._nodes_of(ring.members))
                      if other.cluster_id != node.cluster_id]
            # A single failure may be just a broken connection.
            if 2 * moved_seeds <= len(self._seeds) or any(other.failures < 2 for other in others):
                return False
            logging.getLogger("starling").warning("cluster %s is gone: the client now uses cluster %s at %s",
                                                  ring.cluster_id, node.cluster_id, node)
        self._cluster.ring, self._cluster.refresh_at = Ring(node.cluster_id), 0.0
        return True

    def replicas(self, request: Request, now: float) -> List[Node]:
        """Returns the preference list of the request's key, with near replicas first and slow ones last."""
        if request.token is None:
            return []
        ring, prefers_zone = self._cluster.ring, self._cluster.prefers_zone(request)
        if ring is not self._ring:
            self._ring, self._by_partition = ring, {}
        place = partition_of(request.token, len(ring.assignment)), prefers_zone
        if place not in self._by_partition:
            members = ring.replicas_of(request.token)
            if prefers_zone:
                members.sort(key=lambda member: (member.slow_disk, not self._is_near(member)))
            self._by_partition[place] = self._nodes_of(members)
        nodes = self._by_partition[place]
        if prefers_zone:  # between distant zones, a slow write is no sign of a slow disk
            return nodes
        if nodes and nodes[0].usable and nodes[0].write_latency.estimate(now) <= _SLOW_MARGIN:
            return nodes
        fastest = min((node.write_latency.estimate(now) for node in nodes if not node.failures), default=0.0)
        limit = fastest * _SLOW_FACTOR + _SLOW_MARGIN
        return sorted(nodes, key=lambda node: node.write_latency.estimate(now) > limit)

    def candidates(self, request: Request, replicas: List[Node], attempts: int = 0) -> List[Node]:
        """Returns every node that may take the request, the best first."""
        only_seeds = request.target == "node" or request.target == "cluster" and not attempts
        if only_seeds and not all(node.failures for node in self._seeds):
            return self._seeds
        connected = [node for node in self.nodes.values() if node.usable]
        self._round_robin += 1
        # Scans stay at one node until it fails one, because its disk has read ahead.
        turn = os.getpid() if request.is_scan else self._round_robin
        first = turn % max(len(connected), 1)
        # Behind NAT a replica is reachable only as a seed, and is recognized when that seed says its id.
        seeds_first = self._seeds if request.prefers_seed else [n for n in self._seeds if replicas and not n.id]
        members = self._cluster.ring.members
        others = [*connected[first:], *connected[:first], *self._seeds, *self._nodes_of(members)]
        if request.is_scan:
            others.sort(key=lambda node: node.scan_failed_at)
        if self._cluster.prefers_zone(request):
            near = set(self._nodes_of(filter(self._is_near, members)))
            # Every second attempt leaves the zone, which may be cut off from the others.
            others.sort(key=lambda node: node in near, reverse=attempts % 2 == 0)
        return list(dict.fromkeys([*replicas, *seeds_first, *others]))

    def _is_near(self, member: Member) -> bool:
        return member.zone == self._cluster.zone and not member.slow_disk

    def _nodes_of(self, members: Iterable[Member]) -> List[Node]:
        nodes = []
        for member in members:
            if member not in self._by_member:
                self._by_member[member] = self._find(member)
            if node := self._by_member[member]:
                nodes.append(node)
        return nodes

    def _find(self, member: Member) -> Optional[Node]:
        """Looks a member up by its id, else by its advertised address."""
        for node in self.nodes.values():
            if node.usable and node.id == member.id:
                return node
        if not member.in_ring:
            return None
        try:
            address = parse_address(member.address)
        except ValueError:
            return None
        if address not in self.nodes:
            self.nodes[address] = Node(address, is_seed=False)
        return self.nodes[address]

"""Nodes whose addresses change while their host names stay."""

import ssl

import harness
from containers import network
from lab.programs import execute
from secured import KVCLI, TlsClient

NAMES = ("db-1", "db-2", "db-3")
# Less than the 30 s between the lookups of a name whose node is reachable.
PROMPTLY = 20


class Renumbering(harness.SystemTest):
    def found(self, seeds: tuple[str, ...] = NAMES) -> None:
        self.nodes += [network.HostedNode(self.root, name, listen__insecure="true", cluster__init="false",
                                          cluster__seeds=",".join(f"{seed}:4702" for seed in seeds)) for name in NAMES]
        self.publish()
        for node in self.nodes:
            node.start()
        self.nodes[0].call("cluster.init", [node.peer for node in self.nodes])
        self.expect_whole()

    def publish(self) -> None:
        for node in self.nodes:
            node.host.resolve([(other.name, other.host.address) for other in self.nodes])

    def expect_whole(self) -> None:
        """Waits until each node knows all present addresses, and can write to all replicas."""
        expected = {(node.name, node.peer, f"{node.host.address}:4701", "alive") for node in self.nodes}

        def view(node: harness.Node) -> set[tuple[str, ...]]:
            return {tuple(member[field].decode() for field in (b"name", b"peer", b"client", b"state"))
                    for member in node.call("cluster.members")}

        self.wait_until(lambda: all(view(node) == expected for node in self.nodes),
                        lambda: f"all see {expected}: {[view(node) for node in self.nodes]}", patience=PROMPTLY,
                        tolerate=harness.RpcError)
        for node in self.nodes:
            self.wait_until(lambda: node.call("kv.put", node.name, "v", {"w": "all", "replace": True}),
                            tolerate=harness.RpcError)

    def restart_all(self, addresses: list[str], own_name_is_current: bool) -> None:
        """Restarts the nodes at other addresses, which the name service learns only afterwards."""
        stale = {node.name: node.host.address for node in self.nodes}
        for node, address in zip(self.nodes, addresses):
            node.kill()
            node.move(address)
            if own_name_is_current:
                node.host.resolve(list({**stale, node.name: node.host.address}.items()))
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_for("ready:")
        self.publish()
        self.expect_whole()

    def test_all_restart_while_the_seeds_resolve_to_old_addresses(self) -> None:
        self.found()
        self.restart_all([""] * 3, own_name_is_current=True)

    def test_all_restart_and_only_one_is_a_seed(self) -> None:
        self.found(seeds=("db-2",))
        self.restart_all([""] * 3, own_name_is_current=True)

    def test_all_restart_at_each_others_addresses_while_every_name_is_stale(self) -> None:
        self.found()
        self.restart_all([self.nodes[i - 1].host.address for i in range(3)], own_name_is_current=False)

    def test_a_node_starts_while_its_name_resolves_to_its_old_address(self) -> None:
        self.found(seeds=())
        node = self.nodes[0]
        node.stop()
        node.move()
        node.start("ready:")
        self.publish()
        self.expect_whole()

    def test_running_nodes_get_new_addresses(self) -> None:
        self.found()
        for moving in (self.nodes[:1], self.nodes):
            for node in moving:
                node.move()
            self.publish()
            self.expect_whole()

    def test_the_certificate_follows_the_address(self) -> None:
        execute(KVCLI, "security", "init", key := self.root / "cluster.key")
        self.nodes.append(node := network.HostedNode(self.root, "db-1", security__cluster_key=key))
        self.publish()
        node.start("ready:").move()
        self.publish()
        node.wait_for(node.peer)
        TlsClient(node.client, ssl.create_default_context(cafile=key), name=node.host.address).close()

    def test_a_node_that_listens_on_a_lost_address_exits_for_a_restart(self) -> None:
        node = network.HostedNode(self.root, "db-1", listen__insecure="true", listen__peer="db-1:4702")
        self.nodes.append(node)
        self.publish()
        node.start("ready:")
        node.move()
        self.publish()
        self.assertEqual(node.process.wait(PROMPTLY), 1)
        self.assertIn("start the node again", node.log_text())
        node.start("ready:")
        self.assertNotIn("did not end cleanly", node.log_text())


if __name__ == "__main__":
    network.main()

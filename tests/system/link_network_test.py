"""Links between real sites find their way: through load balancers, past lost machines, and with new logins."""

import os
import re

import harness
import sites_harness


class LinkNetwork(sites_harness.SitesTest):
    def expect_flow(self, source, sink):
        """Checks that plain keys of most partitions, and an atomic key, reach the sink."""
        value, keys = os.urandom(8).hex(), [f"{source.name} {number}" for number in range(40)]
        for key in keys:
            source.put(key, value)
        if source.name == "west":
            source.call("atomic.put", "atomic", value, {})
        sink.wait()
        self.assertEqual({key: sink.values(key) for key in keys}, dict.fromkeys(keys, [value]))
        if source.name == "west":
            self.assertEqual(sink.call("atomic.get", "atomic", {})[b"value"].decode(), value)

    def test_only_a_load_balancer_is_reachable(self):
        west, east = self.site("west", size=4), self.site("east")  # no node of west has every partition
        east.link_from(west)
        west.link_from(east)
        self.expect_flow(west, east)
        with west.relay.cut():
            west.put("during the cut", "kept")
            self.assertIn(west.relay.address, east.await_link("from", "down")["problem"])
            self.assertEqual(east.values("during the cut"), [])
        west.members[-1].kill()
        east.members[-1].kill()
        self.expect_flow(west, east)
        self.expect_flow(east, west)
        self.assertEqual(east.values("during the cut"), ["kept"])

    def test_the_machine_at_the_only_address_is_lost(self):
        west, east = self.site("west", routed=True), self.site("east", size=1)
        east.link_from(west)
        self.expect_flow(west, east)
        lost = west.members.pop(0)
        lost.freeze()  # like a machine without power, it closes no connection
        self.expect_flow(west, east)
        lost.kill()
        self.assertEqual(east.members[0].stop(), 0)
        east.members[0].start("ready:")
        self.expect_flow(west, east)

    def test_the_source_moves_to_other_machines(self):
        west, east = self.sites(size=1, secured=False, routed=True)
        east.link_from(west)
        first = west.members[0]
        address = west.join().settings["listen.client"].encode()
        west.wait_until_settled()
        self.wait_until(lambda: any(address in path.read_bytes() for path in east.members[0].data.rglob("segment-*")),
                        "east has stored the new member's address", every=1, tolerate=FileNotFoundError)
        west.leave(first)
        self.wait_until(lambda: not first.runs(), "the first node has left")
        self.expect_flow(west, east)

    def test_a_login_is_wrong_revoked_and_replaced(self):
        west, east = self.sites(size=1)
        for login, cause in (([], "--link-login"), (["--link-login", east.admin.path], "cannot log in"),
                             (["--link-login", west.user.path], "link")):
            refused = east.kvcli("link", "add", "west", west.link_address(), *login, code=None)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(cause, refused.stderr)
            self.assertNotIn("--login", refused.stderr)
        east.link_from(west)
        self.expect_flow(west, east)
        west.kvcli("user", "remove", west.await_link("to", "running")["user"])
        self.wait_until(lambda: "link set NAME --link-login" in east.await_link("from", "refused")["problem"])
        (west.directory / "east.login").unlink()
        east.kvcli("link", "set", "west", *west.link_login(east))
        self.expect_flow(west, east)

    def test_the_address_leads_to_another_cluster_for_a_while(self):
        west, east = self.sites(size=1, secured=False)
        other = self.site("other", size=1, secured=False)
        other.put("foreign", "value")
        http = west.members[0].settings["listen.http"]
        self.assertIn("client port", east.kvcli("link", "add", "west", http, code=5).stderr)
        east.link_from(west)
        with west.relay.cut():
            west.relay.nodes = other.members
        self.wait_until(lambda: re.search("belongs to cluster.*link set", east.kvcli("link", "list", code=None).stdout),
                        "east gives the cause and the remedy")
        with west.relay.cut():
            west.relay.nodes = west.members
        self.expect_flow(west, east)
        self.assertEqual(east.values("foreign"), [])


if __name__ == "__main__":
    harness.main()

"""A stock Redis client follows a move and a failover through HAProxy, configured as docs/operate/sites.md says."""

import contextlib
import json
import re
import shutil
import subprocess
import urllib.error
import urllib.request

import harness
import redis
import sites_harness
from sites_guide_test import blocks

HAPROXY = shutil.which("haproxy") or "/usr/sbin/haproxy"
ROLE_CHECK = r"""option tcp-check
    tcp-check send info\ replication\r\n
    tcp-check expect string role:master"""


def port_of(site, listener):
    return int(site.members[0].settings[f"listen.{listener}"].split(":")[1])


def get(site, path):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://127.0.0.1:{port_of(site, 'http')}{path}") as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


class Switchover(sites_harness.SitesTest):
    def setUp(self):
        super().setUp()
        self.west = self.site("west", size=1, secured=False, **{"security.audit_log": str(self.root / "audit.log")})
        self.east = self.site("east", size=1, secured=False)
        self.east.link_from(self.west)
        self.west.link_from(self.east)

    def client(self, port, **options):
        return self.enterContext(contextlib.closing(redis.Redis("127.0.0.1", port, socket_timeout=10, **options)))

    def balancer(self, by_role):
        """Returns a client that is connected through it."""
        configuration, = blocks("Following the home", "haproxy")
        port = next(harness.PORTS)
        configuration = configuration.replace("bind :6379", f"bind 127.0.0.1:{port}")
        for site in self.west, self.east:
            check = port_of(site, "redis" if by_role else "http")
            configuration = configuration.replace(f"{site.name}-1:6379 port 4703",
                                                  f"127.0.0.1:{port_of(site, 'redis')} port {check}")
        if by_role:
            configuration = re.sub("option httpchk.*", lambda _: ROLE_CHECK, configuration)
        (self.root / f"{port}.cfg").write_text(configuration)
        process = subprocess.Popen([HAPROXY, "-q", "-db", "-n", "100", "-f", self.root / f"{port}.cfg"])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return self.client(port)

    def await_home(self, clients, site):
        """Waits until many new connections in a row write at the site."""
        direct = self.client(port_of(site, "redis"))

        def writes_there(client):
            client.connection_pool.disconnect()
            return client.incr("count") == int(direct.get("count") or 0)

        for client in clients:
            self.wait_until(lambda client=client: all(writes_there(client) for _ in range(10)),
                            tolerate=redis.RedisError)

    def test_a_client_follows_a_move_and_a_failover(self):
        clients = [self.balancer(by_role) for by_role in (False, True)]
        self.await_home(clients, self.west)
        clients[0].set("session", "kept")
        self.east.kvcli("link", "promote", "--all")
        self.await_home(clients, self.east)
        self.east.wait()

        self.east.members[0].kill()
        self.west.kvcli("link", "promote", "--from", "east", "--force", "--timeout", "6s")
        self.await_home(clients, self.west)
        self.assertEqual(clients[1].get("session"), b"kept")

    def test_roles_follow_each_database_and_the_source_audits_a_move(self):
        self.east.kvcli("link", "promote", "redis1")
        for site, home in (self.west, 0), (self.east, 1):
            for database in 0, 1:
                client, is_home = self.client(port_of(site, "redis"), db=database), database == home
                self.assertEqual(client.info("replication")["role"], "master" if is_home else "slave")
                self.assertEqual(client.role()[0], b"master" if is_home else b"slave")
                self.assertEqual(get(site, f"/homez?bucket=redis{database}")[0], 200 if is_home else 503)
        self.assertEqual([get(site, "/homez")[0] for site in (self.west, self.east)], [200, 503])

        entries = map(json.loads, (self.root / "audit.log").read_text().splitlines())
        changes = "\n".join(entry["subject"] for entry in entries if entry["event"] == "policy_changed")
        self.assertRegex(changes, "(?s)consumer added: .*home of bucket redis1: here moving.*bucket redis1: east")
        self.wait_until(lambda: re.search(r'(?m)^starling_link_state{.*"from".*"running".*} 1$',
                                          get(self.east, "/metrics")[1]))


if __name__ == "__main__":
    harness.main()

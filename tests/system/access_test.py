"""Revocation, token lifetimes, the audit log, and securing a cluster under load."""

import contextlib
import http.client
import json
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import harness
import redis
import redis_harness
import secured
from python_test import starling


def connect_http(node, login=None):
    host, port = node.http.split(":")
    if login:
        return http.client.HTTPSConnection(host, port, context=login.tls, timeout=harness.PATIENCE)
    return http.client.HTTPConnection(host, port, timeout=harness.PATIENCE)


def fetch(connection, path, token=None, verb="GET", body=None):
    connection.request(verb, path, body, {"Authorization": f"Bearer {token}"} if token else {})
    response = connection.getresponse()
    return response.status, response.read().decode()


def connect_redis(node, login=None):
    if login:
        return redis.Redis(port=node.redis, password=login.token, ssl=True, ssl_ca_certs=str(login.ca_file))
    return redis.Redis(port=node.redis, password="from-redis")


def refusal(node, login):
    try:
        node.log_in(login).close()
    except harness.RpcError as error:
        return str(error)
    return ""


class Access(redis_harness.RedisTest):
    def user(self, node):
        return json.loads(self.kvcli(node, "-f", "json", "user", "list").stdout)

    def test_stale_after_ends_the_service_of_a_lone_node_and_probes_keep_their_connection(self):
        node, *others = self.cluster()
        shop = self.add_user(node, "shop", "--write-all", "--role", "monitor")
        probe = self.enterContext(contextlib.closing(connect_http(node, shop)))
        self.assertEqual(fetch(probe, "/healthz")[0], 200)
        silent = self.enterContext(secured.TlsClient(node.client, shop.tls))
        node.configure(stale_after="5s")
        for other in others:
            other.process.send_signal(signal.SIGSTOP)
            self.addCleanup(other.process.send_signal, signal.SIGCONT)
        harness.wait_until(lambda: self.status(node)["users_age_ms"] > 5000)
        self.assertIn("NOT_READY", refusal(node, shop))
        self.assertIn("NOT_READY", self.kvcli(node, "get", "k", login=shop, code=None).stderr)
        self.assertNotIn("cluster init", self.kvcli(node, "status", login=shop, code=None).stderr)
        self.assertIn("starling_partitions_short", fetch(probe, "/metrics", shop.token)[1])
        with starling.Client(node.address, login=shop.path, timeout=3) as client:
            self.assertRaisesRegex(starling.Refused, "NOT_READY", client.get, "k")
        self.assertIn(b"no login within", silent.receive()[2])
        self.assertEqual(fetch(probe, "/readyz")[0], 503)
        node.configure()
        harness.wait_until(lambda: not refusal(node, shop))

    def test_a_token_is_announced_expires_and_stays_expired_in_a_restore(self):
        node = self.node("alone", True).start("ready:")
        shop = self.add_user(node, "shop", "--role", "monitor", "--expires", "3d")
        self.assertIn("the token of user shop expires in 2 d", str(self.status(node)["warnings"]))
        with contextlib.closing(connect_http(node, shop)) as web:
            self.assertIn('starling_token_remaining_seconds{user="shop",token="new"} 259',
                          fetch(web, "/metrics", shop.token)[1])
        self.assertIn("was in use",
                      self.kvcli(node, "user", "rotate", "shop", "--expires", "4s", "-o", shop.path).stderr)
        shop = secured.Login(shop.path)
        with node.log_in(shop) as idle:
            self.assertIn(b"has expired", idle.receive()[2])
        self.kvcli(node, "backup", "saved")
        other = self.node("other", True).start("ready:")
        self.kvcli(other, "restore", "saved", "--yes")
        self.assertIn("has expired", refusal(other, shop))
        for fate in "is no longer valid", "stays valid":  # an expired token does not count as one of two
            self.assertIn(fate, self.kvcli(node, "user", "rotate", "shop", "--keep-old", "-o", shop.path).stdout)

    def test_the_last_use_on_any_node_guards_the_old_token(self):
        asked, _, used = self.cluster()
        shop = self.add_user(asked, "shop", "--write-all")
        self.kvcli(asked, "user", "rotate", "shop", "--keep-old", "-o", "new.login")
        self.assertIn("two tokens",
                      self.kvcli(asked, "user", "rotate", "shop", "--keep-old", "-o", "new.login", code=None).stderr)
        self.assertIsNone(self.user(asked)["old_token_last_used_ms"])
        with used.log_in(shop) as client:
            client.call("kv.put", "k", "v", {"w": "all"})
        used.kill()
        drop = "user", "drop-old-token", "shop"
        self.assertIn("may be in use on node3", self.kvcli(asked, *drop, "--unused-for", "1h", code=1).stderr)
        used.start("ready:")
        harness.wait_until(lambda: self.user(asked)["old_token_last_used_ms"])
        self.assertIsNone(self.user(asked)["last_used_ms"])
        self.assertIn("was in use", self.kvcli(asked, *drop, "--unused-for", "1h", code=1).stderr)
        self.assertEqual(refusal(used, shop), "")
        self.assertIn("Warning", self.kvcli(asked, *drop).stderr)
        self.assertIn("UNAUTHENTICATED", refusal(used, shop))

    def test_the_audit_log_names_who_read_or_replaced_everything(self):
        audit = self.root / "audit.log"
        node = self.node("alone", True).configure(audit_log=audit).start("ready:")
        self.kvcli(node, "-b", "pay", "put", "secret-key", "secret-value")
        commands = {"backup": ["saved"], "export": ["saved.jsonl"], "clear": ["pay", "--yes"],
                    "restore": ["saved", "--replace", "--yes"], "import": ["saved.jsonl"]}
        for name, words in commands.items():
            login = self.add_user(node, name, "--write-all", "--role", "backup")
            self.kvcli(node, *["bucket"] * (name == "clear"), name, *words, login=login)
        with connect_redis(node, self.add_user(node, "flush", "--write-all")) as client:
            client.flushall()
        entries = [json.loads(line) for line in audit.read_text().splitlines()]
        seen = {(entry["event"], entry["user"]) for entry in entries if entry["remote"].startswith("127.0.0.1")}
        for name in [*commands, "flush"]:
            self.assertLessEqual({("logged_in", name), (name, name)}, seen)
        self.assertEqual([user for event, user in seen if event == "restore"], ["restore"])
        self.assertNotRegex(audit.read_text(), "secret-|stl_")

    def test_collections_have_the_permissions_of_their_bucket(self):
        audit, chats = self.root / "audit.log", {"bucket": "chats"}
        node = self.node("alone", True).configure(audit_log=audit).start("ready:")
        writer = self.enterContext(node.log_in(self.add_user(node, "writer", "--write", "chats")))
        reader = self.enterContext(node.log_in(self.add_user(node, "reader", "--read", "chats")))
        writer.call("item.mput", "lobby", [["a", "1"], ["b", "2"]], chats)
        cursor = reader.call("item.query", "lobby", {"limit": 1, **chats})[b"cursor"]
        self.assertEqual(reader.call("item.query", "lobby", {"cursor": cursor, **chats})[b"items"][0][b"key"], b"b")
        for call in ("item.query", "lobby"), ("item.scan_all",), ("item.delete_range", "lobby", chats):
            self.assertRaisesRegex(harness.RpcError, "DENIED", reader.call, *call)
        self.assertEqual(writer.call("item.delete_range", "lobby", chats)[b"deleted"], 2)
        self.assertRegex(audit.read_text(), '"clear","user":"writer".*"subject":"chats","prefix":"lobby"')

    def test_an_import_adapts_to_a_rate_limit(self):
        node = self.node("alone", True, limits__user_rate=50).start("ready:")
        login = self.add_user(node, "loader", "--write-all")
        lines = (json.dumps({"key": str(number), "values": ["v"]}) for number in range(1000))
        (self.root / "saved.jsonl").write_text("\n".join(lines))
        self.assertIn('"written":1000', self.kvcli(node, "-f", "json", "import", "saved.jsonl", login=login).stdout)

    def test_an_audit_pipe_that_nobody_reads_does_not_stop_the_node(self):
        pipe = self.root / "audit.pipe"
        os.mkfifo(pipe)
        self.addCleanup(os.close, os.open(pipe, os.O_RDWR))
        node = self.node("alone", True).configure(audit_log=pipe).start("ready:")
        with node.log_in(self.add_user(node, "shop", "--write-all")) as client:
            for number in range(900):
                client.call("bucket.audit", "clear", {"bucket": f"b{number}"})
        node.wait_for('"subject":"b899"')

    def test_no_request_fails_while_a_cluster_is_secured(self):
        nodes = self.cluster(secured=False)
        login, done, served = None, threading.Event(), {}

        def put_http(client, own, key):
            self.assertLess(fetch(client, f"/v1/kv/{key}", own.token if own else "for-a-proxy", "PUT", b"v")[0], 300)

        applications = [(connect_http, put_http), (connect_redis, lambda client, _, key: client.set(key, "v")),
                        (lambda node, own: starling.Client(node.address, login=own and own.path, timeout=100),
                         lambda client, _, key: client.put(key, b"v"))]

        def run(number, node, connect, put):
            while not done.is_set():
                own = login
                with contextlib.closing(connect(node, own)) as client:
                    for _ in range(20):
                        put(client, own, f"{number}-{served[number]}")
                        served[number] += 1

        def await_new_connections():
            before = dict(served)
            harness.wait_until(lambda: any(job.done() for job in jobs)
                               or all(served[n] > before[n] + 40 for n in before))

        with ThreadPoolExecutor(len(nodes)) as pool, contextlib.ExitStack() as stack:
            stack.callback(done.set)
            served.update(dict.fromkeys(range(len(nodes)), 0))
            jobs = [pool.submit(run, n, nodes[n], *applications[n]) for n in served]
            for node in nodes:
                await_new_connections()
                node.configure(insecure=True).wait_for("accepts TLS besides plain")
            await_new_connections()
            login = self.add_user(nodes[0], "app", "--write-all")
            harness.wait_until(lambda: all(self.status(node)["security"]["plain_peers"] == 0 for node in nodes))
            for node in nodes:
                await_new_connections()
                node.configure().wait_for("secured with")
            await_new_connections()
        for job in jobs:
            job.result()


if __name__ == "__main__":
    harness.main()

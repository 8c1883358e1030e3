"""The peer port and gossip of secured nodes: who is refused, and changes of mode or key under load."""

import contextlib
import itertools
import json
import select
import socket
import ssl
import subprocess
import threading
from pathlib import Path

import harness
import secured


def endpoint(address):
    host, port = address.split(":")
    return host, int(port)


def peer_connections(nodes):
    """Returns the established TCP connections to these nodes' peer ports, as pairs of addresses."""
    ports = {endpoint(node.peer)[1] for node in nodes}
    rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:])
    return {(row[1], row[2]) for row in rows if row[3] == "01" and int(row[1].split(":")[1], 16) in ports}


def read_to_end(connection):
    received = b""
    with contextlib.suppress(ssl.SSLError, ConnectionError):
        while piece := connection.recv(4096):
            received += piece
    return received


class Load:
    """Writes and reads through each node. Every request needs all replicas, so one lost message fails it."""

    keys = itertools.count()

    def __init__(self, nodes, connect, replicas="all"):
        self.replicas = replicas
        self.failures = []
        self.done = 0
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(node, connect)) for node in nodes]

    def run(self, node, connect):
        try:
            with connect(node) as client:
                while not self.stopping.is_set():
                    key = f"key-{next(self.keys)}"
                    client.put(key, "value", w=self.replicas, pw=self.replicas)
                    assert client.value(key, r=self.replicas, pr=self.replicas) == b"value"
                    self.done += 1
        except (harness.RpcError, OSError, AssertionError) as error:
            self.failures.append(f"{node.name}: {error!r}")

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.progress()
        return self

    def progress(self):
        harness.wait_for_more(10, lambda: self.done, unless=lambda: self.failures)

    def __exit__(self, *_):
        try:
            self.progress()
        finally:
            self.stopping.set()
            for thread in self.threads:
                thread.join()
        assert not self.failures, self.failures


class GossipRecorder(threading.Thread):
    """Passes datagrams between a node's announced address and the one on which it listens, and keeps a copy."""

    def __init__(self, node):
        super().__init__()
        self.target = endpoint(node.peer)
        self.outer, self.inner = (socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(2))
        self.outer.bind(("127.0.0.1", next(harness.PORTS)))
        self.inner.bind(("127.0.0.1", 0))
        node.settings["announce.peer"] = f"127.0.0.1:{self.outer.getsockname()[1]}"
        self.inbound, self.outbound = [], []
        self.stopping = threading.Event()

    def run(self):
        sender = None
        with self.outer, self.inner:
            while not self.stopping.is_set():
                for ready in select.select([self.outer, self.inner], [], [], 0.05)[0]:
                    packet, source = ready.recvfrom(2048)
                    if ready is self.outer:
                        sender = source
                        self.inner.sendto(packet, self.target)
                        self.inbound.append(packet)
                    elif sender:
                        self.outer.sendto(packet, sender)
                        self.outbound.append(packet)


class PeerTest(secured.SecuredTest):
    def admin(self, node):
        return self.add_user(node, "admin", "--role", "admin", "--write-all")

    def fingerprint(self, key):
        subject = subprocess.run(["openssl", "x509", "-noout", "-subject", "-in", key], capture_output=True, text=True,
                                 check=True).stdout
        return subject.split("=")[-1].strip()

    def wait_for_new_links(self, nodes, old):
        def replaced():
            now = peer_connections(nodes)
            return not now & old and len(now) == len(nodes) * (len(nodes) - 1) // 2
        self.wait_until(replaced)

    def assert_undisturbed(self, nodes):
        for node in nodes:
            self.assertNotRegex(node.log_text(), r"connection to node .* lost|is suspected")


class Outsiders(PeerTest):
    def setUp(self):
        super().setUp()
        self.member = self.node("member").start("ready:")
        self.login = self.admin(self.member)

    def assert_alone(self):
        with self.member.log_in(self.login) as client:
            self.assertEqual(len(client.call("cluster.members")), 1)

    def test_a_node_with_another_key_is_refused_with_both_fingerprints(self):
        other = self.new_key("other.key")
        outsider = self.node("outsider", cluster__seeds=self.member.peer).install_keys(other).start()
        for words in (self.fingerprint(self.key), self.fingerprint(other)):
            outsider.wait_for(words)
            self.wait_until(lambda: words in json.dumps(self.status(outsider, key=other)["problems"]))
        self.member.wait_for("peer connection with")
        self.assertNotIn("ready:", outsider.log_text())
        self.assert_alone()

    def test_a_node_without_a_key_is_told_so(self):
        outsider = self.node("outsider", secured=False, cluster__seeds=self.member.peer).start()
        outsider.wait_for("the other end speaks TLS and this node has no cluster key")
        self.member.wait_for("the other side does not use TLS")
        status = self.run_kvcli("-n", outsider.address, "status", code=None)
        self.assertIn("no cluster key", " ".join((status.stdout + status.stderr).split()))
        self.assert_alone()

    def test_a_secured_node_does_not_join_an_open_one(self):
        open_node = self.node("open", secured=False).start("ready:")
        joiner = self.node("joiner", cluster__seeds=open_node.peer).start()
        joiner.wait_for("does not answer with TLS")
        open_node.wait_for("this node has no cluster key")
        self.assertIn("does not answer with TLS", json.dumps(self.status(joiner)["problems"]))
        with open_node.connect() as client:
            self.assertEqual(len(client.call("cluster.members")), 1)

    def test_a_mixed_node_with_another_key_does_not_fall_back_to_plain(self):
        self.member.configure(insecure=True)
        self.wait_until(lambda: self.status(self.member)["security"]["mode"] == "mixed")
        outsider = self.node("outsider", cluster__seeds=self.member.peer).install_keys(self.new_key("other.key"))
        outsider.configure(insecure=True).start(self.fingerprint(self.key))
        self.wait_until(lambda: self.member.refusals(self.login, "peer") >= 3)
        self.assert_alone()

    def test_a_login_or_the_operators_certificate_gets_nothing_from_the_peer_port(self):
        certificate, key = self.root / "own.pem", self.root / "own.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=localhost", "-days", "90", "-keyout", key, "-out", certificate],
                       capture_output=True, check=True)
        self.member.stop()
        self.member.configure(certificate=certificate, private_key=key).start("ready:")
        for own in (False, True):
            tls = ssl.create_default_context(cadata=self.login.ca)
            tls.check_hostname = False
            if own:
                tls.load_cert_chain(certificate, key)
            with self.assertRaises((ssl.SSLError, ConnectionError)):
                secured.TlsClient(endpoint(self.member.peer), tls, self.login.token)
        self.wait_until(lambda: self.member.refusals(self.login, "peer") == 2)
        self.assert_alone()

    def test_idle_and_refused_connections_keep_no_peer_out_and_log_little(self):
        for _ in range(100):
            with socket.create_connection(endpoint(self.member.peer), harness.PATIENCE) as connection:
                connection.sendall(b"\0\0\0\1x")
                self.assertEqual(read_to_end(connection), b"\x15\x03\x03\x00\x02\x02\x46")
        joiner = self.node("joiner", cluster__seeds=self.member.peer)
        with contextlib.ExitStack() as stack:
            idle = [stack.enter_context(socket.create_connection(endpoint(self.member.peer), harness.PATIENCE))
                    for _ in range(300)]
            joiner.start("ready:")
            self.assertEqual({read_to_end(connection) for connection in idle}, {b""})
        self.assertLess(self.member.log_text().count("refused"), 25)

    def test_gossip_is_unreadable_and_replays_are_refused(self):
        joiner = self.node("a-recognisable-name", cluster__seeds=self.member.peer)
        recorder = GossipRecorder(joiner)
        recorder.start()
        self.addCleanup(recorder.join)
        self.addCleanup(recorder.stopping.set)
        joiner.start("ready:")
        self.wait_until(lambda: len(recorder.inbound) >= 5 and recorder.outbound)
        self.assertNotIn(joiner.name.encode(), b"".join(recorder.inbound + recorder.outbound))
        self.assertEqual(joiner.refusals(self.login, "datagram_replayed"), 0)

        # A challenge has 52 bytes and no datagram. The newest packet may not have been accepted yet.
        recorded = [packet for packet in recorder.inbound[:-1] if len(packet) > 52]
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            for packet in [*recorded, b"plain" * 20]:
                sender.sendto(packet, endpoint(joiner.peer))
            self.wait_until(lambda: joiner.refusals(self.login, "datagram") == 1)
            self.assertEqual(joiner.refusals(self.login, "datagram_replayed"), len(recorded))
            self.assertEqual(select.select([sender], [], [], 0.2)[0], [])
        joiner.wait_for("it was replayed")


class Changes(PeerTest):
    def wait_for_keys(self, node, login, *keys):
        wanted = [self.fingerprint(key).encode() for key in keys]

        def loaded():
            with node.log_in(login) as client:
                return client.call("cluster.status")[b"security"][b"key_fingerprints"] == wanted
        self.wait_until(loaded)

    def test_reloads_secure_a_running_cluster_without_a_failed_request(self):
        nodes = self.cluster(secured=False)
        with Load(nodes, lambda node: node.connect()) as load:
            plain = peer_connections(nodes)
            for node in nodes:
                node.configure(insecure=True)
                node.wait_for("with the cluster key")
                harness.elapse(1.5, "no request may fail while the links run in this mix of modes")
                load.progress()
            self.wait_for_new_links(nodes, plain)
        login = self.admin(nodes[0])
        with Load(nodes, lambda node: node.log_in(login)):
            encrypted = peer_connections(nodes)
            for node in nodes:
                self.assertEqual(self.status(node)["security"]["plain_peers"], 0)
                node.configure()
                self.wait_until(lambda: self.status(node)["security"]["mode"] == "secured")
                harness.elapse(3, "no link may be replaced after the reload")
            self.assertEqual(peer_connections(nodes), encrypted)
        self.assert_undisturbed(nodes)
        for node in nodes:
            self.assertNotIn("refused", node.log_text())

    def test_restarts_secure_a_running_cluster_without_a_failed_request(self):
        nodes = self.cluster(secured=False)
        login = None
        for insecure in (True, False):
            for node in nodes:
                others = [other for other in nodes if other is not node]
                with Load(others, lambda other: other.log_in(login) if login else other.connect(), replicas=2):
                    node.stop()
                    node.configure(insecure=insecure).start("ready:")
                    self.wait_for_new_links(nodes, set())
            login = login or self.admin(nodes[0])
        for node in nodes:
            self.assertEqual(self.status(node)["security"]["plain_peers"], 0)

    def test_a_node_that_becomes_secured_closes_its_plain_links(self):
        first, second = self.cluster(2, secured=False)
        first.configure()
        first.wait_for("does not answer with TLS")
        self.wait_until(lambda: not peer_connections([first, second]))
        second.configure()
        self.wait_until(lambda: self.kvcli(first, "put", "k", "v", "-w", "all", code=None).returncode == 0)

    def test_rotation_under_load_fails_no_request_and_leaves_no_old_link(self):
        nodes = self.cluster()
        login, new = self.admin(nodes[0]), self.new_key("new.key")
        with Load(nodes, lambda node: node.log_in(login)):
            old_links = peer_connections(nodes)
            for node in nodes:
                self.wait_for_keys(node.install_keys(self.key, new), login, self.key, new)
        # These clients trust only the new key, so their own connections stay when the old one goes.
        self.run_kvcli("--cluster-key", new, "security", "update-login", login.path)
        login = secured.Login(login.path)
        for node in nodes:
            node.install_keys(new, self.key)
            self.wait_until(lambda: self.status(node)["security"]["key_fingerprints"][0] == self.fingerprint(new))
        with Load(nodes, lambda node: node.log_in(login)):
            for node in nodes:
                self.wait_for_keys(node.install_keys(new), login, new)
            self.wait_for_new_links(nodes, old_links)
        self.assert_undisturbed(nodes)
        for node in nodes:
            self.assertEqual(node.refusals(login, "datagram_replayed"), 0)

    def test_a_node_that_missed_a_rotation_returns_with_the_right_file(self):
        *present, absent = self.cluster()
        new = self.new_key("new.key")
        absent.stop()
        for node in present:
            node.install_keys(new)
        for node in present:
            self.wait_until(lambda: self.kvcli(node, "user", "list", key=new, code=None).returncode == 0)
        absent.start()
        for words in (self.fingerprint(self.key), self.fingerprint(new)):
            absent.wait_for(words)
            self.wait_until(lambda: words in json.dumps(self.status(absent)["problems"]))
        absent.install_keys(new).wait_for("ready:")
        self.wait_until(lambda: self.kvcli(absent, "put", "k", "v", "-w", "all", key=new, code=None).returncode == 0)
        self.wait_until(lambda: "cannot connect" not in json.dumps(self.status(absent, key=new)["problems"]))

    def test_all_addresses_change_without_certificate_work(self):
        nodes = self.cluster()
        self.kvcli(nodes[0], "put", "k", "v", "-w", "all")
        for number, node in enumerate(nodes):
            node.stop()
            node.peer = node.settings["listen.peer"] = f"127.0.0.{number + 2}:{next(harness.PORTS)}"
        for node in nodes:
            node.settings["cluster.seeds"] = ",".join(other.peer for other in nodes)
            node.start()
        for node in nodes:
            node.wait_for("ready:")
        self.wait_until(lambda: self.kvcli(nodes[2], "get", "k", "-r", "all", code=None).stdout.strip() == "v")


if __name__ == "__main__":
    harness.main()

"""The Python clients' TLS against a scripted server on loopback, with certificates from the openssl program."""

import asyncio
import contextlib
import os
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from unittest import mock

import msgpack

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "src/python"))
import starling  # noqa: E402

TOKEN = "stl_" + "s" * 43
FOLDER = tempfile.TemporaryDirectory()
unittest.addModuleCleanup(FOLDER.cleanup)


def issue(name, subject, issuer=None, names=None):
    """Returns the path of a new certificate; its key has the suffix .key. Without `names` it is a CA."""
    path = pathlib.Path(FOLDER.name) / f"{name}.pem"
    signer = ["-CA", issuer, "-CAkey", issuer.with_suffix(".key")] if issuer else []
    extension = f"subjectAltName={names}" if names else "basicConstraints=critical,CA:TRUE"
    subprocess.run(["openssl", "req", "-x509", "-config", os.devnull, "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:P-256", "-nodes", "-subj", subject, "-addext", extension, *signer,
                    "-out", path, "-keyout", path.with_suffix(".key")], check=True, capture_output=True)
    return path


CLUSTER = issue("cluster", "/O=Starling cluster/CN=1")
OTHER_CLUSTER = issue("other", "/O=Starling cluster/CN=2")
NODE = issue("node", "/CN=node", CLUSTER, "DNS:starling.cluster")
COMPANY = issue("company", "/O=Company/CN=root")
LOCALHOST = issue("localhost", "/CN=db", COMPANY, "DNS:localhost")


def login(*certificates):
    return starling.Login("shop", TOKEN, "".join(f"# é\n{path.read_text()}" for path in certificates))


class Server:
    """A node that echoes the parameter of `echo`, and sends at most `piece` bytes at a time."""

    def __init__(self, certificate, piece=1 << 30, version=ssl.TLSVersion.TLSv1_3):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(certificate, certificate.with_suffix(".key"))
        self.context.maximum_version = version
        self.piece = piece
        self.plain_response = None  # replaces the handshake
        self.members, self.tokens, self.raw = [], [], bytearray()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()

    def serve(self, connection):
        incoming, outgoing, unpacker = ssl.MemoryBIO(), ssl.MemoryBIO(), msgpack.Unpacker()
        session = self.context.wrap_bio(incoming, outgoing, server_side=True)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with connection, contextlib.suppress(OSError):
            while data := connection.recv(1 << 16):
                self.raw += data
                if self.plain_response is not None:
                    return connection.sendall(self.plain_response)
                incoming.write(data)
                with contextlib.suppress(ssl.SSLError):
                    while True:
                        unpacker.feed(session.read(1 << 14))
                for _, msgid, method, params in unpacker:
                    self.respond(session, msgid, method, params[0])
                while piece := outgoing.read(self.piece):
                    connection.sendall(piece)
                    time.sleep(0.0002)

    def respond(self, session, msgid, method, param):
        if method == "hello":
            self.tokens.append(param["token"].decode())
            if self.tokens[-1] != TOKEN:
                session.write(msgpack.packb([1, msgid, "UNAUTHENTICATED unknown token", None]))
                with contextlib.suppress(ssl.SSLWantReadError):
                    session.unwrap()  # close_notify arrives together with the error
                return
        ring = {"cluster_id": "c", "epoch": 1, "assignment": [list(range(len(self.members)))],
                "members": [{"id": member, "client": member, "in_ring": True} for member in self.members]}
        results = {"hello": {"node": self.address}, "cluster.ring": ring, "echo": param,
                   "kv.get": {"values": [self.address], "context": b""}}
        response = memoryview(msgpack.packb([1, msgid, None, results[method]]))
        while response:
            response = response[session.write(response):]


class Tls(unittest.TestCase):
    def server(self, *arguments, **options):
        server = Server(*arguments, **options)
        self.addCleanup(server.close)
        return server

    def client(self, address, login, timeout=60):
        client = starling.Client(address, login=login, timeout=timeout)
        self.addCleanup(client.close)
        return client

    def check_rejected(self, address, login, cause):
        begun = time.monotonic()
        with self.assertRaisesRegex(starling.Unauthenticated, cause) as raised:
            self.client(address, login).call("echo", 1)
        self.assertLess(time.monotonic() - begun, 20)
        self.assertNotIn(login.token, f"{raised.exception} {raised.exception!r}")

    def test_records_may_arrive_byte_by_byte(self):
        server = self.server(NODE, piece=1)
        self.assertEqual(self.client(server.address, login(OTHER_CLUSTER, CLUSTER)).call("echo", "value"), "value")
        self.assertNotIn(TOKEN.encode(), server.raw)

    def test_messages_larger_than_the_socket_buffers_keep_their_order(self):
        server, values = self.server(NODE, piece=50_001), [os.urandom(size) for size in (8 << 20, 1, 1 << 14, 8 << 20)]

        async def echo():
            async with starling.AsyncClient(server.address, login=login(CLUSTER), timeout=60) as client:
                return await asyncio.gather(*(client.call("echo", value) for value in values))

        self.assertTrue(asyncio.run(echo()) == values)

    def test_an_untrusted_node_gets_no_token(self):
        for certificate, trusted, cause in [(NODE, [OTHER_CLUSTER], "not trusted"), (NODE, [], "not trusted"),
                                            (LOCALHOST, [COMPANY], "not for the name 127.0.0.1")]:
            server = self.server(certificate)
            self.check_rejected(server.address, login(*trusted), cause)
            self.assertEqual(server.tokens, [])

    def test_a_close_right_after_the_rejection_does_not_hide_it(self):
        self.check_rejected(self.server(NODE).address, starling.Login("", "stl_wrong", CLUSTER.read_text()), "unknown")

    def test_an_operators_certificate_is_trusted_by_issuer_by_itself_or_by_the_system(self):
        address = f"localhost:{self.server(LOCALHOST).port}"
        for trusted in COMPANY, LOCALHOST:
            self.assertEqual(self.client(address, login(trusted)).call("echo", 1), 1)
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(COMPANY)):
            self.assertEqual(self.client(address, login()).call("echo", 1), 1)
            self.check_rejected(address, login(CLUSTER), "not trusted")

    def test_a_discovered_member_may_have_the_name_of_a_configured_host(self):
        seed, member = self.server(LOCALHOST), self.server(LOCALHOST)
        seed.members = member.members = [member.address]
        client, deadline = self.client(f"localhost:{seed.port}", login(COMPANY)), time.monotonic() + 60
        while client["k"] != member.address.encode():
            self.assertLess(time.monotonic(), deadline)

    def test_a_plain_node_is_named_and_gets_no_token(self):
        server = self.server(NODE)
        server.plain_response = msgpack.packb([1, 0, "MALFORMED not MessagePack-RPC", None])
        self.check_rejected(server.address, login(CLUSTER), "does not speak TLS")
        self.assertNotIn(TOKEN.encode(), server.raw)

    def test_other_failures_are_retried_until_the_timeout(self):
        server = self.server(NODE, version=ssl.TLSVersion.TLSv1_2)
        for response, cause in [(None, "TLS failed: .*version"), (b"", "during the TLS handshake"),
                                (b"HTTP/1.1 400 Bad Request\r\n", "speaks HTTP"),
                                (msgpack.packb([1, 0, "OVERLOADED", None]), "too many connections")]:
            server.plain_response = response
            with self.assertRaisesRegex(starling.Refused, f"^CONNECTION_LOST.*{cause}"):
                self.client(server.address, login(CLUSTER), timeout=1).call("echo", 1)


if __name__ == "__main__":
    unittest.main()

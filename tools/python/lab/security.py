"""The key and the users of a secured cluster."""

import pathlib
import secrets
import socket
import ssl

from lab.programs import execute, program


def run_kvcli(*words: object) -> None:
    execute(program("kvcli"), *words)


class Login:
    def __init__(self, path: pathlib.Path):
        import tomllib  # only secured clusters need Python 3.11

        fields = tomllib.loads(path.read_text())
        self.path = path
        self.flags = ["--login", str(path)]
        self.token = fields["token"]
        self.ca = fields["ca"]
        self.tls = ssl.create_default_context(cadata=self.ca)

    def secure(self, connection: socket.socket) -> ssl.SSLSocket:
        return self.tls.wrap_socket(connection, server_hostname="starling.cluster")


class ClusterKey:
    """A new key file."""

    def __init__(self, directory: pathlib.Path):
        self.path = directory / "cluster.key"
        self.flags = ["--cluster-key", str(self.path)]
        run_kvcli("security", "init", self.path)

    def kvcli(self, addresses: str, *words: object) -> None:
        run_kvcli("--node", addresses, "--timeout", "60s", *self.flags, *words)

    def add_user(self, addresses: str, purpose: str, *grants: str) -> Login:
        name = f"{purpose}-{secrets.token_hex(4)}"  # differs from the users that a restore brings
        path = self.path.with_name(f"{purpose}.login")
        self.kvcli(addresses, "user", "add", name, *grants, "-o", path)
        return Login(path)

"""Nodes with a cluster key, logins for them, and clients that owe nothing to Starling's libraries."""

import contextlib
import http.client
import json
import os
import re
import signal
import ssl
import subprocess
import tomllib
from pathlib import Path

import harness
from lab.programs import program

KVCLI = str(Path(program("kvcli")).resolve())


class Login:
    """A login file, as it was when this was constructed."""

    def __init__(self, path):
        self.path = Path(path)
        fields = tomllib.loads(self.path.read_text())
        self.user, self.token, self.ca = fields["user"], fields["token"], fields["ca"]
        self.ca_file = self.path.with_suffix(".pem")
        self.ca_file.write_text(self.ca)
        self.tls = ssl.create_default_context(cadata=self.ca)
        self.tls.verify_flags |= ssl.VERIFY_X509_STRICT  # the default since Python 3.13


class TlsClient(harness.Client):
    """MessagePack-RPC over Python's ssl. Logs in unless `token` is None."""

    def __init__(self, address, tls, token=None, name="starling.cluster", timeout=harness.PATIENCE):
        super().__init__(address, timeout)
        try:
            self.socket = tls.wrap_socket(self.socket, server_hostname=name)
            if token is not None:
                self.hello = self.call("hello", {"token": token})
        except Exception:
            self.close()
            raise


class Node(harness.Node):
    """Has its own copy of the key file, and keeps the security settings in a file so that they can be reloaded."""

    def __init__(self, root, name, **settings):
        super().__init__(root, name, **{"listen__http": f"127.0.0.1:{next(harness.PORTS)}", **settings})
        self.config = self.directory / "kvnode.toml"
        self.key_file = self.directory / "cluster.key"
        self.address = self.settings["listen.client"]
        self.http = self.settings["listen.http"]
        self.configure(key=False)

    def install_keys(self, *keys):
        """Replaces the node's key file atomically with these files' contents."""
        staged = self.key_file.with_suffix(".new")
        staged.touch(mode=0o600)
        staged.write_text("".join(Path(key).read_text() for key in keys))
        staged.replace(self.key_file)
        return self

    def configure(self, key=True, insecure=False, **security):
        """Writes the configuration file, and has a running node reload it."""
        if key:
            security["cluster_key"] = self.key_file
        lines = [f"security.{name} = {json.dumps(str(value))}" for name, value in security.items()]
        self.config.write_text("\n".join([f"listen.insecure = {json.dumps(insecure)}", *lines, ""]))
        if self.runs():
            self.process.send_signal(signal.SIGHUP)
        return self

    def log_in(self, login, **options):
        return TlsClient(self.client, login.tls, login.token, **options)

    def refusals(self, login, kind):
        """Returns one sample of the metric starling_refusals_total."""
        with contextlib.closing(http.client.HTTPConnection(self.http, timeout=harness.PATIENCE)) as connection:
            connection.connect()
            connection.sock = login.tls.wrap_socket(connection.sock, server_hostname="starling.cluster")
            connection.request("GET", "/metrics", headers={"Authorization": f"Bearer {login.token}"})
            metrics = connection.getresponse().read().decode()
        return int(re.search(rf'starling_refusals_total{{kind="{kind}"}} (\d+)', metrics)[1])


class SecuredTest(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.key = self.new_key("cluster.key")

    def run_kvcli(self, *words, code=0, **options):
        """Runs kvcli in the test's directory. Checks the exit code unless `code` is None."""
        environment = {**os.environ, "HOME": str(self.root), **options.pop("env", {})}
        done = subprocess.run([KVCLI, *map(str, words)], cwd=self.root, env=environment, capture_output=True,
                              text=True, timeout=harness.PATIENCE, **{"input": "", **options})
        if code is not None:
            self.assertEqual(done.returncode, code, f"kvcli {words}\n{done.stdout}{done.stderr}")
        return done

    def kvcli(self, node, *words, login=None, key=None, **options):
        """Runs kvcli against a node: with a Login, or else with a key file, by default the cluster's."""
        credentials = ["--login", login.path] if login else ["--cluster-key", key or self.key]
        return self.run_kvcli("-n", node.address, "--timeout", "30s", *credentials, *words, **options)

    def status(self, node, **options):
        return json.loads(self.kvcli(node, "-f", "json", "status", code=None, **options).stdout)

    def new_key(self, name):
        self.run_kvcli("security", "init", name)
        return self.root / name

    def add_user(self, node, name, *grants, **options):
        """Returns the Login of a new user. `grants` are kvcli's flags."""
        self.kvcli(node, "user", "add", name, *grants, "-o", f"{name}.login", **options)
        return Login(self.root / f"{name}.login")

    def node(self, name, secured=True, **settings):
        """A node that is not started yet. It has the key file, and names it if `secured`."""
        node = Node(self.root, name, **{**harness.UNHURRIED, **settings})
        self.nodes.append(node)
        return node.install_keys(self.key).configure(key=secured)

    def cluster(self, size=3, secured=True, **settings):
        nodes = [self.node(f"node{i + 1}", secured, cluster__init="false", **settings).start() for i in range(size)]
        credentials = ["--cluster-key", self.key] if secured else []
        init = ["-n", nodes[0].address, "--timeout", "30s", *credentials, "cluster", "init"]
        return harness.found(nodes, lambda peers: self.run_kvcli(*init, *peers))

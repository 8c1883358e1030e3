"""The real etcd, API server, controllers and scheduler of Kubernetes, and a client of their API."""

import contextlib
import http.client
import json
import os
import pathlib
import secrets
import ssl
import subprocess
from collections.abc import Iterator
from typing import Any

import harness
from lab import sandbox
from lab.programs import SOURCE, execute
from containers.network import IPV6, SHARED

INSTALLED = SOURCE / os.environ.get("BUILD", "build") / "others/kubernetes/bin"
PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "helm")
# Without the node lifecycle controller, machines need no heartbeats. Without the CronJob's, no backup starts by itself.
CONTROLLERS = ("statefulset", "job", "endpointslice", "disruption", "garbagecollector", "serviceaccount",
               "root-ca-cert-publisher", "persistentvolume-binder", "pvc-protection")
ADDRESS, PORT = str(SHARED[1]), 6443
Manifest = dict[str, Any]


class Gone(Exception):
    """The object does not exist, or another one has its name now."""


def self_signed(certificate: pathlib.Path, key: pathlib.Path, subject: str, *names: str) -> None:
    execute("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 365,
            "-subj", f"/CN={subject}", "-addext", f"subjectAltName={','.join(names)}",
            "-keyout", key, "-out", certificate)


class ControlPlane:
    """Its programs end with the process namespace."""

    def __init__(self, root: pathlib.Path, feature_gates: str) -> None:
        assert sandbox.is_isolated(), "the control plane listens on fixed ports of every address"
        root.mkdir()
        self.root, self.token = root, secrets.token_hex()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        certificate, key, config = root / "api.crt", root / "api.key", root / "kubeconfig"
        # The user's own configuration and proxies stay out. Rarer garbage collection saves processor time.
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(root), "KUBECONFIG": str(config), "GOGC": "400"}
        self_signed(certificate, key, "api", f"IP:{ADDRESS}", f"IP:{IPV6[1]}")
        self.tls = ssl.create_default_context(cafile=certificate)
        (root / "tokens").write_text(f"{self.token},tester,tester,system:masters\n")
        config.touch(0o600)
        config.write_text(json.dumps({
            "clusters": [{"name": "test", "cluster": {"server": f"https://{ADDRESS}:{PORT}",
                                                      "certificate-authority": str(certificate)}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test"}))

        etcd = "http://127.0.0.1:2379"
        self._start("etcd", data_dir=root / "etcd", listen_client_urls=etcd, advertise_client_urls=etcd)
        self._start("kube-apiserver", etcd_servers=etcd, advertise_address=ADDRESS, secure_port=PORT,
                    tls_cert_file=certificate, tls_private_key_file=key, token_auth_file=root / "tokens",
                    authorization_mode="RBAC", service_cluster_ip_range="10.96.0.0/16,fd00:96::/112",
                    service_account_issuer="test", service_account_key_file=certificate,
                    service_account_signing_key_file=key,
                    enable_admission_plugins="PodNodeSelector", disable_admission_plugins="TaintNodesByCondition",
                    enable_priority_and_fairness="false", feature_gates=feature_gates)
        harness.wait_until(self._is_ready, "the API server is ready", tolerate=OSError)
        client = {"kubeconfig": config, "leader_elect": "false", "secure_port": 0, "kube_api_qps": 200}
        self._start("kube-controller-manager", **client, controllers=",".join(CONTROLLERS), root_ca_file=certificate,
                    pvclaimbinder_sync_period="2s", feature_gates=feature_gates)
        self._start("kube-scheduler", **client)

    def _start(self, name: str, **flags: object) -> None:
        words = [f"--{flag.replace('_', '-')}={value}" for flag, value in flags.items()]
        with (self.root / f"{name}.log").open("w") as log:
            self.processes[name] = subprocess.Popen([name, *words], env=self.environment, stdout=log, stderr=log)

    def expect_running(self) -> None:
        for name, process in self.processes.items():
            assert process.poll() is None, f"{name} has ended: {(self.root / f'{name}.log').read_text()[-2000:]}"

    def _is_ready(self) -> bool:
        self.expect_running()
        with self._request("GET", "/readyz") as response:
            return response.status == 200

    @contextlib.contextmanager
    def _request(self, method: str, path: str, body: Manifest | None = None) -> Iterator[http.client.HTTPResponse]:
        content = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        with contextlib.closing(http.client.HTTPSConnection(ADDRESS, PORT, context=self.tls)) as connection:
            connection.request(method, path, json.dumps(body) if body else None,
                               {"Authorization": f"Bearer {self.token}", "Content-Type": content})
            yield connection.getresponse()

    def call(self, method: str, path: str, body: Manifest | None = None) -> Manifest:
        """Sends a request to the core API, and returns the resulting object. Raises Gone."""
        with self._request(method, f"/api/v1/{path}", body) as response:
            answer = json.load(response)
        if response.status in (404, 409) or "metadata.uid" in answer.get("message", ""):
            raise Gone(answer["message"])
        assert response.status < 300, f"{method} {path}: {answer['message']}"
        return answer

    def watch(self, path: str) -> Iterator[tuple[str, Manifest]]:
        """Yields each change in a collection of the core API: ADDED, MODIFIED or DELETED, and the object."""
        version = "0"
        while True:
            with self._request("GET", f"/api/v1/{path}?watch=true&resourceVersion={version}") as response:
                for event in map(json.loads, response):
                    assert event.get("type") in ("ADDED", "MODIFIED", "DELETED"), event
                    version = event["object"]["metadata"]["resourceVersion"]
                    yield event["type"], event["object"]

    def run(self, *words: object, stdin: str = "") -> str:
        """Runs Helm or kubectl, which must succeed, and returns its output."""
        done = subprocess.run(list(map(str, words)), env=self.environment, input=stdin, capture_output=True, text=True,
                              timeout=5 * harness.PATIENCE)
        assert done.returncode == 0, f"{words[0]} {words[1]} exits with {done.returncode}: {done.stderr}"
        return done.stdout

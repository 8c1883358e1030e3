"""Runs the Helm chart's rendered commands and probes against real nodes. containers/release.py plays Kubernetes."""

import concurrent.futures
import contextlib
import http.server
import json
import pathlib
import shutil
import ssl
import sys
import threading
import unittest
from collections.abc import Iterator

import harness
from chaos.programs import SOURCE, execute, version
from containers import container, network
from containers.release import CHART, HELM, Release, render
from secured import KVCLI

sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402


class Rendering(unittest.TestCase):
    def test_the_chart_passes_the_lint_and_names_this_release(self) -> None:
        execute(HELM, "lint", "--strict", CHART, "--set=image.repository=r,zones.enabled=true,backup.claim=b")
        self.assertIn(f'"starling:{version()}"', json.dumps(render()))

    def test_mistakes_are_refused(self) -> None:
        for message, values in {"replicaCount": {"replicaCount": 5}, "nodes": {"nodes": 0},
                                "image.repository": {"image": {}},
                                "cluster.init is set by the chart": {"settings": {"cluster": {"init": True}}}}.items():
            with self.assertRaisesRegex(AssertionError, message):
                render(**values)

    def test_backups_get_public_keys_and_no_private_one(self) -> None:
        keys = ["starling-public-key:" + letter * 48 for letter in "AB"]
        self.assertNotIn("STARLING_ENCRYPT_TO", json.dumps(render(backup={"claim": "b"})))
        self.assertIn(json.dumps({"name": "STARLING_ENCRYPT_TO", "value": " ".join(keys)}),
                      json.dumps(render(backup={"claim": "b", "encryptTo": keys})))
        with self.assertRaisesRegex(AssertionError, "encryptTo"):
            render(backup={"claim": "b", "encryptTo": [keys[0].replace("public", "private")]})

    def test_the_disruption_budget_covers_the_nodes(self) -> None:
        specs = {manifest["kind"]: manifest["spec"] for manifest in render()}
        self.assertEqual(specs["PodDisruptionBudget"],
                         {"maxUnavailable": 1, "selector": specs["StatefulSet"]["selector"]})


class KubernetesNodes(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        zone = "aabc"[int(self.path.removeprefix("/api/v1/nodes/machine-db-"))]
        body = json.dumps({"metadata": {"labels": {"topology.kubernetes.io/zone": zone}}}).encode()
        self.send_response_only(200 if self.headers["Authorization"] == "Bearer secret" else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Running(harness.SystemTest):
    def setUp(self) -> None:
        super().setUp()
        execute(KVCLI, "security", "init", container.volume(self.root / "db-key") / "cluster.key")
        self.release = Release(self.root)
        self.addCleanup(self.release.uninstall)
        self.written = 0

    def tearDown(self) -> None:
        result = self._outcome.result
        if any(test is self for test, _ in result.failures + result.errors):
            for log in sorted(self.root.glob("*.log")):
                print(f"--- {log.name}\n{log.read_text()[-2000:]}", file=sys.stderr)

    def kvcli(self, *words: str) -> str:
        return self.release.pods[0].container.run("kvcli", "--timeout=30s", *words)

    def install(self, **values: object) -> None:
        self.release.apply(**values)
        self.login = starling.Login.parse(self.kvcli("user", "add", "shop", "--write-all", "-o", "-"))

    def client(self) -> starling.Client:
        return starling.Client([f"{pod.host.address}:4701" for pod in self.release.pods.values()], login=self.login,
                               timeout=30)

    @contextlib.contextmanager
    def load(self) -> Iterator[None]:
        """Writes plain keys and counts them in an atomic one. No request may fail, and no write be lost."""
        stop = threading.Event()

        def write() -> None:
            while not stop.wait(0.05):
                client[f"key{self.written}"] = "value"
                client.atomic_add("count", 1)
                self.written += 1

        with self.client() as client, concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                harness.wait_for_more(20, lambda: self.written, writer.done)
                yield
                harness.wait_for_more(5, lambda: self.written, writer.done)
            finally:
                stop.set()
            writer.result()
        self.expect_data()

    def expect_data(self) -> None:
        self.assertCountEqual(self.kvcli("list").split(), [f"key{i}" for i in range(self.written)])
        self.assertEqual(int(self.kvcli("atomic", "get", "count")), self.written)

    def members(self, field: str = "name") -> list[str]:
        """Waits until the status is healthy, and returns a field of each member."""
        status = self.wait_until(lambda: self.kvcli("-f", "json", "cluster", "status", "--wait"), every=1,
                                 tolerate=AssertionError)
        return sorted(member[field] for member in json.loads(status)["members"] if member["in_ring"])

    def test_restarts_and_a_lost_volume(self) -> None:
        release = self.release
        self.install()
        ids, addresses = self.members("id"), self.members("peer")
        with self.assertRaisesRegex(AssertionError, "KVNODE_LOG_LEVL"):
            release.apply(settings={"log": {"levl": "info"}})
        with self.load():
            release.apply(redis=True, settings={"handoff": {"max_hints": 2_000_000}, "http": {
                "allowed_hosts": ["a.example", "b.example"], "smaller_stores": False}})
        self.assertEqual(self.members("id"), ids)
        self.assertFalse(set(self.members("peer")) & set(addresses))
        self.assertRegex(release.pods[0].container.run("kvnode", "--print-config"),
                         r'(?s)"db.shop".*"b.example".*smaller_stores = false.*max_hints = 2000000')

        with self.load():
            shutil.rmtree(release.delete(0, crash=True).volume("data"))
            hook = release.pods[1].pre_stop()
            harness.elapse(3, "the hook must hold the second pod while the first is down")
            self.assertIsNone(hook.poll())
            release.wait_until_ready()
            release.apply()
            self.assertEqual(hook.wait(harness.PATIENCE), 0)
        self.assertEqual(self.members(), ["db-0", "db-1", "db-2"])
        self.assertEqual(len(set(self.members("id")) - set(ids)), 1)

        for ordinal in (1, 2):
            release.delete(ordinal, crash=True)
        release.wait_until(lambda: not release.pods[0].ready, "the last pod is unready")
        self.wait_until(lambda: release.pods[0].probe("liveness") and release.pods[0].probe("startup"))
        release.delete(0, crash=True)
        release.apply()
        self.expect_data()

    def test_scaling(self) -> None:
        self.install()
        first = self.release.pods[0]
        with self.load():
            for nodes in (5, 3, 4):  # db-3 returns with the volume that it left with
                self.release.apply(nodes=nodes)
                self.assertEqual(self.members(), [f"db-{i}" for i in range(nodes)])
        self.assertIs(self.release.pods[0], first)
        with self.assertRaisesRegex(AssertionError, "each key has 3 replicas"):
            self.release.apply(nodes=2)
        for ordinal in range(3):
            self.release.delete(ordinal, crash=True)
        with self.assertRaisesRegex(AssertionError, "Repair the cluster first"):
            self.release.apply(nodes=3)

    def back_up(self) -> list[pathlib.Path]:
        self.release.run(self.release.all("CronJob")[0]["spec"]["jobTemplate"])
        return sorted(self.root.glob("backups/*/backup-*"))

    def test_backups_outlive_the_cluster(self) -> None:
        self.install(backup={"claim": "backups", "keep": 1, "increments": 1})
        with self.load():
            self.assertEqual([len(self.back_up()) for _ in range(3)], [1, 2, 1])
        _, newest = self.back_up()
        self.release.uninstall()
        for data in self.root.glob("data-*"):
            shutil.rmtree(data)
        self.release.apply(nodes=1)
        self.assertIn(newest, self.back_up())
        job = self.release.all("CronJob")[0]["spec"]["jobTemplate"]
        job["spec"]["template"]["spec"]["containers"][0]["args"] = [
            "kvcli", "restore", f"/backup/{newest.parent.name}/{newest.name}"]
        self.release.run(job)
        self.expect_data()
        self.kvcli("put", "mistake", "value")
        job["spec"]["template"]["spec"]["containers"][0]["args"] += ["--bucket", "", "--exact", "--yes"]
        self.release.run(job)
        self.expect_data()
        self.release.delete(0)  # a lone node does not wait for a safe moment

    def test_zones_come_from_the_machines(self) -> None:
        account, key = container.volume(self.root / "account"), self.root / "api.key"
        (account / "token").write_text("secret")
        execute("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=api", "-keyout", key,
                "-addext", f"subjectAltName=IP:{network.GATEWAY}", "-out", account / "ca.crt")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(account / "ca.crt", key)
        with http.server.HTTPServer((network.GATEWAY, 443), KubernetesNodes) as api:
            api.socket = tls.wrap_socket(api.socket, server_side=True)
            threading.Thread(target=api.serve_forever, daemon=True).start()
            self.release.apply(nodes=4, zones={"enabled": True})
            api.shutdown()
        self.assertEqual(self.members("zone"), list("aabc"))
        with self.assertRaisesRegex(AssertionError, "fewer zones"):
            self.release.apply(nodes=3)


if __name__ == "__main__":
    network.main(f"'{HELM}' version", *container.NEEDS)

"""The release `db` of the chart, managed by Helm, or by applying what Helm renders."""

import json
import pathlib

import yaml

import harness
from lab.programs import SOURCE
from containers.control_plane import Manifest
from containers.namespace import Namespace
from containers.pod import Pod

CHART = SOURCE / "configs/helm/starling"
TIMEOUT = f"--timeout={3 * harness.PATIENCE}s"
REQUIRED = {"image": {"repository": "starling"}}


class Release:
    def __init__(self, namespace: Namespace) -> None:
        self.namespace = namespace
        self.name, self.reconciler = "db", "db-reconciler"  # the StatefulSets

    def _helm(self, command: str, *flags: str, chart: pathlib.Path = CHART, **values: object) -> str:
        return self.namespace.helm(command, "db", chart, "--values=-", *flags, stdin=json.dumps(REQUIRED | values))

    def template(self, *flags: str, **values: object) -> str:
        return self._helm("template", "--kube-version=1.34.0", *flags, **values)

    def render(self, **values: object) -> list[Manifest]:
        return [manifest for manifest in yaml.load_all(self.template(**values), yaml.CSafeLoader) if manifest]

    def install(self, *flags: str, **values: object) -> None:
        self._helm("install", "--wait", TIMEOUT, *flags, **values)

    def upgrade(self, *flags: str, **values: object) -> None:
        self._helm("upgrade", "--reuse-values", "--wait", TIMEOUT, *flags, **values)

    def roll_back(self, revision: int) -> None:
        self.namespace.helm("rollback", "db", revision, "--wait", TIMEOUT)

    def uninstall(self) -> None:
        self.namespace.helm("uninstall", "db")

    def apply(self, manifests: list[Manifest], *flags: str) -> str:
        return self.namespace.kubectl("apply", "--filename=-", *flags, stdin="\n".join(map(json.dumps, manifests)))

    def sync(self, prune: bool = False, **values: object) -> None:
        """Acts like `helm template | kubectl apply`, which treats hooks as plain objects and waits for nothing."""
        self.apply(self.render(**values), *(["--prune", "--selector=app.kubernetes.io/instance=db"] if prune else []))

    def kustomize(self, changes: Manifest, **values: object) -> None:
        """Renders the chart for another namespace, and applies it to this one through a kustomization."""
        root = self.namespace.root
        (root / "chart.yaml").write_text(self.template("--namespace=elsewhere", **values))
        (root / "kustomization.yaml").write_text(json.dumps({
            "resources": ["chart.yaml"], "namespace": self.namespace.name, **changes}))
        self.namespace.kubectl("apply", "--kustomize", root)

    def nodes(self) -> dict[str, Pod]:
        return {name: pod for name, pod in self.namespace.pods().items() if pod.main["name"] == "node"}

    def wait_until_ready(self, nodes: int) -> None:
        """Waits until exactly that many nodes and the reconciler run, and all of them are ready."""
        def readiness() -> dict[str, bool]:
            assert not self.namespace.faults, self.namespace.faults
            pods = self.namespace.pods().values()
            return {pod.name: pod.ready and not pod.deleted.is_set() for pod in pods if not pod.is_job}

        wanted = {f"{self.name}-{i}": True for i in range(nodes)} | {f"{self.reconciler}-0": True}
        harness.wait_until(lambda: readiness() == wanted, lambda: f"{nodes} nodes are ready: {readiness()}",
                           patience=2 * harness.PATIENCE)

    def wait_until_gone(self) -> None:
        harness.wait_until(lambda: not self.nodes(), "all nodes have stopped")

    def run_backup_job(self, *arguments: str) -> None:
        """Runs the CronJob's job, which must succeed. `arguments` replace its command, as the guide's restore does."""
        name = f"manual-{len(self.namespace.history)}"
        schedule, = self.namespace.kubectl("get", "cronjobs", "--output=name").split()
        job = json.loads(self.namespace.kubectl("create", "job", name, f"--from={schedule}", "--dry-run=client",
                                                "--output=json"))
        if arguments:
            job["spec"]["template"]["spec"]["containers"][0]["args"] = arguments
        self.namespace.kubectl("create", "--filename=-", stdin=json.dumps(job))
        pod, *_ = harness.wait_until(lambda: [pod for pod in self.namespace.history
                                              if pod.name.startswith(f"{name}-") and pod.has_ended], "the job ends")
        assert pod.phase == "Succeeded", pod.log()

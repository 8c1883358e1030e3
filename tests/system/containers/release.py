"""Plays Kubernetes for the rendered chart: pods, volumes, DNS, probes, hooks and the order of an upgrade."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
from collections.abc import Callable
from typing import Any

import yaml

import harness
from chaos.programs import SOURCE, execute
from containers.container import GROUP, Container, volume
from containers.network import GATEWAY, Host

CHART = SOURCE / "configs/helm/starling"
DOMAIN = "shop.svc.cluster.local"
HELM = shutil.which("helm") or str(SOURCE / os.environ.get("BUILD", "build") / "others/helm/bin/helm")
Manifest = dict[str, Any]


def render(**values: object) -> list[Manifest]:
    text = execute(HELM, "template", "db", CHART, "--namespace=shop", "--kube-version=1.34.0", "--values=-",
                   stdin=json.dumps({"image": {"repository": "starling"}, **values}))
    return [manifest for manifest in yaml.safe_load_all(text) if manifest]


class Pod:
    def __init__(self, root: pathlib.Path, name: str, template: Manifest) -> None:
        self.root, self.name, self.template = root, name, template
        self.host = Host(root)
        self.spec, = template["spec"]["containers"]
        self.ready = False

    def start(self) -> None:
        for spec in self.template["spec"].get("initContainers", []):
            first = self.launch(spec)
            assert first.process.wait(harness.PATIENCE) == 0, first.log.read_text()
        self.container = self.launch(self.spec)

    def launch(self, spec: Manifest) -> Container:
        fields = {"metadata.name": self.name, "spec.nodeName": f"machine-{self.name}"}
        environment = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": "443"}

        def expand(text: str) -> str:
            return re.sub(r"\$\((\w+)\)", lambda found: environment.get(found[1], found[0]), text)

        for entry in spec["env"]:
            environment[entry["name"]] = (expand(entry["value"]) if "value" in entry
                                          else fields[entry["valueFrom"]["fieldRef"]["fieldPath"]])
        mounts = {mount["mountPath"]: self.volume(mount["name"]) for mount in spec["volumeMounts"]}
        return Container(self.host, self.name, environment, mounts, list(map(expand, spec.get("args", []))))

    def volume(self, name: str) -> pathlib.Path:
        match next((one for one in self.template["spec"]["volumes"] if one["name"] == name), None):
            case {"secret": {"secretName": secret, "defaultMode": mode}}:
                for file in (self.root / secret).iterdir():
                    os.chown(file, 0, GROUP)
                    file.chmod(mode)
                return self.root / secret
            case {"persistentVolumeClaim": {"claimName": claim}}:
                return volume(self.root / claim)
            case {"projected": _}:
                return self.root / "account"
            case {"emptyDir": _}:
                return volume(self.root / f"{name}-{self.host.namespace}")
        return volume(self.root / f"{name}-{self.name}")

    def probe(self, kind: str) -> bool:
        probe = self.spec[f"{kind}Probe"]
        request = probe["httpGet"]
        assert request["scheme"] == "HTTPS"
        port, = (port["containerPort"] for port in self.spec["ports"] if port["name"] == request["port"])
        connection = http.client.HTTPSConnection(self.host.address, port, timeout=probe["timeoutSeconds"],
                                                 context=ssl._create_unverified_context())
        with contextlib.suppress(OSError), contextlib.closing(connection):
            connection.request("GET", request["path"])
            return connection.getresponse().status < 400
        return False

    def pre_stop(self) -> subprocess.Popen[bytes]:
        return self.container.spawn(self.spec["lifecycle"]["preStop"]["exec"]["command"])


class Release:
    def __init__(self, root: pathlib.Path) -> None:
        self.root = root
        self.values: dict[str, object] = {}
        self.manifests: list[Manifest] = []
        self.pods: dict[int, Pod] = {}
        self.jobs: list[Pod] = []

    def all(self, kind: str) -> list[Manifest]:
        return [manifest for manifest in self.manifests if manifest["kind"] == kind]

    @property
    def stateful_set(self) -> Manifest:
        return self.all("StatefulSet")[0]["spec"]

    def publish(self) -> None:
        """Gives every pod the services' DNS records. A cluster IP is played by its endpoints."""
        pods, records = [*self.pods.values(), *self.jobs], []
        for service in self.all("Service"):
            name, spec = service["metadata"]["name"], service["spec"]
            for pod in pods:
                selected = spec["selector"].items() <= pod.template["metadata"]["labels"].items()
                if selected and (pod.ready or spec.get("publishNotReadyAddresses")):
                    records += [(name, pod.host.address), (f"{name}.{DOMAIN}", pod.host.address)]
                    if name == self.stateful_set["serviceName"]:
                        records.append((f"{pod.name}.{name}.{DOMAIN}", pod.host.address))
        for pod in pods:
            pod.host.resolve(records)

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        """Probes the pods meanwhile, and restarts containers that exit."""
        def poll() -> object:
            for pod in self.pods.values():
                if (code := pod.container.process.poll()) is not None:
                    assert code == 0, f"{pod.name} exits with {code}"
                    pod.container.start()
                pod.ready = pod.probe("readiness")
            self.publish()
            return condition()
        harness.wait_until(poll, what, every=0.3)

    def wait_until_ready(self) -> None:
        self.wait_until(lambda: all(pod.ready for pod in self.pods.values()), "all pods are ready")

    def create(self, ordinal: int) -> Pod:
        pod = self.pods[ordinal] = Pod(self.root, f"db-{ordinal}", self.stateful_set["template"])
        self.publish()
        pod.start()
        return pod

    def delete(self, ordinal: int, crash: bool = False) -> Pod:
        pod = self.pods.pop(ordinal)
        if not crash:
            assert pod.pre_stop().wait(harness.PATIENCE) == 0, f"the preStop hook of {pod.name} fails"
        code = pod.container.stop(crash)
        assert crash or not pod.ready or code == 0, f"{pod.name} exits with {code}"
        pod.host.unplug()
        self.publish()
        return pod

    def run(self, job: Manifest) -> str:
        """Runs a job, which must succeed, and returns its log."""
        template = job["spec"]["template"]
        self.jobs.append(pod := Pod(self.root, template["spec"]["containers"][0]["name"], template))
        self.publish()
        pod.start()
        self.wait_until(lambda: pod.container.process.poll() is not None, f"the job {pod.name} ends")
        self.jobs.pop().host.unplug()
        assert pod.container.process.returncode == 0, pod.container.log.read_text()
        return pod.container.log.read_text()

    def apply(self, **changes: object) -> None:
        """Acts like `helm upgrade --install --reuse-values --wait`."""
        manifests = render(**{**self.values, **changes})
        jobs = [(job, job["metadata"].get("annotations", {}).get("helm.sh/hook", ""))
                for job in manifests if job["kind"] == "Job"]
        for job, hook in jobs:
            if self.manifests and "pre-upgrade" in hook:
                self.run(job)
        self.manifests, self.values = manifests, {**self.values, **changes}
        assert self.stateful_set["podManagementPolicy"] == "Parallel"
        wanted = set(range(self.stateful_set["replicas"]))
        for ordinal in self.pods.keys() - wanted:
            self.delete(ordinal)
        for ordinal in wanted - self.pods.keys():
            self.create(ordinal)
        for ordinal in sorted(wanted, reverse=True):
            if self.pods[ordinal].template != self.stateful_set["template"]:
                self.delete(ordinal)
                pod = self.create(ordinal)
                self.wait_until(lambda: pod.ready, f"{pod.name} is ready")
        for job, hook in jobs:
            if not hook:
                self.run(job)
        self.wait_until_ready()

    def uninstall(self) -> None:
        for pod in (*self.pods.values(), *self.jobs):
            pod.container.stop(crash=True)
        self.pods, self.jobs, self.manifests = {}, [], []

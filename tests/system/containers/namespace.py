"""A Kubernetes namespace with machines of its own. Plays their kubelets and the cluster's DNS."""

import base64
import itertools
import pathlib
import threading
import traceback
from collections.abc import Callable

import harness
from containers import network
from containers.container import Image
from containers.control_plane import PORT, ControlPlane, Gone, Manifest
from containers.pod import Pod
from containers.storage import Storage


class Namespace:
    def __init__(self, api: ControlPlane, name: str, images: dict[str, Image]) -> None:
        self.api, self.name, self.images = api, name, images
        self.path, self.root = f"namespaces/{name}", api.root / name
        self.root.mkdir()
        self.storage = Storage(api, name, self.root / "volumes")
        self.history: list[Pod] = []  # every pod that was ever scheduled, the oldest first
        self.faults: list[str] = []  # failed hooks, unclean exits, and exceptions in the background
        self._services: dict[str, Manifest] = {}
        self._publishing = threading.Lock()
        self._machine_numbers = itertools.count()

        # Tests change these.
        self.subnet = network.SHARED
        self.held: set[str] = set()  # names of pods that do not start, as if their volumes did not attach
        self.lingering: set[str] = set()  # names of pods whose kubelet does not notice their deletion yet
        self.jobs_have_dns = self.jobs_have_api = True

        api.call("POST", "namespaces", {"metadata": {
            "name": name, "labels": {f"pod-security.kubernetes.io/{how}": "restricted" for how in ("enforce", "warn")},
            "annotations": {"scheduler.alpha.kubernetes.io/node-selector": f"namespace={name}"}}})
        harness.wait_until(lambda: api.call("GET", f"{self.path}/serviceaccounts/default"), "the controllers run",
                           every=0.5, tolerate=Gone)
        for task in (self._follow_pods, self._follow_services, self.storage.provision):
            self._in_background(task)

    def add_machines(self, zones: str) -> None:
        """Adds a machine for each letter, in the zone of that name."""
        for zone in zones:
            name = f"{self.name}-{next(self._machine_numbers)}"
            labels = {"namespace": self.name, "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone}
            self.api.call("POST", "nodes", {"metadata": {"name": name, "labels": labels},
                                            "status": {"capacity": {"cpu": "8", "memory": "32Gi", "pods": "100"}}})

    def add_secret(self, name: str, *files: pathlib.Path) -> None:
        data = {file.name: base64.b64encode(file.read_bytes()).decode() for file in files}
        self.api.call("POST", f"{self.path}/secrets", {"metadata": {"name": name}, "data": data})

    def add_claim(self, name: str) -> None:
        self.api.call("POST", f"{self.path}/persistentvolumeclaims", {"metadata": {"name": name}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})

    def kubectl(self, *words: object, stdin: str = "") -> str:
        return self.api.run("kubectl", *words, f"--namespace={self.name}", stdin=stdin)

    def helm(self, command: str, *words: object, stdin: str = "") -> str:
        return self.api.run("helm", command, f"--namespace={self.name}", *words, stdin=stdin)

    def pods(self) -> dict[str, Pod]:
        """Returns the pods that have not ended, by name."""
        return {pod.name: pod for pod in self.history if not pod.has_ended}

    def crash(self, *names: str) -> None:
        """Kills and deletes pods without their hooks, and holds their successors."""
        self.held.update(names)
        pods = [pod for pod in self.history if pod.name in names]
        for pod in pods:
            pod.crashed = True
            pod.delete(0)
        harness.wait_until(lambda: all(pod.has_ended for pod in pods), lambda: f"{names} have ended: {self.faults}")

    def api_variables(self, pod: Pod) -> dict[str, str]:
        """Returns the variables by which a pod finds the API server, or in an outage a closed port beside it."""
        port = PORT if self.jobs_have_api or not pod.is_job else PORT + 1
        return {"KUBERNETES_SERVICE_HOST": str(pod.host.subnet[1]), "KUBERNETES_SERVICE_PORT": str(port)}

    def publish(self) -> None:
        """Gives every pod the DNS records of the Services. A cluster IP is played by its endpoints."""
        domain = f".{self.name}.svc.cluster.local"
        with self._publishing:
            pods, records = self.pods().values(), []
            for (service, spec), pod in itertools.product(self._services.copy().items(), pods):
                selected = spec["selector"].items() <= pod.metadata["labels"].items() and pod.phase == "Running"
                if selected and (spec.get("publishNotReadyAddresses") or (pod.ready and not pod.deleted.is_set())):
                    names = [service, f"{pod.name}.{service}"] if pod.spec.get("subdomain") == service else [service]
                    records += [(f"{name}{domain} {name}", pod.host.address) for name in names]
            for pod in pods:
                own = f"{pod.name}.{pod.spec['subdomain']}{domain} {pod.name}" if "subdomain" in pod.spec else pod.name
                pod.host.resolve([("localhost", "127.0.0.1"), (own, pod.host.address), *records])

    def _follow_services(self) -> None:
        for event, service in self.api.watch(f"{self.path}/services"):
            if event == "DELETED":
                del self._services[service["metadata"]["name"]]
            else:
                self._services[service["metadata"]["name"]] = service["spec"]
            self.publish()

    def _follow_pods(self) -> None:
        for event, manifest in self.api.watch(f"{self.path}/pods"):
            if "nodeName" not in manifest["spec"]:
                continue
            metadata = manifest["metadata"]
            pod = next((pod for pod in self.history if pod.uid == metadata["uid"]), None) or self._start(manifest)
            if event == "DELETED" or "deletionTimestamp" in metadata:
                pod.delete(metadata.get("deletionGracePeriodSeconds", 0))
                self.publish()

    def _start(self, manifest: Manifest) -> Pod:
        pod = Pod(self, manifest)
        if pod.is_job and not self.jobs_have_dns:
            pod.host.break_lookups()
        self.history.append(pod)
        self.publish()
        self._in_background(pod.run)
        return pod

    def _in_background(self, task: Callable[[], None]) -> None:
        def guarded() -> None:
            try:
                task()
            except Exception:
                self.faults.append(traceback.format_exc())

        threading.Thread(target=guarded, daemon=True).start()

"""Plays the kubelet for one pod: init containers, probes, restarts, the preStop hook and the grace period.

It enforces no resource limits, does not act on the liveness probe, and never updates a mounted Secret.
"""

import contextlib
import http.client
import re
import signal
import ssl
import threading
import time
from typing import TYPE_CHECKING

import harness
from containers.container import KILLED, Container
from containers.control_plane import Gone, Manifest
from containers.network import Host

if TYPE_CHECKING:
    from containers.namespace import Namespace

TICK = 0.25
UNVERIFIED = ssl._create_unverified_context()  # as a kubelet's probes are


class Pod:
    def __init__(self, namespace: "Namespace", manifest: Manifest) -> None:
        self.namespace, self.manifest = namespace, manifest
        self.metadata, self.spec = manifest["metadata"], manifest["spec"]
        self.name, self.uid = self.metadata["name"], self.metadata["uid"]
        self.path = f"{namespace.path}/pods/{self.name}"
        self.main, = self.spec["containers"]
        self.is_job = self.spec["restartPolicy"] != "Always"
        self.host = Host(namespace.root, namespace.subnet)
        self.containers: list[Container] = []  # all that were started
        self.phase = "Pending"
        self.ready = self.crashed = False
        self.deleted = threading.Event()
        self.kill_at = float("inf")

    def delete(self, grace: int) -> None:
        self.kill_at = min(self.kill_at, time.monotonic() + grace)
        self.deleted.set()

    @property
    def has_ended(self) -> bool:
        return self.phase in ("Succeeded", "Failed")

    @property
    def container(self) -> Container:
        return self.containers[-1]

    def log(self) -> str:
        return "".join(container.log() for container in self.containers)

    def probe(self, kind: str) -> bool:
        """Runs the startup, readiness or liveness probe once. A probe that the pod lacks succeeds."""
        if not (probe := self.main.get(f"{kind}Probe")):
            return True
        if "exec" in probe:
            return self.container.attempt(*probe["exec"]["command"]).returncode == 0
        request = probe["httpGet"]
        assert request["scheme"] == "HTTPS"
        port, = (port["containerPort"] for port in self.main["ports"] if port["name"] == request["port"])
        connection = http.client.HTTPSConnection(self.host.address, port, timeout=probe["timeoutSeconds"],
                                                 context=UNVERIFIED)
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(connection):
            connection.request("GET", request["path"])
            return connection.getresponse().status < 400
        return False

    def run(self) -> None:
        """Takes the pod from its scheduling to its removal from the API."""
        while not self.deleted.is_set() and (self.name in self.namespace.held or not self._mount()):
            self.deleted.wait(TICK)
        succeeded = all(map(self._complete, [*self.spec.get("initContainers", []), self.main]))
        self._report("Succeeded" if succeeded else "Failed")
        self.host.unplug()
        self.deleted.wait()
        with contextlib.suppress(Gone):
            self.namespace.api.call("DELETE", self.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def _mount(self) -> bool:
        try:
            self.volumes = {source["name"]: self.namespace.storage.mount(self.manifest, source)
                            for source in self.spec["volumes"]}
        except Gone:
            return False
        return True

    def _complete(self, spec: Manifest) -> bool:
        """Runs a container as often as the restart policy says. Returns whether it succeeded in the end."""
        is_server = spec is self.main and not self.is_job
        while not self.deleted.is_set():
            self.containers.append(self._launch(spec))
            if spec is self.main:
                self._probe_until_stopped()
            while self.container.runs() and not self.deleted.wait(TICK):
                pass
            stopped = self.container.runs()
            code = self._terminate(spec) if stopped else self.container.process.returncode
            # SIGTERM must end a ready node cleanly. It may kill a script, or a node that is still starting.
            if is_server and code != 0 and (not stopped or (self.ready and spec["name"] == "node")):
                self._fault(f"exits with {code}")
            if self.spec["restartPolicy"] == "Never" or (code == 0 and not is_server):
                return code == 0
            self._report(self.phase)
            self.deleted.wait(1)
        return False

    def _launch(self, spec: Manifest) -> Container:
        environment = self.namespace.api_variables(self)
        fields = {"metadata.name": self.name, "metadata.namespace": self.namespace.name,
                  "spec.nodeName": self.spec["nodeName"], "spec.serviceAccountName": self.spec["serviceAccountName"],
                  "status.podIP": self.host.address}

        def expand(text: str) -> str:
            return re.sub(r"\$\$|\$\((\w+)\)", lambda it: environment.get(it[1], it[0]) if it[1] else "$", text)

        for entry in spec.get("env", []):
            environment[entry["name"]] = (fields[entry["valueFrom"]["fieldRef"]["fieldPath"]] if "valueFrom" in entry
                                          else expand(entry.get("value", "")))
        image = self.namespace.images[spec["image"]]
        command = list(map(expand, image.command(spec.get("args"), spec.get("command"))))
        mounts = {mount["mountPath"]: self.volumes[mount["name"]] for mount in spec["volumeMounts"]}
        read_only = [mount["mountPath"] for mount in spec["volumeMounts"] if mount.get("readOnly")]
        return Container(self.host, self.name, environment, mounts, command, image, read_only)

    def _probe_until_stopped(self) -> None:
        """Reports the readiness. To save time, probes are more frequent while they fail, and otherwise rarer."""
        probe = self.main.get("readinessProbe", {"periodSeconds": 10, "failureThreshold": 1})
        started, failures, due = False, 0, 0.0
        self._report("Running")
        while not self.deleted.wait(TICK) and self.container.runs():
            if time.monotonic() >= due and (started := started or self.probe("startup")):
                failures = 0 if self.probe("readiness") else failures + 1
                self._report("Running", ready=failures < (probe["failureThreshold"] if self.ready else 1))
                due = time.monotonic() + probe["periodSeconds"] * (0.5 if failures else 3)

    def _terminate(self, spec: Manifest) -> int:
        """Runs the hook, then sends SIGTERM, and SIGKILL after the grace period. Returns the exit code."""
        def is_over() -> bool:
            return not self.container.runs() or time.monotonic() >= self.kill_at

        grace = self.spec["terminationGracePeriodSeconds"] + harness.PATIENCE
        harness.wait_until(lambda: self.name not in self.namespace.lingering or is_over(), patience=grace)
        if "lifecycle" in spec and not is_over():
            hook = self.container.spawn(spec["lifecycle"]["preStop"]["exec"]["command"])
            harness.wait_until(lambda: hook.poll() is not None or is_over(), patience=grace)
            # A node that has left exits by itself, which kills its hook.
            if hook.returncode not in (0, -signal.SIGKILL, KILLED) and not is_over():
                self._fault(f"has a preStop hook that exits with {hook.returncode}")
        if not is_over():
            self.container.send(signal.SIGTERM)
            harness.wait_until(is_over, patience=grace)
        return self.container.stop(crash=True)

    def _fault(self, message: str) -> None:
        if not self.crashed:
            self.namespace.faults.append(f"{self.name} {message}: {self.log()[-1000:]}")

    def _report(self, phase: str, ready: bool = False) -> None:
        if (phase, ready) == (self.phase, self.ready):
            return
        self.phase, self.ready = phase, ready
        self.namespace.publish()
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        status = {"phase": phase, "podIP": self.host.address, "podIPs": [{"ip": self.host.address}],
                  "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}]}
        with contextlib.suppress(Gone):
            self.namespace.api.call("PATCH", f"{self.path}/status", {"metadata": {"uid": self.uid}, "status": status})

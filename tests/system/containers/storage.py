"""Plays a storage driver and the kubelet's volume plugins. Every volume is a directory."""

import base64
import pathlib

from containers.container import volume
from containers.control_plane import ControlPlane, Manifest


class Storage:
    def __init__(self, api: ControlPlane, namespace: str, root: pathlib.Path) -> None:
        self.api, self.path, self.root = api, f"namespaces/{namespace}", root

    def provision(self) -> None:
        """Creates an empty volume for each new claim. Never returns."""
        for event, claim in self.api.watch(f"{self.path}/persistentvolumeclaims"):
            if event == "ADDED":
                reference = {field: claim["metadata"][field] for field in ("namespace", "name", "uid")}
                self.api.call("POST", "persistentvolumes", {"metadata": {"name": reference["uid"]}, "spec": {
                    "claimRef": reference, "hostPath": {"path": str(volume(self.root / reference["uid"]))},
                    "accessModes": claim["spec"]["accessModes"], "capacity": claim["spec"]["resources"]["requests"]}})

    def claimed(self, name: str) -> pathlib.Path:
        return self.root / self.api.call("GET", f"{self.path}/persistentvolumeclaims/{name}")["metadata"]["uid"]

    def mount(self, pod: Manifest, source: Manifest) -> pathlib.Path:
        """Returns the directory of one of a pod's volumes. Raises Gone while an object that it needs is missing."""
        (kind, spec), = ((key, value) for key, value in source.items() if key != "name")
        if kind == "persistentVolumeClaim":
            return self.claimed(spec["claimName"])
        directory = volume(self.root / pod["metadata"]["uid"] / source["name"])
        for part in spec["sources"] if kind == "projected" else [source]:
            for name, content in self._files(pod, part).items():
                (directory / name).write_bytes(content)
                (directory / name).chmod(spec["defaultMode"])
        return directory

    def _files(self, pod: Manifest, source: Manifest) -> dict[str, bytes]:
        match source:
            case {"emptyDir": _}:
                return {}
            case {"serviceAccountToken": {"path": name}}:
                account = pod["spec"]["serviceAccountName"]
                bound = {"kind": "Pod", "name": pod["metadata"]["name"], "uid": pod["metadata"]["uid"]}
                issued = self.api.call("POST", f"{self.path}/serviceaccounts/{account}/token",
                                       {"spec": {"boundObjectRef": bound}})
                return {name: issued["status"]["token"].encode()}
            case {"secret": {"secretName": name} as spec}:
                data = self.api.call("GET", f"{self.path}/secrets/{name}")["data"]
                files = {key: base64.b64decode(text) for key, text in data.items()}
            case {"configMap": {"name": name} as spec}:
                data = self.api.call("GET", f"{self.path}/configmaps/{name}")["data"]
                files = {key: text.encode() for key, text in data.items()}
            case _:
                raise AssertionError(f"this kind of volume is not played: {source}")
        return {item["path"]: files[item["key"]] for item in spec["items"]} if "items" in spec else files

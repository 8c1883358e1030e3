"""Checks what the chart renders for each value. No pod runs. chart_test.py runs these tests."""

import json
import shutil

from lab.programs import version
from containers.control_plane import Manifest
from containers.release import CHART, REQUIRED
from containers.story import ChartTest


def pod_templates(objects: dict[str, Manifest]) -> dict[str, Manifest]:
    """Returns the templates of all pods, by the name of their container."""
    specs = [one["spec"].get("jobTemplate", one)["spec"] for one in objects.values() if "spec" in one]
    return {spec["template"]["spec"]["containers"][0]["name"]: spec["template"] for spec in specs if "template" in spec}


class Rendering(ChartTest):
    def accepted(self, **values: object) -> dict[str, Manifest]:
        """Returns the rendered objects by KIND/NAME. The API server must accept them in a dry run, with no warning."""
        manifests = self.release.render(**{"backup": {"claim": "b"}, **values})
        built_in = [one for one in manifests if one["kind"] != "ServiceMonitor"]
        self.release.apply(built_in, "--server-side", "--dry-run=server", "--warnings-as-errors")
        return {f"{one['kind']}/{one['metadata']['name']}": one for one in manifests}

    def test_the_chart_passes_the_lint_and_names_this_release(self) -> None:
        self.namespace.helm("lint", "--strict", CHART, "--set=image.repository=r,zones.enabled=true,backup.claim=b")
        self.assertIn(f'"starling:{version()}"', json.dumps(self.release.render()))

    def test_mistakes_are_refused(self) -> None:
        for message, values in {"replicaCount": {"replicaCount": 5}, "nodes": {"nodes": 0},
                                "image.repository": {"image": {}}, "host names": {"fullnameOverride": "a.b"},
                                "cluster.init is set by the chart": {"settings": {"cluster": {"init": True}}}}.items():
            with self.assertRaisesRegex(AssertionError, message):
                self.release.render(**values)

    def test_backups_get_public_keys_and_no_private_one(self) -> None:
        render, keys = self.release.render, ["starling-public-key:" + letter * 48 for letter in "AB"]
        self.assertNotIn("STARLING_ENCRYPT_TO", json.dumps(render(backup={"claim": "b"})))
        self.assertIn(json.dumps({"name": "STARLING_ENCRYPT_TO", "value": " ".join(keys)}),
                      json.dumps(render(backup={"claim": "b", "encryptTo": keys})))
        with self.assertRaisesRegex(AssertionError, "encryptTo"):
            render(backup={"claim": "b", "encryptTo": [keys[0].replace("public", "private")]})

    def test_the_disruption_budget_covers_the_nodes_and_no_volume_hinders_a_drain(self) -> None:
        objects = self.accepted(zones={"enabled": True})
        self.assertEqual(objects["PodDisruptionBudget/db"]["spec"],
                         {"maxUnavailable": 1, "selector": objects["StatefulSet/db"]["spec"]["selector"],
                          "unhealthyPodEvictionPolicy": "AlwaysAllow"})
        self.assertNotIn("emptyDir", json.dumps(objects))

    def test_the_nodes_of_a_pod_follow_its_resources_and_are_all_scraped(self) -> None:
        for count, cpu, memory in ((3, "6500m", "8Gi"), (2, 16, "2.5G"), (16, 64, 1 << 40)):
            objects = self.accepted(settings={"node": {"count": "auto"}}, serviceMonitor={"enabled": True},
                                    resources={"requests": {"cpu": cpu}, "limits": {"memory": memory}})
            self.assertIn({"name": "KVNODE_NODE_COUNT", "value": str(count)},
                          pod_templates(objects)["node"]["spec"]["containers"][0]["env"])
            ports = {port["name"]: port["port"] for port in objects["Service/db-peers"]["spec"]["ports"]}
            self.assertEqual([ports[one["port"]] for one in objects["ServiceMonitor/db"]["spec"]["endpoints"]],
                             [4705 + 10 * i for i in range(count)])
        self.assertRaisesRegex(AssertionError, "from 1 to 64", self.release.render, settings={"node": {"count": 0}})

    def test_time_limits(self) -> None:
        objects = self.accepted(handoverSeconds=2_000_000, check={"deadlineSeconds": 7},
                                backup={"claim": "b", "deadlineSeconds": 8})
        check, = (one for one in objects.values() if one["kind"] == "Job")
        self.assertEqual(check["spec"]["activeDeadlineSeconds"], 7)
        self.assertEqual(objects["CronJob/db-backup"]["spec"]["jobTemplate"]["spec"]["activeDeadlineSeconds"], 8)
        pod = pod_templates(objects)["node"]["spec"]
        self.assertGreater(pod["terminationGracePeriodSeconds"], 2_000_000)
        self.assertIn("2000000", pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"])
        probe = pod["containers"][0]["livenessProbe"]
        frozen_for = probe["periodSeconds"] * probe["failureThreshold"] + probe["terminationGracePeriodSeconds"]
        self.assertLessEqual(frozen_for, 120)

    def test_switches(self) -> None:
        self.assertEqual(self.release.render(enabled=False, backup={"claim": "b"}, zones={"enabled": True},
                                             serviceMonitor={"enabled": True}), [])
        self.assertNotIn("helm.sh/hook", json.dumps(self.release.render(check={"enabled": False})))

    def test_names(self) -> None:
        parent, longest = self.root / "parent", "n" * 40
        shutil.copytree(CHART, parent / "charts/starling")
        (parent / "Chart.yaml").write_text(json.dumps({
            "apiVersion": "v2", "name": "shop", "version": "1.0.0",
            "dependencies": [{"name": "starling", "version": "*", "condition": "starling.enabled"}]}))
        for name, values in {"db-kv": {"nameOverride": "kv"}, longest: {"fullnameOverride": longest},
                             "db-starling": {"chart": parent, "starling": {"enabled": True, **REQUIRED}}}.items():
            objects = self.accepted(**values)
            self.assertIn(f"StatefulSet/{name}", objects)
            self.assertEqual([other for other in objects if f"/{name}" not in other], [])

    def test_the_selector_does_not_depend_on_the_name(self) -> None:
        """Otherwise the check misses renamed nodes, and an upgrade leaves the Services without pods."""
        plain, renamed = self.accepted(), self.accepted(nameOverride="kv", fullnameOverride="db")
        self.assertEqual(renamed["Service/db"]["spec"]["selector"], plain["Service/db"]["spec"]["selector"])

    def test_labels_and_annotations(self) -> None:
        values = {scope + kind: {scope: kind} for scope in ("common", "pod", "job")
                  for kind in ("Labels", "Annotations")}
        objects = self.accepted(**values, zones={"enabled": True},
                                service={"labels": {"service": "Labels"}, "annotations": {"service": "Annotations"}})
        pods = pod_templates(objects)
        jobs = [objects["CronJob/db-backup"]["spec"]["jobTemplate"], pods["prepare"], pods["backup"],
                pods["reconciler"], *(one for one in objects.values() if one["kind"] == "Job")]
        for scope, marked in {"common": [*objects.values(), *pods.values()], "pod": [pods["node"]], "job": jobs,
                              "service": [objects["Service/db"]]}.items():
            for metadata in (one["metadata"] for one in marked):
                self.assertEqual((metadata["labels"][scope], metadata["annotations"][scope]), ("Labels", "Annotations"))
        for immutable in ("selector", "volumeClaimTemplates"):
            self.assertNotIn("common", json.dumps(objects["StatefulSet/db"]["spec"][immutable]))

    def test_additions_to_the_pods(self) -> None:
        digest, required = "sha256:" + "0" * 64, "requiredDuringSchedulingIgnoredDuringExecution"
        machines = {required: {"nodeSelectorTerms": [{"matchExpressions": [{"key": "ssd", "operator": "Exists"}]}]}}
        apart = {"topologyKey": "rack", "labelSelector": {"matchLabels": {"app": "other"}}}
        variable, mount = {"name": "TZ", "value": "UTC"}, {"name": "more", "mountPath": "/more"}
        volume = {"name": "more", "configMap": {"name": "more"}}
        templates = pod_templates(self.accepted(
            image={"repository": "starling", "digest": digest}, extraEnv=[variable], extraVolumes=[volume],
            extraVolumeMounts=[mount], affinity={"nodeAffinity": machines, "podAntiAffinity": {required: [apart]}}))
        pods = {name: template["spec"] for name, template in templates.items()}
        for pod in pods.values():
            self.assertEqual(pod["affinity"]["nodeAffinity"], machines)
            for container in pod["containers"] + pod.get("initContainers", []):
                self.assertEqual(container["image"], f"starling:{version()}@{digest}")
        for pod in pods["node"], pods["prepare"]:
            self.assertIn(volume, pod["volumes"])
            self.assertIn(mount, pod["containers"][0]["volumeMounts"])
            self.assertIn(variable, pod["containers"][0]["env"])
        self.assertCountEqual([rule["topologyKey"] for rule in pods["node"]["affinity"]["podAntiAffinity"][required]],
                              ["rack", "kubernetes.io/hostname"])

    def test_the_service_account(self) -> None:
        created = self.accepted(serviceAccount={"name": "own", "annotations": {"a": "b"}})
        self.assertEqual(created["ServiceAccount/own"]["metadata"]["annotations"]["a"], "b")
        objects = self.accepted(serviceAccount={"name": "own", "create": False})
        self.assertEqual(created.keys() - objects.keys(), {"ServiceAccount/own"})
        self.assertEqual(objects["RoleBinding/db"]["subjects"][0]["name"], "own")
        for name in ("node", "reconciler"):
            self.assertEqual(pod_templates(objects)[name]["spec"]["serviceAccountName"], "own")

    def test_the_service_and_its_monitor(self) -> None:
        service = {"type": "LoadBalancer", "loadBalancerSourceRanges": ["10.0.0.0/8"]}
        objects = self.accepted(service=service, serviceMonitor={
            "enabled": True, "secret": "scrape", "interval": "7s", "labels": {"release": "prometheus"}})
        self.assertEqual({key: objects["Service/db"]["spec"][key] for key in service}, service)
        monitor = objects["ServiceMonitor/db"]
        self.assertEqual(monitor["metadata"]["labels"]["release"], "prometheus")
        endpoint, = monitor["spec"]["endpoints"]
        self.assertEqual((endpoint["interval"], endpoint["authorization"]["credentials"]["name"]), ("7s", "scrape"))
        scraped, = (one["spec"] for one in objects.values() if one["kind"] == "Service"
                    and monitor["spec"]["selector"]["matchLabels"].items() <= one["metadata"]["labels"].items())
        self.assertIn(endpoint["port"], [port["name"] for port in scraped["ports"]])

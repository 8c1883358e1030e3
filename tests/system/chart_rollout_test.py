"""Runs the chart with the StatefulSet controller of Kubernetes 1.35.0 to 1.35.3, which replaces no unready pod.

Those releases enable the feature gate MaxUnavailableStatefulSet by default. It has the same effect in 1.34.
"""

import harness
from containers import story


class EarlyKubernetes135(story.Story):
    def apply(self, **values: object) -> None:
        manifests = self.release.template("--kube-version=1.35.3", "--no-hooks", **values)
        self.kubectl("apply", "--filename=-", stdin=manifests)

    def test_a_mistake_is_undone_without_an_outage(self) -> None:
        self.namespace.add_machines("aaa")
        self.apply()
        self.expect_members(3)
        others = [self.pod("db-0"), self.pod("db-1")]
        with self.load():
            too_much = {"requests": {"cpu": "1000"}}
            self.apply(resources=too_much, jobResources=too_much)
            harness.wait_until(lambda: self.kubectl("get", "pods", "--field-selector=spec.nodeName=", "--output=name")
                               .split() == ["pod/db-2", "pod/db-reconciler-0"], "two new pods fit on no machine")
            self.apply()
            harness.wait_until(lambda: self.pod("db-reconciler-0"), "the reconciler is replaced", tolerate=KeyError)
            self.assertNotIn("db-2", self.namespace.pods(), "this controller does not have the fault")
            self.kubectl("delete", "pod", "db-2")  # as the guide says
            self.expect_members(3)
        self.assertEqual([self.pod("db-0"), self.pod("db-1")], others)

    def test_only_the_reconciler_on_those_releases_has_max_unavailable(self) -> None:
        for version, expected in {"1.34.9": 0, "1.35.0": 1, "v1.35.3-gke.1000": 1, "v1.35.4-eks-1a2b3c": 0}.items():
            rendered = self.release.template(f"--kube-version={version}")
            self.assertEqual(rendered.count("rollingUpdate"), expected, version)


if __name__ == "__main__":
    story.main(feature_gates="MaxUnavailableStatefulSet=true")

"""The chart's jobs, backups, toolbox and NetworkPolicy, with the values of the manual and a real API server."""
import json
import os
import re
import unittest
from pathlib import Path

import yaml

from _deploy import ROOT, DeployTest, attempt, run
from _kubernetes import CHART, KubernetesTest
from _cluster import HANG_SECONDS, KONTIKI, wait_until

PRODUCTION, _, BACKUP, KEDA = re.findall("```yaml\n(.*?)```", (ROOT / "docs/run/kubernetes.md").read_text(), re.S)
EXTRAS = """
userId: 1000650000
extraVolumes: [{name: more, secret: {secretName: more}}]
extraVolumeMounts: [{name: more, mountPath: /etc/more}]
toolbox: {claims: [data-kontiki-0]}
"""
QUOTA = {"requests.cpu": "99", "requests.memory": "99Gi", "limits.cpu": "99", "limits.memory": "99Gi"}


class ChartJobs(KubernetesTest):
    def add_quota(self):
        self.create(kind="ServiceAccount", metadata={"name": "default"})
        self.create(kind="ResourceQuota", metadata={"name": "team"}, spec={"hard": QUOTA})
        status = {"hard": QUOTA, "used": dict.fromkeys(QUOTA, "0")}  # the work of a controller
        self.tool("kubectl", "patch", "quota", "team", "--subresource=status", "-p", json.dumps({"status": status}))

    def test_every_pod_passes_a_quota_and_has_the_user_and_the_volumes(self):
        self.add_quota()
        values = self.write("values.yaml", PRODUCTION + BACKUP + EXTRAS)
        self.assertNotIn("WARNING: ", self.tool("helm", "install", "kontiki", CHART, "-f", values))
        brokers = self.get("statefulset", "kontiki")
        brokers["spec"]["template"]["spec"]["volumes"].append({"name": "data", "emptyDir": {}})
        owners = [brokers, self.get("cronjob", "kontiki-backup")["spec"]["jobTemplate"],
                  *yaml.safe_load_all(self.tool("helm", "get", "hooks", "kontiki"))]
        for number, owner in enumerate(owners):
            template = owner["spec"]["template"]
            self.create(kind="Pod", metadata={**template.get("metadata", {}), "name": f"pod-{number}"},
                        spec=template["spec"])
        self.assertRaisesRegex(AssertionError, "failed quota", self.tool, "kubectl", "run", "bare", "--image=none")
        pods = [pod["spec"] for pod in self.get("pods")["items"]]
        self.assertEqual([pod["securityContext"]["runAsUser"] for pod in pods], [1000650000] * 5)
        for pod in pods:
            self.assertIn({"name": "more", "mountPath": "/etc/more"}, pod["containers"][0]["volumeMounts"])

        sources = {port["port"]: rule.get("from") for rule in self.get("networkpolicy", "kontiki")["spec"]["ingress"]
                   for port in rule["ports"]}
        clients = [{"podSelector": {}}, *yaml.safe_load(PRODUCTION)["networkPolicy"]["clients"]]
        self.assertEqual(sources, {9092: clients, 9093: [{"podSelector": brokers["spec"]["selector"]}],
                                   9094: clients, 9095: None})

    def test_the_output_of_helm_template_can_be_applied_with_a_new_image(self):
        values = self.write("values.yaml", PRODUCTION + BACKUP)
        for tag in "ab":
            made = self.tool("helm", "template", "kontiki", CHART, "-f", values,
                             "--set", f"image.tag={tag},userId=auto")
            self.tool("kubectl", "apply", "--warnings-as-errors", "-f", "-", input=made)
            self.assertNotIn("runAsUser", made)
        self.assertEqual(self.get("jobs")["items"], [])


class WithABroker(DeployTest):
    def test_old_backups_go_only_after_a_whole_one(self):
        broker = self.one_broker()
        self.kontiki("produce", "kept", "-b", broker.kafka, stdin=b"hello\n")
        for year in (2001, 2002):
            backups = self.write(f"backups/whole-{year}/file", "").parents[1]
        Path(self.folder, "kontiki").symlink_to(Path(KONTIKI).resolve())
        place = {"cwd": backups, "env": {"PATH": f"{self.folder}:{os.environ['PATH']}"}}
        self.assertEqual(attempt("sh", CHART / "backup.sh", "localhost:no-port", 1, **place).returncode, 2)
        self.assertCountEqual(os.listdir(backups), ["whole-2001", "whole-2002"])
        run("sh", CHART / "backup.sh", broker.kafka, 2, **place)
        older, newer = sorted(backups.iterdir())
        self.assertEqual(older.name, "whole-2002")
        self.kontiki("topic", "delete", "kept", "-b", broker.kafka)
        self.kontiki("restore", str(newer), "-b", broker.kafka)
        self.assertEqual(self.kontiki("consume", "kept", "-e", "-b", broker.kafka), "hello\n")

    def test_the_series_of_the_keda_query_count_the_jobs(self):
        broker = self.one_broker()
        self.kontiki("queue", "create", "mail", "-b", broker.kafka)
        self.kontiki("produce", "mail", "-b", broker.kafka, stdin=b"a\nb\n")
        ready, locked = re.findall(r"sum\((.*?)\)", KEDA)
        wait_until("both series are there",
                   lambda: {f"{ready} 2", f"{locked} 0"} <= set(broker.get("/metrics")[1].splitlines()),
                   HANG_SECONDS, 1)


if __name__ == "__main__":
    unittest.main()

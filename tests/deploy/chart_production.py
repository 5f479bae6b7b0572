"""The chart's zones, outside clients, alerts and further values, with a real API server and a real scheduler."""
import json
import os
import unittest
from pathlib import Path

import yaml

from _deploy import ROOT, conda_tool, printed, run
from _kubernetes import CHART, KubernetesTest
from _cluster import HANG_SECONDS, KONTIKI, wait_until

ZONE = "topology.kubernetes.io/zone"
RELEASED = "44df9351"
OUTSIDE = "external.addresses={a:30001,a:30002,a:30003}"
REFUSALS = {
    OUTSIDE: "external.allowWithoutLogins",
    f"{OUTSIDE},settings.users=u,settings.peer-open=true,replicas=4": "has 3 of 4 addresses",
    f"{OUTSIDE},settings.users=u,settings.peer-open=true,settings.external=a:1": "Remove both settings",
    "settings.users=u": "settings.peer-open=true",
    "requireThreezones=true": "requireThreezones",
    "storage.storageClass=fast": "storageClass",
    "image.pullpolicy=Always": "pullpolicy",
    "resources.limit.memory=1Gi": "limit",
    "external.addresses={a,b,c}": "pattern",
    "external.adresses={a:1}": "adresses",
    "monitoring.rules=true story": "kontiki metrics rules",
    "serviceAccount.annotations.a=b": "serviceAccount.create",
    r"podLabels.app\.kubernetes\.io/name=a": "selects its pods",
    "requireSeparateNodes=true,affinity.podAntiAffinity.a=b": "only one of them",
    "image.repository=a:5000/kontiki:1": "two tags",
    "env[0].name=DOMAIN": "Remove it from env",
    "env[0].name=A,env[0].value=3": "string",
}
SLIPS = """
image: {repository: "a:5000/kontiki", tag: 20270101, pullSecrets: [a, {name: b}]}
storage: {size: 100}
settings: {users: /etc/kontiki-secret/users, peer-open: true}
external: {addresses: ["a:1", "b:1", "c:1"]}
podAnnotations: {port: 9094}
commonLabels: {team: x}
env: [{name: KONTIKI_RACK, value: r}]
"""


class ChartProduction(KubernetesTest):
    api_options = ("--feature-gates=PodTopologyLabelsAdmission=true",  # the default from 1.35 on
                   "--disable-admission-plugins=TaintNodesByCondition")  # no kubelet makes a node ready

    def add_machine(self, name, zone):
        self.create(kind="Node", metadata={"name": name, "labels": {ZONE: zone, "kubernetes.io/hostname": name}},
                    status={"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "10"}})

    def schedule(self, name, template):
        """Creates a pod as the StatefulSet would. Returns its zone, or None if the scheduler lets it wait."""
        spec = {**template["spec"], "volumes": [*template["spec"]["volumes"], {"name": "data", "emptyDir": {}}]}
        self.create(kind="Pod", metadata={**template["metadata"], "name": name}, spec=spec)
        wait_until("the scheduler decides", lambda: self.get("pod", name)["status"].get("conditions"), HANG_SECONDS, 1)
        return self.zone_of(name)

    def zone_of(self, pod):
        return self.get("pod", pod)["metadata"]["labels"].get(ZONE)

    def settings_of(self, name):
        """Runs the pod's script with the variables of a kubelet. The broker only prints its settings."""
        container, = self.get("pod", name)["spec"]["containers"]
        fields = {"metadata.name": name, f"metadata.labels['{ZONE}']": self.zone_of(name)}
        variables = {one["name"]: one.get("value") or fields[one["valueFrom"]["fieldRef"]["fieldPath"]]
                     for one in container["env"]}
        run("sh", "-c", printed("run/securing.md", "sh"), "sh", "DNS:kontiki", cwd=self.folder)
        self.write("users", "admin:secret\n")
        self.write("identity", "")  # so that the script looks for no cluster
        settings = self.get("configmap", "kontiki")["data"]["kontiki.yaml"]
        self.write("kontiki.yaml", settings.replace("/etc/kontiki-secret", self.folder))
        script = container["command"][-1].replace("kontiki server", "kontiki server --check")
        script = script.replace("/var/lib/kontiki", self.folder).replace("/etc/kontiki", self.folder)
        path = f"{Path(KONTIKI).resolve().parent}:{os.environ['PATH']}"
        return run("sh", "-c", script, env={**variables, "PATH": path})

    def test_the_values_of_the_manual_give_each_broker_a_zone_and_an_address(self):
        for name, zone in (("a1", "a"), ("a2", "a"), ("b1", "b")):
            self.add_machine(name, zone)
        self.spawn("scheduler", conda_tool("kube-scheduler"), "--kubeconfig", self.environment["KUBECONFIG"],
                   "--secure-port=0", "--leader-elect=false")
        self.create(apiVersion="scheduling.k8s.io/v1", kind="PriorityClass", metadata={"name": "high"}, value=7)
        values = self.write("values.yaml", printed("run/kubernetes.md", "yaml"))
        notes = self.tool("helm", "install", "kontiki", CHART, "-f", values, "--set",
                          "serviceAccount.create=true,priorityClassName=high,commonLabels.team=x,podLabels.tier=y,"
                          "env[0].name=KONTIKI_HEAL_AFTER,env[0].value=1h")
        self.assertIn("https://kontiki.default:9094", notes)
        self.assertIn("produce voyages -b kontiki:9092 -F /etc/kontiki-secret/client.conf", notes)
        self.assertNotIn("WARNING: ", notes)

        template = self.get("statefulset", "kontiki")["spec"]["template"]
        self.assertCountEqual([self.schedule(f"kontiki-{number}", template) for number in range(3)], ["a", "b", None])
        self.add_machine("c1", "c")
        wait_until("the third pod gets the third zone", lambda: self.zone_of("kontiki-2") == "c", HANG_SECONDS, 1)
        settings = self.settings_of("kontiki-2")
        for line in ("rack: c ", "advertised: kontiki-2.example.org:9092 ", ": 1h "):
            self.assertIn(line, settings)

        pod, = self.get("pods", "-l", f"team=x,tier=y,{ZONE}=c")["items"]
        self.assertEqual((pod["spec"]["serviceAccountName"], pod["spec"]["priority"]), ("kontiki", 7))
        service = self.get("service", "kontiki-2-external")["spec"]
        self.assertEqual(service["selector"]["statefulset.kubernetes.io/pod-name"], "kontiki-2")
        ports = {one["name"]: one["containerPort"] for one in pod["spec"]["containers"][0]["ports"]}
        self.assertIn(f"external: 0.0.0.0:{ports[service['ports'][0]['targetPort']]} ", settings)

    def test_the_values_for_single_sign_on_reach_the_brokers(self):
        files = [self.write(f"{page}.yaml", printed(f"run/{page}.md", "yaml"))
                 for page in ("kubernetes", "console-sign-on")]
        notes = self.tool("helm", "install", "kontiki", CHART, "-f", files[0], "-f", files[1])
        self.assertIn("\n  https://kontiki.example.org/api/session/callback\n", notes)
        self.assertNotIn("WARNING: ", notes)
        settings = json.loads(self.get("configmap", "kontiki")["data"]["kontiki.yaml"])
        container, = self.get("statefulset", "kontiki")["spec"]["template"]["spec"]["containers"]
        mounts = {one["name"]: one["mountPath"] for one in container["volumeMounts"]}
        self.assertEqual(settings["oauth-console-secret"], mounts["secret"] + "/console-secret")

    def test_slips_in_the_values_work_or_get_a_warning(self):
        notes = self.tool("helm", "install", "kontiki", CHART, "-f", self.write("values.yaml", SLIPS))
        for warning in ("100 bytes", "secretName", "not encrypt"):
            self.assertIn(warning, notes)
        self.assertEqual(self.get("networkpolicy", "kontiki")["spec"]["ingress"][1]["from"], [{"podSelector": {}}])
        pod = self.get("statefulset", "kontiki")["spec"]["template"]
        container, = pod["spec"]["containers"]
        self.assertEqual(container["image"], "a:5000/kontiki:20270101")
        self.assertEqual([one.get("value") for one in container["env"] if one["name"] == "KONTIKI_RACK"], ["r"])
        self.assertEqual(pod["spec"]["imagePullSecrets"], [{"name": "a"}, {"name": "b"}])
        self.assertEqual(pod["metadata"]["annotations"]["port"], "9094")
        jobs = yaml.safe_load_all(self.tool("helm", "get", "hooks", "kontiki"))
        self.assertEqual([job["spec"]["template"]["metadata"]["labels"] for job in jobs], [{"team": "x"}] * 2)

    def test_a_released_installation_takes_the_new_values(self):
        run("git", "-C", ROOT, "archive", "-o", f"{self.folder}/chart.tgz", f"{RELEASED}:packaging", "chart")
        values = self.write("values.yaml", 'replicas: "3"\nimage: {tag: 7}\ntolerations:\nsettings: {rack: r}')
        self.tool("helm", "install", "kontiki", f"{self.folder}/chart.tgz", "-f", values)
        self.upgrade("commonLabels.team=x")
        self.assertNotIn("KONTIKI_RACK", json.dumps(self.get("statefulset", "kontiki")))
        for wrong, advice in REFUSALS.items():
            with self.subTest(wrong):
                self.assertRaisesRegex(AssertionError, f"exit code (?s:.*){advice}", self.upgrade, wrong)
        self.upgrade(f"{OUTSIDE},external.type=NodePort,external.allowWithoutLogins=true")
        self.assertEqual(self.get("service", "kontiki-1-external")["spec"]["ports"][0]["nodePort"], 30002)

        rules = self.kontiki("metrics", "rules")
        made = self.tool("helm", "template", "kontiki", CHART, "-f", values, "--set", "monitoring.serviceMonitor=true",
                         "--set-file", f"monitoring.rules={self.write('rules.yaml', rules)}",
                         "--set-json", 'affinity={"nodeAffinity":{}}')
        specs = {one["kind"]: one.get("spec") for one in yaml.safe_load_all(made)}
        self.assertEqual(specs["PrometheusRule"], yaml.safe_load(rules))
        self.assertCountEqual(specs["StatefulSet"]["template"]["spec"]["affinity"], ["nodeAffinity", "podAntiAffinity"])
        selector = ",".join(map("=".join, specs["ServiceMonitor"]["selector"]["matchLabels"].items()))
        scraped, = self.get("services", "-l", selector)["items"]
        self.assertEqual(scraped["metadata"]["name"], "kontiki-brokers")


if __name__ == "__main__":
    unittest.main()

"""The Terraform file examples/sqs.tf with OpenTofu and its AWS provider: create, change, an empty plan, destroy.

The tools come from conda-forge, into build/opentofu or the folder in OPENTOFU. The test then runs in a network
namespace that has only a loopback.
"""
import json
import os

from _deploy import ROOT, DeployTest, attempt, run
from _sqs import INSIDE, JsonSqs, main_in_own_network

TOOLS = ROOT / os.environ.get("OPENTOFU", "build/opentofu")


class Terraform(DeployTest):
    def tofu(self, *words):
        done = attempt(TOOLS / "bin/tofu", *words, "-no-color", "-input=false", cwd=self.folder, env=self.environment)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_the_file_of_the_manual(self):
        assert os.environ.get(INSIDE), "the provider must have no way to Amazon"
        broker = self.one_broker("--sqs-accept-unenforced", "true")
        sqs = JsonSqs(broker.http)
        provider = max(TOOLS.glob("plugins/*/hashicorp/aws/*/linux_*"))
        settings = self.write("tofurc", f'provider_installation {{\n dev_overrides {{\n  "hashicorp/aws" = "{provider}"'
                                        "\n }\n}\n")
        self.environment = {**os.environ, "TF_CLI_CONFIG_FILE": str(settings), "HOME": self.folder}
        text = (ROOT / "examples/sqs.tf").read_text()
        text = text.replace("localhost:9094", broker.http)

        def shown(name):
            return sqs("GetQueueAttributes", QueueUrl=name, AttributeNames=["All"])["Attributes"]

        self.write("main.tf", text)
        self.assertIn("5 added, 0 changed, 0 destroyed", self.tofu("apply", "-auto-approve"))
        self.assertEqual(json.loads(shown("failed")["RedriveAllowPolicy"])["sourceQueueArns"],
                         [shown("jobs")["QueueArn"]])
        self.assertIn("queue 'jobs' shows attributes that have no effect: Policy", broker.log_text())

        for old, new in (("= 60", "= 90"), ("maxReceiveCount     = 5", "maxReceiveCount     = 2"),
                         ('team = "shop"', 'owner = "ann"'), ("alias/aws/sqs", "alias/own"),
                         ("sqs:SendMessage", "sqs:*")):
            self.assertIn(old, text)
            text = text.replace(old, new)
        self.write("main.tf", text)
        self.assertIn("0 added, 3 changed, 0 destroyed", self.tofu("apply", "-auto-approve"))
        jobs = shown("jobs")
        self.assertEqual((jobs["VisibilityTimeout"], json.loads(jobs["RedrivePolicy"])["maxReceiveCount"],
                          sqs("ListQueueTags", QueueUrl="jobs")["Tags"], shown("orders.fifo")["KmsMasterKeyId"]),
                         ("90", 2, {"owner": "ann"}, "alias/own"))

        self.assertIn("No changes.", self.tofu("plan", "-detailed-exitcode"))
        self.assertIn("5 destroyed", self.tofu("destroy", "-auto-approve"))
        self.assertEqual(sqs("ListQueues"), {})


if __name__ == "__main__":
    if not (TOOLS / "bin/tofu").exists():
        run("micromamba", "create", "-qy", "-p", TOOLS, "--override-channels", "-c", "conda-forge", "opentofu",
            "terraform-provider-aws")
    main_in_own_network()

"""The chart, the Compose file and the checklist for production turn the brokers' backups on. It needs only helm."""
import os
import re
import shutil
import unittest
from pathlib import Path
from unittest import mock

import yaml

from _deploy import ROOT, DeployTest, conda_tool, printed, run
from _cluster import HANG_SECONDS, wait_until

CHART = ROOT / "packaging/chart"


class Backups(DeployTest):
    def test_the_chart_gives_the_place_to_the_brokers_and_the_keys_to_the_toolbox(self):
        keys = re.findall("```yaml\n(.*?)```", (ROOT / "docs/run/kubernetes.md").read_text(), re.S)[1]
        values = self.write("values.yaml", keys + printed("reference/backups.md", "yaml"))
        made = {one["kind"]: one for one in yaml.safe_load_all(run(
            conda_tool("helm"), "template", "kontiki", CHART, "-f", values, "--set", "toolbox.enabled=true")) if one}
        self.assertIn("eks.amazonaws.com/role-arn", made["ServiceAccount"]["metadata"]["annotations"])
        for pod in made["StatefulSet"]["spec"]["template"]["spec"], made["Pod"]["spec"]:
            self.assertEqual(pod["serviceAccountName"], made["ServiceAccount"]["metadata"]["name"])
            self.assertIn({"name": "AWS_REGION", "value": "eu-west-1"}, pod["containers"][0]["env"])
            secret = {"secretKeyRef": {"name": "bucket", "key": "key"}}
            self.assertIn({"name": "AWS_SECRET_ACCESS_KEY", "valueFrom": secret}, pod["containers"][0]["env"])
        settings = yaml.safe_load(made["ConfigMap"]["data"]["kontiki.yaml"])
        self.assertEqual(settings["backup-to"], "s3://my-bucket/kontiki")

    def test_the_notes_of_the_chart_say_if_nothing_makes_backups(self):
        def notes(*flags):
            return run(conda_tool("helm"), "template", "kontiki", chart, "-s", "templates/notes.yaml", *flags)
        # Without a cluster, helm renders the notes only as a part of a manifest.
        chart = shutil.copytree(CHART, f"{self.folder}/chart")
        self.write("chart/templates/notes.yaml", 'notes: {{ include "kontiki/templates/NOTES.txt" . | toJson }}')
        self.assertIn("Nothing makes backups", notes())
        for values in "settings.backup-to=s3://safe/one", "backup.schedule=@daily,backup.claimName=backups":
            self.assertNotIn("Nothing makes backups", notes("--set", values))

    def test_the_brokers_of_compose_share_a_volume_for_backups(self):
        for service in yaml.safe_load((ROOT / "packaging/compose.yaml").read_text())["services"].values():
            self.assertIn(f"backups:{service['environment']['KONTIKI_BACKUP_TO']}", service["volumes"])
        with mock.patch.dict(os.environ, KONTIKI_BACKUP_TO=f"{self.folder}/backups"):
            self.one_broker()
        wait_until("a backup is made", lambda: list(Path(self.folder).glob("backups/*/cluster.json")), HANG_SECONDS)

    def test_the_checklist_has_the_flag(self):
        self.assertIn("--backup-to s3://", (ROOT / "docs/run/production.md").read_text())


if __name__ == "__main__":
    unittest.main()

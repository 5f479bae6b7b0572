"""The alerts about jobs and backups, with their real durations, on series that promtool plays."""
import json
import unittest

from _deploy import DeployTest, run

FAILED = 'kontiki_queue_tries_total{queue="q",result="failed"}'
SUCCEEDED = 'kontiki_queue_tries_total{queue="q",result="succeeded"}'
RETRYING = 'kontiki_queue_retrying_jobs{queue="q"}'
LOCKED = 'kontiki_queue_locked_jobs{queue="q"}'
AGE, INTERVAL = "kontiki_backup_age_seconds", "kontiki_backup_interval_seconds"
UPLOAD = "kontiki_tier_upload_lag_seconds"
# The only alert that fires, at which minute, and a value for each minute.
CASES = (("JobsFailing", 4, {FAILED: "0 500x90"}),
         ("JobsFailing", 10, {FAILED: "0+40x90", SUCCEEDED: "0+60x90"}),
         ("RetriesWaiting", 80, {FAILED: "0 500x90", RETRYING: "0 500x90"}),
         ("WorkersStuck", 70, {LOCKED: "4x90"}),
         ("SchedulesFailing", 15, {"kontiki_schedule_failures_total": "0+1x90"}),
         ("MovesFailing", 15, {"kontiki_move_failures_total": "0+1x90"}),
         ("BackupOld", 30, {AGE: "0+60x90", INTERVAL: "600x90"}),
         ("UploadBehind", 30, {UPLOAD: "7000+60x90"}),
         (None, 55, {UPLOAD: "0+60x90"}),
         (None, 30, {AGE: "0+60x90", INTERVAL: "1200x90"}),
         (None, 80, {FAILED: "0+2x90", SUCCEEDED: "0+100x90", RETRYING: "20x90", LOCKED: "4x90"}),
         (None, 80, {RETRYING: "500x90"}),
         (None, 4, {FAILED: "0 1x90"}))


def promtool_case(alert, minute, series):
    series = {FAILED: "0x90", SUCCEEDED: "0x90", **series}
    firing = [{"labels": f'{{alertname="Kontiki{alert}"}}', "value": 1}] if alert else []
    return {"interval": "1m", "input_series": [{"series": name, "values": series[name]} for name in series],
            "promql_expr_test": [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                                  "eval_time": f"{minute}m", "exp_samples": firing}]}


class JobAlerts(DeployTest):
    def test_each_fires_only_in_its_case(self):
        self.write("rules.yaml", self.kontiki("metrics", "rules"))
        tests = {"rule_files": ["rules.yaml"], "tests": [promtool_case(*case) for case in CASES]}
        run("promtool", "test", "rules", self.write("cases.yaml", json.dumps(tests)))
        broker = self.one_broker()
        self.kontiki("queue", "create", "q", "-b", broker.kafka)
        metrics = broker.get("/metrics")[1]
        for name in {name for _, _, series in CASES for name in series} - {AGE, INTERVAL, UPLOAD}:
            self.assertIn(f"\n{name} 0", metrics)


if __name__ == "__main__":
    unittest.main()

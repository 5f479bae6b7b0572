"""OpenAPI Generator makes a client from what a broker serves, and that client adds, takes and accepts a job."""
import os
import subprocess
import unittest
from pathlib import Path

from _programs import QUICK_JVM, STEP_SECONDS, CommandTest  # first, because it sets the path

from downloads import python_with

PROGRAM = """
import sys
import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
queues, jobs, work = api.QueuesApi(client), api.JobsApi(client), api.WorkApi(client)
queues.ensure_queue("mail", {"tries": 3, "results_ms": 60_000})
[added] = jobs.add_jobs("mail", {"jobs": [{"value": "hello", "id": "first", "token": "once"}]}).jobs
[taken] = work.take("mail", "mail", wait="30s").messages
print(taken.value, taken.offset == added.offset, queues.get_queue("mail").locked)
print(work.accept("mail", "mail", receipt=taken.receipt).done, jobs.get_job("mail", id="first").state)
try:
    queues.get_queue("absent")
except api.ApiException as refusal:
    print(refusal.status)
"""


class GeneratedClient(CommandTest):
    def output_of(self, *command):
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=STEP_SECONDS,
                              env={**os.environ, "JAVA_TOOL_OPTIONS": " ".join(QUICK_JVM)})
        self.assertEqual(done.returncode, 0, done.stdout[-3000:] + done.stderr[-3000:])
        return done.stdout

    def test_it_works_a_job(self):
        python = python_with("openapi-generator", "openapi-generator-cli==7.26.0", "pydantic==2.14.4", "urllib3==2.8.1",
                             "python-dateutil==4.0.0")
        url = f"http://{self.one_broker().http}"
        said = self.output_of(Path(python).with_name("openapi-generator-cli"), "generate", "-g", "python",
                              "-i", f"{url}/api/openapi.json", "--global-property=apiDocs=false,modelDocs=false")
        self.assertNotIn("Empty operationId", said)
        self.assertEqual(self.output_of(python, "-c", PROGRAM, url).splitlines(), ["hello True 1", "1 finished", "404"])


if __name__ == "__main__":
    unittest.main()

"""Workers of the released libraries obey batches, even those that know none. Today's library adds the flow."""
import json
import subprocess
import sys
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, die_with_parent
from _libraries import ROOT
from _libraries.python import PythonTest, kontiki
from _libraries.scene import until

FILES = ("clients", "tests/process/_libraries", "tests/console/_install.sh", "tools/libraries.sh")
PROGRAMS = {"python": (sys.executable, "-B", "application.py"), "typescript": ("node", "application.mjs")}


class ReleasedWorkersInFlows(PythonTest):
    def play(self, release):
        folder = Path(self.folder, release)
        folder.mkdir()
        packed = subprocess.run(["git", "-C", ROOT, "archive", release, *FILES], stdout=subprocess.PIPE, check=False)
        self.assertEqual(packed.returncode, 0, f"this clone lacks {release}; run: git fetch --unshallow")
        subprocess.run(["tar", "-x", "-C", folder], input=packed.stdout, check=True)
        subprocess.run([folder / "tools/libraries.sh", "compile"], check=True)
        for language, command in PROGRAMS.items():
            with self.subTest(language):
                self.obeys(folder, language, command)

    def obeys(self, folder, name, command):
        """The release's own application runs the jobs. It holds one while the file open-ID is missing."""
        home, log = folder / "tests/process/_libraries", folder / f"{name}.out"
        queue = self.library.queue(name)
        queue.ensure(batches=True, keep_ms=None)
        plan = {"urls": [self.url], "client": {}, "queues": [name], "worker": {"concurrency": 8}, "handlers": {"*": {}}}
        with log.open("w") as output:
            worker = self.enterContext(subprocess.Popen(
                [*command, json.dumps(plan)], cwd=home, stdout=output, preexec_fn=die_with_parent,
                env={**self.variables, "PYTHONPATH": str(folder / "clients/python")}))
        self.addCleanup(worker.kill)

        def started():
            events = map(json.loads, log.read_text().split("\n")[:-1])
            return [event["id"] for event in events if event["event"] == "start"]

        def job(id, *data):
            return {"name": "job", "id": id, "data": data}

        held = f"held-{name}"
        good = queue.add_flow([[job(held, "hold"), job("quick")], job("follower")], on_failure=job("unneeded"))
        bad = queue.add_flow([job("bad", "Reject", "broken"), job("never")], on_failure=job("undo"))
        # These two are behind the follower in the queue.
        queue.wait(bad.on_failure, HANG_SECONDS)
        queue.wait(queue.add("job", id="plain"), HANG_SECONDS)
        until("the members have started", lambda: {held, "quick"} <= set(started()))
        self.assertEqual(sorted(started()), ["bad", held, "plain", "quick", "undo"])
        (home / f"open-{held}").touch()
        queue.wait(good.jobs[-1], HANG_SECONDS)
        self.assertRaisesRegex(kontiki.JobFailed, "cancelled", queue.wait, good.on_failure, HANG_SECONDS)
        self.assertRaisesRegex(kontiki.JobFailed, "member of its batch", queue.wait, bad.jobs[-1], HANG_SECONDS)
        self.assertEqual(started()[5:], ["follower"])

    def test_ad3dc72(self):
        self.play("ad3dc72")

    def test_3eab2f77(self):
        self.play("3eab2f77")

    def test_898ab7b0(self):
        self.play("898ab7b0")


if __name__ == "__main__":
    unittest.main()

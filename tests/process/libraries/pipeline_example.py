"""The commands of examples/pipeline/README.md do what it says, also if the leader dies while the pipeline is dead."""
import re
import shutil
import unittest
from pathlib import Path

from _libraries import ROOT, WITH_PYTHON_LIBRARY, link_typescript
from _libraries.python import kontiki
from _libraries.scene import until
from _node_workers import NodeTest, Program

EXAMPLE = ROOT / "examples/pipeline"


class PipelineExample(NodeTest):
    def test_an_outage_and_one_redrive(self):
        brokers = self.cluster(1, 2, 3)
        shutil.copytree(EXAMPLE, self.folder, dirs_exist_ok=True)
        link_typescript(self.folder)
        urls = [f"http://{broker.http}" for broker in brokers]
        # Without a buffer, print writes each word by itself, and the lines of two threads mix.
        variables = {**WITH_PYTHON_LIBRARY, "KONTIKI_URL": ",".join(urls), "PYTHONUNBUFFERED": ""}
        commands = iter(re.findall(r"^    (.*)", Path(EXAMPLE, "README.md").read_text(), re.M))

        def run_next():
            program, *words = next(commands).split()
            if program == "kontiki":
                return self.kontiki(*words, "-b", self.addresses(brokers))
            return Program(self, program, *words, env=variables)

        client = self.enterContext(kontiki.Client(urls))
        documents = client.queue("documents")
        run_next().ends()
        python, typescript = run_next(), run_next()
        run_next().ends()
        self.assertEqual(documents.wait("mail"), ["letter", "invoice"])
        self.assertRaisesRegex(kontiki.JobFailed, "model for photos is down", documents.wait, "damage")
        until("the letter is there", lambda: documents.get("damage")["letter"])
        self.assertEqual({queue["name"]: queue["dead"] for queue in client.queues()},
                         {"documents": 1, "models": 0, "scans": 0})
        self.assertIn("model for photos is down", run_next())

        leader = self.leader_of(brokers, "documents")
        leader.kill()
        brokers = [broker for broker in brokers if broker is not leader]
        run_next().ends()
        run_next()
        self.assertEqual(documents.wait("damage"), ["claim", "photo", "receipt"])
        self.assertIsNone(next(commands, None))
        self.assertCountEqual(python.said(), [
            "read a letter|an invoice", "mail: filed as letter, invoice", "read a claim|a photo|a receipt",
            "damage: 1 of 3 children failed", "damage: filed as claim, photo, receipt"])
        self.assertCountEqual(typescript.said(), [f"classified {page}" for page in (
            "a letter", "an invoice", "a claim", "a receipt", "a photo")])


if __name__ == "__main__":
    unittest.main()

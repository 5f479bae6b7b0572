"""A mirror with a lag is promoted by force, and the first site returns by the manual's commands. The messages of the
lag come once. Those that are not safe to send again are saved apart, and the command names their file."""
import re
import subprocess
import unittest
from pathlib import Path

from _table import BUCKET, OPTIONS, Column  # first: it finds the helpers of tests/process
from _clients import Refused, User
from _cluster import HANG_SECONDS, KONTIKI, die_with_parent, wait_until
from _way import values_of

MANUAL = Path(__file__).resolve().parents[2] / "docs/run/disaster-recovery.md"
# A message of these rows depends on others, so it may be unsafe to send it again.
ORDERED = {"ordered-subscription", "ordered-queue", "fifo"}
DEPENDENT = {"compact-delete", "flow", "batch-queue", *ORDERED}


class SiteReturns(Column):
    told = {"compact-delete", *ORDERED}

    def paste(self):
        """Runs the manual's next block in a shell, and confirms its question. Returns all that it says."""
        block = self.blocks.pop(0).replace("main1:9092", self.nodes[0].kafka).replace("spare1:9092", self.second.kafka)
        script = 'kontiki() { "$0" "$@"; }\n' + block.replace("--replace", "--replace --yes")
        done = subprocess.run(["sh", "-ec", script, Path(KONTIKI).resolve()], cwd=self.folder, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=2 * HANG_SECONDS,
                              preexec_fn=die_with_parent)
        self.assertEqual(done.returncode, 0, block + done.stdout)
        return done.stdout

    def the_mirror_begins(self):
        self.paste()

    def the_lag_begins(self):
        self.assertEqual(self.second.stop(), 0)

    def the_first_site_is_lost(self):
        self.nodes[0].kill()
        self.start_nodes(self.second)
        self.paste()

    def the_first_site_returns(self):
        self.start_nodes()
        self.report = self.paste()
        self.paste()

    def the_first_site_takes_over(self):
        self.paste()

    def move(self, way, user):
        way.stop()
        way.user = way.admin = user

    def await_copy(self, way, source, copy):
        def ends(user):
            shown = user.ask("topic describe " + " ".join(way.topics))
            return [one["latest"] for topic in shown for one in topic["partitions"]]

        def is_copied():
            try:
                return ends(copy) == wanted and way.is_settled()
            except Refused:
                return False
        wanted = ends(source)
        self.move(way, copy)
        wait_until("the copy has all messages and positions", is_copied, HANG_SECONDS, 0.5)

    def saved(self, way):
        """Returns the text of the files that the manual sends again, and that of the others which the command names."""
        files = list(Path(self.folder, "replaced-spare", way.inlet).glob("*.jsonl"))
        sent = [one for one in files if one.name.startswith("clients-")]
        named = [one for one in files if not one.name.startswith(("clients-", "brokers-"))
                 and one.name.partition("-")[0] in self.report]
        return ("".join(one.read_text() for one in chosen) for chosen in (sent, named))

    def cell(self, way):
        second = User([self.second], self.folder)
        way.create()
        *copied, last = way.records("split")
        way.write(copied)
        way.finish()
        yield self.the_mirror_begins
        self.await_copy(way, self.admin, second)
        self.move(way, self.admin)
        yield self.the_lag_begins
        lagged = [last, *way.records("lagged")]
        way.write(lagged[:1])
        way.write(lagged[1:])
        way.withdraw(values_of(lagged))
        yield self.the_first_site_is_lost

        self.move(way, second)
        if way.keeps_position:
            way.start_again()
        way.pass_on("second")
        way.stop()
        yield self.the_first_site_returns

        sent, kept_apart = self.saved(way)
        for value in values_of(lagged):
            self.assertIn(value, sent + kept_apart if way.name in DEPENDENT else sent)
        way.due.update(value for value in values_of(lagged) if value in sent)
        way.is_told = bool(kept_apart)
        if way.name not in ORDERED:
            way.allow_reordering()
        way.finish()
        self.await_copy(way, second, self.admin)
        yield self.the_first_site_takes_over
        if way.keeps_position:
            way.start_again()
        way.verify()

    def test_by_the_manual(self):
        section = MANUAL.read_text().split("## Keep a second site")[1].split("\n## ")[0]
        self.blocks = re.findall(r"```\n(.*?)```", section, re.S)
        self.start()
        self.second, = self.make_brokers(2, options=OPTIONS)
        self.second.defaults.update({**BUCKET, "--bucket": "s3://safe/second"})
        self.start_nodes(self.second)
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()

"""A base for tests that paste the manual's commands for a second site."""
import re
import subprocess
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, die_with_parent
from _mirrors import MirrorTest

MANUAL = Path(__file__).parents[2] / "docs/run/disaster-recovery.md"


class SecondSiteTest(MirrorTest):
    def setUp(self) -> None:
        super().setUp()
        (self.main,), (self.spare,) = self.start_source(), self.start_target()
        section = MANUAL.read_text().split("## Keep a second site")[1].split("\n## ")[0]
        self.blocks = re.findall(r"```\n(.*?)```", section, re.S)

    def paste(self) -> str:
        """Runs the next block in a shell, and confirms its question."""
        block = self.blocks.pop(0).replace("main1:9092", self.source_at[1]).replace("spare1:9092", self.at[1])
        script = 'kontiki() { "$0" "$@"; }\n' + block.replace("--replace", "--replace --yes")
        return subprocess.check_output(["sh", "-ec", script, Path(KONTIKI).resolve()], cwd=self.home, text=True,
                                       timeout=2 * HANG_SECONDS, preexec_fn=die_with_parent)

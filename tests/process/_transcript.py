"""A page of the manual as a script: its files, its commands, and the output that it shows for them.

A block of the language `console` has commands behind `$ `, each followed by its output. A last line `...` stands for
any further output. A block behind the words "as `NAME`:" is a file.
"""
import contextlib
import os
import re
import signal
import subprocess
from dataclasses import dataclass

from _cluster import HANG_SECONDS, wait_until

FILE = re.compile(r"as `([\w.]+)`:\n\n```\w+\n(.*?)```", re.S)
CONSOLE = re.compile(r"```console\n(.*?)```", re.S)
STEP = re.compile(r"^\$ (?P<command>(?:.*\\\n)*.*)\n(?P<output>(?:(?!\$ ).*\n)*)", re.M)
VARYING = re.compile(r"""\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)  # a time
                       | \b(\d+(ms|[smhd]))+\b                 # a duration
                       | (?<=\d)\ {2,}\d+$                     # the seconds of `group lag`
                       | feature\ level\ \d+""", re.X)
MORE = "..."


def comparable(output):
    """The lines without their varying parts, and without the widths of their columns."""
    return [" ".join(VARYING.sub("*", line).split()) for line in output.splitlines()]


@dataclass
class Step:
    command: str
    output: str
    span: tuple  # of the output in the page

    def as_shown(self, output):
        lines = self.output.splitlines()
        if lines[-1:] != [MORE]:
            return output
        return "\n".join([*output.splitlines()[:len(lines) - 1], MORE, ""])

    def shows(self, output):
        if self.output and self.command.startswith("kontiki cluster health"):
            # A busy machine adds warnings of its own, such as a nearly full disk.
            return set(comparable(self.output)) <= set(comparable(output))
        return comparable(self.as_shown(output)) == comparable(self.output)


def steps_of(page):
    return [Step(found["command"], found["output"], found.span("output"))
            for block in CONSOLE.finditer(page) for found in STEP.finditer(page, *block.span(1))]


class Shell:
    """One bash for all commands of a page, so that its variables and background processes last."""

    def __init__(self, folder, variables):
        self.output, self.ended = folder / ".output", folder / ".ended"
        # A broker would warn of the tests' own variables.
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("KONTIKI_")}
        self.process = subprocess.Popen(["bash"], stdin=subprocess.PIPE, text=True, cwd=folder, start_new_session=True,
                                        env={**inherited, **variables})
        # If the test is killed, bash reaches the end of its input, and ends its own process group.
        self.run("trap 'kill -KILL 0' EXIT")

    def run(self, command):
        """Returns the command's standard output and standard error, as a terminal mixes them."""
        self.ended.unlink(missing_ok=True)
        # Without `disown`, bash would report a killed background process in the output of some later command.
        print(f"{{ {command}\n}} </dev/null &>'{self.output}'; disown -a; >'{self.ended}'",
              file=self.process.stdin, flush=True)
        wait_until(f"`{command}` ends", self.ended.exists, 2 * HANG_SECONDS)
        return self.output.read_text()

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.communicate()

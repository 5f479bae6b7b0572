"""A worker's answer for one try of a job, within the broker's bounds."""
from typing import Any, Literal, NamedTuple

from .._checks import WAIT_DAYS_MAX

REASON_BYTES_MAX = 4096
REASON_HEAD_BYTES = 1024
REASON_TAIL_BYTES = 3000
LINE_BYTES_MAX = 200
LINE_HEAD_BYTES = 115
LINE_GAP = b" [...] "
RESULT_BYTES_MAX = 256 * 1024


class Verdict(NamedTuple):
    kind: Literal["accept", "release", "give_back", "reject", "wait"]
    reason: str | None = None
    wait_ms: int | None = None
    result: str | None = None
    result_error: str | None = None
    keep_place: bool = False
    tries: int | None = None  # a release allows its job so many, although the queue has fewer
    failed_steps: list[dict[str, str]] | None = None  # a redrive repeats them
    waits: list[dict[str, Any]] | None = None  # for the kind "wait", which has a request of its own

    @property
    def wait(self) -> str | None:
        return None if self.wait_ms is None else f"{self.wait_ms}ms"

    @property
    def own_fields(self) -> dict[str, object]:
        """The fields that the receipts of a request cannot share."""
        fields = (("result", self.result), ("result_error", self.result_error), ("keep_place", self.keep_place),
                  ("tries", self.tries), ("failed_step", self.failed_steps))
        return {name: value for name, value in fields if value}


ACCEPT = Verdict("accept")
# In a queue without results, it tells `wait` that the job has not returned None.
DROP_RESULT = Verdict("accept", result_error="The job had started before its queue kept results.")
GIVE_BACK = Verdict("give_back")
KEEP_PLACE = Verdict("give_back", keep_place=True)


def failure(reason: str, *, is_last: bool, wait: float | None = None) -> Verdict:
    line, _, trace = reason.partition("\n")
    # The cut of the whole reason would take the end of such a line.
    if len(line.encode(errors="replace")) > REASON_HEAD_BYTES:
        reason = f"{short_line(line)}\n{trace or line}"
    if is_last:
        return Verdict("reject", _cut(reason))
    return Verdict("release", _cut(reason), None if wait is None else _milliseconds(wait))


def without_result(why: str) -> Verdict:
    return Verdict("accept", result_error=_cut(f"The result cannot be stored: {why}"))


def snooze(wait: float, reason: str | None = None) -> Verdict:
    return Verdict("give_back", short_line(reason) if reason else None, _milliseconds(wait))


def short_line(line: str) -> str:
    """A long line loses its middle, as it does in the broker."""
    text = line.encode(errors="replace")
    if len(text) > LINE_BYTES_MAX:
        text = text[:LINE_HEAD_BYTES] + LINE_GAP + text[LINE_HEAD_BYTES + len(LINE_GAP) - LINE_BYTES_MAX:]
    return text.decode(errors="ignore")


def _milliseconds(seconds: float) -> int:
    """A function for the back-off may grow beyond the bound, which is over 31 years."""
    return round(min(seconds, WAIT_DAYS_MAX * 86_400) * 1000)


def _cut(reason: str) -> str:
    text = reason.encode(errors="replace")
    if len(text) > REASON_BYTES_MAX:  # a trace ends with the place of the error
        text = text[:REASON_HEAD_BYTES] + b"\n...\n" + text[-REASON_TAIL_BYTES:]
    return text.decode(errors="ignore")

"""Finds the waits and calls that have failed together, so that one redrive repeats them all."""
from collections.abc import Iterable

from .errors import step_of, with_causes

FailedStep = dict[str, str]


class Burst:
    """Has the failed steps that began before the handler saw any of their errors.

    A step that begins after such an error may be a fallback, which a redrive must not undo. So it ends the burst.
    """

    def __init__(self) -> None:
        self._failed: list[FailedStep] = []
        self._begun: set[str] = set()  # the calls among those steps, also the open ones
        self._was_seen = False

    def note_begin(self, kind: str, name: str, state: str | None) -> None:
        if self._was_seen:
            self._failed, self._begun, self._was_seen = [], set(), False
        if kind == "call":
            self._begun.add(name)
        if state in ("failed", "timed_out"):
            self._failed.append({"kind": kind, "name": name})

    def note_failed_call(self, name: str) -> None:
        """The call was open when the job was taken, and has failed since."""
        if name in self._begun:
            self._failed.append({"kind": "call", "name": name})

    def note_error(self, error: BaseException) -> None:
        self._was_seen = self._was_seen or step_of(error) is not None

    def behind(self, error: BaseException, unreached: Iterable[object]) -> list[FailedStep]:
        """A saved step that this delivery has not reached may be a fallback too."""
        named = list(filter(None, map(step_of, with_causes(error))))
        if any(unreached) or not any(step in self._failed for step in named):
            return named
        return named + [step for step in self._failed if step not in named]

"""Finds the waits and calls that have failed together, so that one redrive repeats them all."""
import threading
from collections.abc import Callable, Sequence
from typing import Any

from .errors import step_of, with_causes

FailedStep = dict[str, str]


class Burst:
    """Has the failed steps that began before the handler saw any of their errors.

    A step that begins after such an error may be a fallback, which a redrive must not undo. So it ends the burst.
    """

    def __init__(self) -> None:
        self._failed: list[FailedStep] = []
        self._begun: set[str] = set()  # the calls among those steps, also the open ones
        self._raised: list[tuple[BaseException, int]] = []  # their errors, each with its thread

    def note_begin(self, kind: str, name: str, state: str | None,
                   may_have_seen: Callable[[BaseException, int], bool]) -> None:
        if any(may_have_seen(*raised) for raised in self._raised):
            self._failed, self._begun, self._raised = [], set(), []
        if kind == "call":
            self._begun.add(name)
        if kind != "step" and state in ("failed", "timed_out"):
            self._failed.append({"kind": kind, "name": name})

    def note_failed_call(self, name: str) -> None:
        """The call was open when the job was taken, and has failed since."""
        if name in self._begun and {"kind": "call", "name": name} not in self._failed:
            self._failed.append({"kind": "call", "name": name})

    def note_error(self, error: BaseException) -> None:
        if step_of(error) is not None:
            self._raised.append((error, threading.get_ident()))

    def behind(self, error: BaseException, unreached: Sequence[dict[str, Any]], own_thread: int) -> list[FailedStep]:
        """A saved step that this delivery has not reached may be a fallback too.

        After an error, a pool of threads drops the calls that have not begun. So their failures join the burst.
        """
        named = list(filter(None, map(step_of, with_causes(error))))
        is_pooled = any(thread != own_thread for _, thread in self._raised)
        dropped = [{"kind": "call", "name": step["name"]} for step in unreached
                   if is_pooled and (step["kind"], step["state"]) == ("call", "failed")]
        if len(dropped) < len(unreached) or not any(step in self._failed for step in named):
            return named
        return named + [step for step in self._failed + dropped if step not in named]

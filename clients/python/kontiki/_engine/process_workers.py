"""The running workers of this process. A crash ends them all, so they drain together for a suspect."""
import math
import os
import threading
from typing import Protocol


class Member(Protocol):
    """Any thread may read these."""

    @property
    def jobs_at_risk(self) -> int: ...

    @property
    def busy_since(self) -> float: ...

    @property
    def is_draining(self) -> bool: ...

    @property
    def runs_suspect(self) -> bool: ...

    @property
    def runs_handlers(self) -> bool: ...


class ProcessWorkers:
    def __init__(self) -> None:
        self.forget()

    def forget(self) -> None:
        self.deciding = threading.Lock()  # about a take, or about the start of a suspect
        self.members: tuple[Member, ...] = ()

    def add(self, member: Member) -> None:
        with self.deciding:
            self.members += (member,)

    def remove(self, member: Member) -> None:
        with self.deciding:
            self.members = tuple(one for one in self.members if one is not member)

    @property
    def jobs_at_risk(self) -> int:
        return sum(one.jobs_at_risk for one in self.members)

    @property
    def busy_since(self) -> float:
        return min((one.busy_since for one in self.members), default=math.inf)

    @property
    def is_draining(self) -> bool:
        return any(one.is_draining for one in self.members)

    @property
    def runs_suspect(self) -> bool:
        return any(one.runs_suspect for one in self.members)

    @property
    def can_crash_each_other(self) -> bool:
        return len(self.members) > 1 and any(one.runs_handlers for one in self.members)


WORKERS = ProcessWorkers()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=WORKERS.forget)

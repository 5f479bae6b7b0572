"""The application's code around adds and runs."""
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from ._encoder import Encoder

if TYPE_CHECKING:
    from ._job import Job


@dataclass(frozen=True)
class Adding:
    """A job as `Hook.around_add` sees it. The hook may change the entries of `headers`."""

    name: str
    data: Any
    headers: dict[str, str]


class Hook:
    """Override the methods that you need. Write the first three with `contextlib.contextmanager`."""

    def around_add(self, queue: str, jobs: Sequence[Adding]) -> AbstractContextManager[object]:
        """Surrounds one call of `add`, `add_many` or `add_flow`, and the children that a job adds to one queue."""
        return nullcontext()

    def around_run(self, job: "Job[Any]") -> AbstractContextManager[object]:
        """Surrounds one try, in the handler's process, thread and task."""
        return nullcontext()

    def around_step(self, job: "Job[Any]", name: str) -> AbstractContextManager[object]:
        """Surrounds the function of a step. A step that an earlier delivery has saved does not pass it."""
        return nullcontext()

    def flush(self) -> None:
        """Runs before a child process exits, because a forked child skips `atexit`."""


class Extensions(NamedTuple):
    """A client shares them with its queues and workers."""

    encoder: Encoder
    hooks: tuple[Hook, ...]


@contextmanager
def surrounded(contexts: Iterable[AbstractContextManager[object]]) -> Iterator[None]:
    """A hook cannot swallow an error, because the failed add or try would count as a success."""
    with ExitStack() as stack:
        for context in contexts:
            context.__enter__()
            stack.push(partial(_leave, context))
        yield


def _leave(context: AbstractContextManager[object], *error: Any) -> None:
    context.__exit__(*error)

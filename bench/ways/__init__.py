"""The table of the scenario `ways`: its rows, columns, sizes and backlogs, and the choice of cells."""
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

PYTHON, TYPESCRIPT, HTTP, COMMANDS, SQS, KAFKA, BULLMQ = COLUMNS = (
    "Python", "TypeScript", "HTTP", "commands", "SQS", "Kafka", "BullMQ")
SIZES = {"100B": 100, "100KB": 100_000}
BACKLOGS = {"thousand": 1000, "million": 1_000_000}
DELAY_SECONDS = 900  # the longest delay of SQS
NEEDLE = "needle"  # the key and the value of the one job that a search finds

# It does one call of a row, and returns the number of its items.
Step = Callable[[], int]


@dataclass(frozen=True)
class Use:
    """A row of the table."""

    title: str
    columns: tuple[str, ...]
    counts: tuple[int, int] = (1, 1)  # the jobs of one call, for each size
    is_repeated: bool = True  # otherwise its jobs are prepared, and one call handles all of them


# The rows that leave jobs behind come last, because all rows share the queue of the large backlog.
USES = {
    "result": Use("a job with its result", (PYTHON, TYPESCRIPT, HTTP, COMMANDS, BULLMQ)),
    "redrive": Use("a redrive", (PYTHON, TYPESCRIPT, HTTP, COMMANDS, SQS, BULLMQ), (5000, 200), False),
    "cancel": Use("cancelling many", (PYTHON, TYPESCRIPT, HTTP, COMMANDS, BULLMQ), (10_000, 300), False),
    "key": Use("a search by key", (PYTHON, TYPESCRIPT, HTTP, COMMANDS), (10_000, 300), False),
    "text": Use("a search by text", (HTTP, COMMANDS), (10_000, 300), False),
    "backup": Use("a backup", (COMMANDS,), (1_000_000, 1000), False),
    "restore": Use("a restore", (COMMANDS,), (1_000_000, 1000), False),
    "add": Use("an add", COLUMNS),
    "delayed": Use("a delayed job", COLUMNS),
    "unique": Use("a unique job", COLUMNS),
    "event": Use("an event", (PYTHON, TYPESCRIPT, HTTP, COMMANDS, KAFKA)),
    "bulk": Use("a bulk add", COLUMNS, (1000, 100))}
AXES = (tuple(BACKLOGS), tuple(USES), tuple(SIZES), COLUMNS)


@dataclass(frozen=True)
class Cell:
    backlog: str
    row: str
    size: str
    column: str

    def is_chosen_by(self, choice: str) -> bool:
        return set(choice.lower().split(",")) <= {name.lower() for name in vars(self).values()}


@dataclass(frozen=True)
class Place:
    """What a driver needs for one cell."""

    row: str
    queue: str
    size: int
    count: int


def cells(choices: list[str]) -> Iterator[Cell]:
    """A choice is a list of names with commas, such as `bulk,python`. Without a choice, it gives all cells."""
    every = (Cell(backlog, row, size, column) for backlog in BACKLOGS for row, use in USES.items()
             for size in SIZES for column in use.columns)
    return (cell for cell in every if not choices or any(map(cell.is_chosen_by, choices)))


def repeat(step: Step, seconds: float) -> int:
    """Does at least one step, and returns the number of items."""
    end, items = time.monotonic() + seconds, step()
    while time.monotonic() < end:
        items += step()
    return items

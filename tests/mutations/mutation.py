"""The file of a mutation, and what it makes of the source.

A file NAME.txt holds a sentence, the promise that it breaks (`breaks:`), the tests that should fail (`killer:` with a
program and its arguments, cheapest first), and for each place `file:` with the text `before` and `after`.
"""
import sys
from dataclasses import dataclass, field
from pathlib import Path


@dataclass
class Edit:
    file: str
    before: str = ""
    after: str = ""


@dataclass
class Mutation:
    name: str
    about: str = ""
    breaks: str = ""
    killers: list[list[str]] = field(default_factory=list)
    edits: list[Edit] = field(default_factory=list)


def parse(path: Path) -> Mutation:
    mutation = Mutation(path.stem)
    part = None
    for line in path.read_text().split("\n"):
        if line in ("--- before", "--- after", "--- end"):
            part = {"--- before": "before", "--- after": "after"}.get(line)
        elif part:
            setattr(mutation.edits[-1], part, getattr(mutation.edits[-1], part) + line + "\n")
        elif line.startswith("file: "):
            mutation.edits.append(Edit(line[6:]))
        elif line.startswith("breaks: "):
            mutation.breaks = line[8:]
        elif line.startswith("killer: "):
            mutation.killers.append(line[8:].split())
        elif line and not mutation.about:
            mutation.about = line
        elif line:
            sys.exit(f"{path}: what is '{line}'?")
    if not (mutation.about and mutation.breaks and mutation.killers and mutation.edits):
        sys.exit(f"{path}: a mutation needs a sentence, breaks:, killer: and file:")
    return mutation


def mutated(mutation: Mutation, root: Path) -> tuple[dict[str, str], list[str]]:
    """The changed files by their paths, and a complaint for each edit that does not apply."""
    texts: dict[str, str] = {}
    complaints = []
    for edit in mutation.edits:
        path = root / edit.file
        text = texts.get(edit.file) or (path.read_text() if path.exists() else "")
        # The last newline stays outside, so that an edit may also end within a line.
        before, after = edit.before.removesuffix("\n"), edit.after.removesuffix("\n")
        if text.count(before) != 1:
            complaints.append(f"{mutation.name}: its text occurs {text.count(before)} times in {edit.file}")
        texts[edit.file] = text.replace(before, after)
    return texts, complaints

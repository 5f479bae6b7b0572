"""Reads known.txt, which lists the cells that fail for a known fault. Without that file, all cells must pass."""
from pathlib import Path

from _rows import ROWS

HERE = Path(__file__).resolve().parent
FILE = HERE / "known.txt"


def known_causes(script, case):
    """Returns the causes by row. A line has SCRIPT.CASE, a row and a cause; CASE is a test's name without test_."""
    causes = {}
    for line in FILE.read_text().splitlines() if FILE.exists() else ():
        if not line.strip() or line.startswith("#"):
            continue
        words = line.split(None, 2)
        its_script, _, its_case = words[0].partition(".")
        source = HERE / f"{its_script}.py"
        assert len(words) == 3 and words[1] in ROWS and source.exists() and \
            f"def test_{its_case}(" in source.read_text(), f"this line of {FILE} names no cell and cause: {line}"
        if (its_script, its_case) == (script, case):
            causes[words[1]] = words[2]
    return causes

#!/usr/bin/env python3
"""Lists the pairs of files under src/ that include each other. A header and its .cc count as one file.

Usage: include_pairs.py [root]      tools/check_layers.py holds their number to a bound.
"""
import re
import sys
from pathlib import Path

OUR_HEADER = re.compile(r'^\s*#\s*include\s*"([^"]+)\.h"', re.MULTILINE)


def include_pairs(src: Path) -> list[tuple[str, str]]:
    """Each pair once, by the paths below `src` without their suffix."""
    uses: dict[str, set[str]] = {}
    for path in src.rglob("*"):
        if path.suffix in (".h", ".cc"):
            name = path.relative_to(src).with_suffix("").as_posix()
            uses.setdefault(name, set()).update(OUR_HEADER.findall(path.read_text(errors="replace")))
    return sorted((one, other) for one, used in uses.items() for other in used
                  if one < other and one in uses.get(other, set()))


def main() -> None:
    root = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent
    pairs = include_pairs(root / "src")
    for one, other in pairs:
        print(one, other)
    print(f"{len(pairs)} pairs")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""The version is set in src/cli/version.h alone. Helm, Compose and the libraries get copies.

    tools/version.py            fails if a copy differs, or if the number does not follow the feature level
    tools/version.py --write    renews the copies
"""
import re
import sys
from pathlib import Path

NUMBER = r"\d+\.\d+\.\d+"
# The text before each copy.
COPIES = {
    "clients/python/kontiki/_version.py": r'^__version__ = "',
    "clients/typescript/src/version.ts": r'VERSION = "',
    "clients/go/kontiki/doc.go": r'^const Version = "',
    "package.json": r'^  "version": "',
    "clients/typescript/package.json": r'^  "version": "',
    "clients/typescript/package-lock.json": r'"name": "kontiki",\s+"version": "',
    "clients/typescript/README.md": r"packages/kontiki-",
    "clients/python/README.md": r"packages/kontiki_queue-",
    "docs/build/libraries.md": r"packages/kontiki_queue-|packages/kontiki-",
    "packaging/chart/Chart.yaml": r"^version: |^appVersion: ",
    "Dockerfile": r"image\.version=",
    "compose.yaml": r"localhost/kontiki:",
    "packaging/compose.yaml": r"localhost/kontiki:",
    "docs/run/installing.md": r"localhost/kontiki:|packages/kontiki-",
}
# Version 0.2 has level 7. Before 1.0.0, the middle part rises with each further level.
LEVEL_MINUS_MIDDLE = 5


def constant(file: Path, pattern: str) -> str:
    found = re.search(pattern, file.read_text())
    if not found:
        sys.exit(f"version.py: {file} has no text that matches {pattern}")
    return found[1]


def version_of(root: Path) -> str:
    return constant(root / "src/cli/version.h", f'kVersion = "({NUMBER})"')


def renewed(root: Path) -> dict[Path, str]:
    """The right text of each file whose copy differs."""
    version = version_of(root)
    texts = {}
    for name, before in COPIES.items():
        old = (root / name).read_text()
        new, count = re.subn(f"(?m)({before}){NUMBER}", rf"\g<1>{version}", old)
        if count == 0:
            sys.exit(f"version.py: {name} has no version behind {before}; correct COPIES")
        if new != old:
            texts[root / name] = new
    return texts


def problems(root: Path) -> list[str]:
    version = version_of(root)
    level = int(constant(root / "src/metadata/levels.h", r"kLevelMax = (\d+)"))
    found = [f"{file.relative_to(root)} does not name version {version}; run `make format`" for file in renewed(root)]
    middle = level - LEVEL_MINUS_MIDDLE
    major, minor, _ = map(int, version.split("."))
    if major == 0 and minor != middle:
        found.append(f"src/cli/version.h has {version}, but feature level {level} needs the middle part {middle}")
    if f"\n## {version}\n" not in (root / "CHANGELOG.md").read_text():
        found.append(f"CHANGELOG.md has no section for version {version}; add it")
    return found


def main() -> int:
    root = Path(__file__).resolve().parent.parent
    if sys.argv[1:] not in ([], ["--write"]):
        sys.exit(__doc__)
    if sys.argv[1:]:
        for file, text in renewed(root).items():
            file.write_text(text)
    found = problems(root)
    for problem in found:
        print(problem)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())

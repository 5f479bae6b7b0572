"""Runs clang-tidy on each file that has not passed with the same inputs: clang_tidy.py BUILD_FOLDER JOBS FILE...

The inputs are the compiler's flags, all included files, the settings and the program clang-tidy.
A file that has passed leaves an empty file, named by their hash, in ~/.cache/kontiki/clang-tidy.
"""
import functools
import hashlib
import json
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CLANG_TIDY = "clang-tidy-22"
PASSED = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "kontiki" / "clang-tidy"
PASSED_MAX = 10_000


@functools.cache
def digest_of(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


@functools.cache
def settings_of(folder: Path) -> frozenset[Path]:
    return frozenset(path for above in (folder, *folder.parents) if (path := above / ".clang-tidy").exists())


def keys_of(folder: Path, files: list[Path]) -> dict[Path, str]:
    """A file that the preprocessor refuses gets no key, so clang-tidy reports its error."""
    entries = [entry for entry in json.loads((folder / "compile_commands.json").read_text())
               if Path(entry["file"]) in files]
    chosen = folder / "chosen_commands.json"
    chosen.write_text(json.dumps(entries))
    scan = subprocess.run(["clang-scan-deps-22", "-format=experimental-full", f"-compilation-database={chosen}"],
                          stdout=subprocess.PIPE, check=False)
    inputs: dict[Path, set[Path]] = {}
    for unit in json.loads(scan.stdout)["translation-units"]:
        for command in unit["commands"]:
            inputs.setdefault(Path(command["input-file"]), set()).update(map(Path, command["file-deps"]))
    program = Path(shutil.which(CLANG_TIDY) or CLANG_TIDY)
    keys = {}
    for file, read in inputs.items():
        read = read.union({program}, *(settings_of(path.parent) for path in read))
        lines = [f"{path} {digest_of(path)}" for path in read]
        lines += [entry["command"] for entry in entries if Path(entry["file"]) == file]
        text = "\n".join(sorted(line.replace(os.getcwd(), ".") for line in lines))
        keys[file] = hashlib.sha256(text.encode()).hexdigest()
    return keys


def passes(folder: Path, file: Path, key: str | None) -> bool:
    if key is None or not (PASSED / key).exists():
        if subprocess.run([CLANG_TIDY, "-p", folder, "--quiet", file], check=False).returncode != 0:
            return False
    if key is not None:
        (PASSED / key).touch()
    return True


def main() -> int:
    folder, jobs, files = Path(sys.argv[1]), int(sys.argv[2]), [Path(name).absolute() for name in sys.argv[3:]]
    PASSED.mkdir(parents=True, exist_ok=True)
    keys = keys_of(folder, files)
    known = sum((PASSED / key).exists() for key in keys.values())
    print(f"clang-tidy: {known} of {len(files)} files have passed before with the same inputs", flush=True)
    with ThreadPoolExecutor(jobs) as pool:
        results = list(pool.map(lambda file: passes(folder, file, keys.get(file)), files))
    for old in sorted(PASSED.iterdir(), key=os.path.getmtime)[:-PASSED_MAX]:
        old.unlink()
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Gives the Go module in clients/go a new path: tools/go_module.py HOST/REPOSITORY/clients/go

It rewrites go.mod, all imports and the manual. The library's users then change their imports once.
"""
import re
import subprocess
import sys
from pathlib import Path

FOLDER = "/clients/go"
PATH = re.compile(rf"[a-z0-9-]+(\.[a-z0-9-]+)+(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)*{FOLDER}")
PROVISIONAL = re.compile(r"^The module's path is provisional.*\n\n", re.MULTILINE)


def url_of(module: str) -> str:
    return "https://" + module.removesuffix(FOLDER).removesuffix(".git")


def renamed(text: str, old: str, new: str) -> str:
    text = text.replace(old, new).replace(f"insteadOf {url_of(old)}", f"insteadOf {url_of(new)}")
    text = re.sub(rf"GOPRIVATE=\S+(?= go get {re.escape(new)})", f"GOPRIVATE={new.removesuffix(FOLDER)}", text)
    return text if new.split("/")[0].endswith(".invalid") else PROVISIONAL.sub("", text)


def main() -> None:
    root = Path(__file__).resolve().parent.parent
    if len(sys.argv) != 2 or not PATH.fullmatch(new := sys.argv[1]):
        sys.exit(f"go_module.py: give the repository's address with {FOLDER} behind it, "
                 f"as in: make go-module MODULE=example.org/acme/kontiki{FOLDER}")
    old = (root / "clients/go/go.mod").read_text().split()[1]
    names = subprocess.run(["git", "grep", "--untracked", "-lzF", old], cwd=root, check=True, text=True,
                           stdout=subprocess.PIPE).stdout.split("\0")[:-1]
    for name in names:
        (root / name).write_text(renamed((root / name).read_text(), old, new))
    # The new path may sort elsewhere among the imports.
    subprocess.run(["gofmt", "-w", *(name for name in names if name.endswith(".go"))], cwd=root, check=True)
    print(f"renamed the module to {new} in {len(names)} files")


if __name__ == "__main__":
    main()

"""Makes a test program with a mutation in it, from a finished release build, which it only reads.

The linker takes the first definition of a name, so a mutated .cc file is compiled alone and linked first. The optimised
batch of that file has inlined the old functions into their callers. An unoptimised copy of the batch, in which every
call goes through the linker, therefore comes second. A mutated header costs more: each object of the program that
includes it is compiled again. Clang does all this compiling, since its precompiled headers save most of the time.
"""
import functools
import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

COMPILER = "clang++-22"


class DoesNotBuild(Exception):
    pass


class Build:
    """The objects and commands of a build directory of Ninja."""

    def __init__(self, root: Path, folder: Path) -> None:
        self.root, self.folder = root, folder
        self.compile_words: dict[str, list[str]] = {}
        for entry in json.loads((folder / "compile_commands.json").read_text()):
            words = shlex.split(entry["command"])
            self.compile_words[words[words.index("-o") + 1]] = words
        self.objects_with: dict[str, set[str]] = {}
        for block in filter(str.strip, self.run(["ninja", "-t", "deps"]).split("\n\n")):
            head, *files = block.splitlines()
            for file in files:
                path = os.path.normpath(folder / file.strip())
                self.objects_with.setdefault(path, set()).add(head.split(":")[0])

    def run(self, words: list[str]) -> str:
        # Huge pages save the compiler some of its time.
        environment = dict(os.environ, GLIBC_TUNABLES="glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864")
        done = subprocess.run(words, cwd=self.folder, env=environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise DoesNotBuild((done.stdout + done.stderr)[:3000])
        return done.stdout

    @functools.cache
    def commands(self, program: str) -> str:
        """All commands that build the program. The last line links it."""
        return self.run(["ninja", "-t", "commands", program])

    @functools.cache
    def library_flag(self, gcc: str) -> str:
        """Gives clang this GCC's C++ headers. With those of another version, its objects do not fit the build's."""
        libgcc = self.run([gcc, "-print-libgcc-file-name"]).strip()
        if not os.path.isabs(libgcc):
            raise DoesNotBuild(f"{gcc} does not find its own libgcc, so its C++ headers are not known")
        return f"--gcc-install-dir={os.path.dirname(libgcc)}"

    def holders(self, file: str, program: str) -> list[str]:
        """The objects of the program into which the file was compiled."""
        objects = set(re.findall(r" -o (\S+\.o) ", self.commands(program)))
        found = sorted(objects & self.objects_with.get(str(self.root / file), set()))
        if not found:
            raise DoesNotBuild(f"{file} is no part of {program}")
        return found

    def compile(self, like: str, source: Path | None, output: Path, flags: list[str]) -> Path:
        """Compiles with the flags of the object `like`, without optimisation. The default source is that object's."""
        words = self.compile_words[like]
        kept = [word for word in words[1:words.index("-o")] if not word.startswith(("-O", "-W", "--param"))]
        self.run([COMPILER, self.library_flag(words[0]), *flags, *kept, "-pthread", "-w",
                  "-o", str(output), "-c", str(source or words[-1])])
        return output

    def link(self, program: str, first: list[Path], output: Path) -> Path:
        command = self.commands(program).splitlines()[-1]
        compiler, *words = shlex.split(command.removeprefix(": && ").removesuffix(" && :"))
        words[words.index("-o") + 1] = str(output)
        self.run([compiler, "-s", "-Wl,--allow-multiple-definition", *map(str, first), *words])
        return output


class Linker:
    """Links mutations of one module, one after the other. They share precompiled headers and batches."""

    def __init__(self, build: Build, folder: Path, files: set[str]) -> None:
        self.build, self.folder = build, folder
        self.batches: dict[str, Path] = {}
        self.headers = folder / "headers.h"
        includes = {line for file in files if file.endswith(".cc")
                    for line in re.findall(r"^#include .*\n", (build.root / file).read_text(), re.MULTILINE)}
        self.headers.write_text("".join(sorted(includes)))

    def compile_with_headers(self, like: str, source: Path | None, output: Path) -> Path:
        precompiled = self.headers.with_suffix(".pch")
        if not precompiled.exists():
            self.build.compile(like, self.headers, precompiled, ["-x", "c++-header", "-fpch-instantiate-templates"])
        return self.build.compile(like, source, output, ["-include-pch", str(precompiled)])

    def unoptimised_batches(self, files: list[str], program: str) -> list[Path]:
        holders = sorted({h for file in files if file.endswith(".cc") for h in self.build.holders(file, program)})
        for holder in holders:
            if holder not in self.batches:
                output = self.folder / f"batch{len(self.batches)}.o"
                self.batches[holder] = self.compile_with_headers(holder, None, output)
        return [self.batches[holder] for holder in holders]

    def with_mutation(self, texts: dict[str, str], program: str) -> Path:
        changed = self.folder / "changed"
        shutil.rmtree(changed, ignore_errors=True)
        for file, text in texts.items():
            (changed / file).parent.mkdir(parents=True, exist_ok=True)
            (changed / file).write_text(text)
        if all(file.endswith(".cc") for file in texts):
            first = [self.compile_with_headers(self.build.holders(file, program)[0], changed / file, changed / f"{i}.o")
                     for i, file in enumerate(texts)]
            first += self.unoptimised_batches(list(texts), program)
        else:
            holders = sorted({holder for file in texts for holder in self.build.holders(file, program)})
            first = [self.build.compile(holder, None, changed / f"{i}.o", [f"-I{changed}", f"-I{changed}/src"])
                     for i, holder in enumerate(holders)]
        return self.build.link(program, first, self.folder / program)

    def without_mutation(self, files: list[str], program: str) -> Path:
        batches = self.unoptimised_batches(files, program)
        control = self.folder / ".".join(["control", program, *(batch.stem for batch in batches)])
        return control if control.exists() else self.build.link(program, batches, control)

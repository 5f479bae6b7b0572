"""Runs parts of `make release-check`, and notes in tests/passed.txt the commit at which each has passed.

    release_check.py run [PART...]   runs these parts, or all; a part's name stands for all its pieces
    release_check.py due             prints the pieces whose subject has changed since they passed

The part NAME is the target release-check-NAME of the Makefile. One with pieces gets PIECE and PIECES.
"""
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

PASSED = Path("tests/passed.txt")
# The part `clients` writes this file, so it is in no subject.
WITHOUT_RESULTS = ":!tests/clients/results.json"
COSTS = Path("build/costs/parts")
CORE = "src/raft src/multiraft src/storage src/partition src/share src/group src/transaction src/metadata src/broker"


@dataclass(frozen=True)
class Part:
    subject: str  # the paths whose change makes it due
    pieces: int = 1  # enough that each takes at most four times as long as a cold `make release`


PARTS = {
    "seeds": Part(f"{CORE} tests/sim"),
    "explore": Part("src/raft tests/explore"),
    "chaos": Part("src/raft src/multiraft src/storage src/posix src/broker/cluster tests/chaos"),
    "bench": Part("bench src/commands clients"),
    "tidy": Part(".clang-tidy *.cc *.h"),
    "thread": Part("src/posix src/server src/http src/gateway src/local_client src/broker/shard"),
    "address-unit": Part("src tests/unit tests/sim tests/fuzz"),
    "address-broker": Part("src"),
    "released": Part(f"{CORE} src/kafka tests/released"),
    "tuned": Part("CMakeLists.txt CMakePresets.json cmake packaging bench/train.py"),
    "long": Part("src clients packaging tests/process tests/console tests/packaging tests/clients tests/long.txt", 2),
    "clients": Part("src/kafka src/sasl src/group src/broker/api src/gateway/sqs tests/clients", 2),
    "ecosystem": Part("src/group src/transaction src/share src/broker/api src/backup clients tests/ecosystem", 3),
    "mutants": Part("src tests/unit tests/explore tests/mutations", 3),
}
# The name of each piece, with its part and its number. A part of one piece has no number in its name.
PIECES = {name if part.pieces == 1 else f"{name}-{number}": (name, number)
          for name, part in PARTS.items() for number in range(1, part.pieces + 1)}


def git(*words: str) -> str:
    return subprocess.run(["git", *words], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def passed() -> dict[str, str]:
    return dict(line.split() for line in PASSED.read_text().splitlines() if not line.startswith("#"))


def has_changed(piece: str, commit: str) -> bool:
    """Whether the subject differs from that commit. One that this clone lacks counts as different."""
    subject = [*PARTS[PIECES[piece][0]].subject.split(), WITHOUT_RESULTS]
    differs = subprocess.run(["git", "diff", "--quiet", commit, "--", *subject], check=False).returncode != 0
    return differs or bool(git("ls-files", "--others", "--exclude-standard", "--", *subject))


def note(piece: str, commit: str) -> None:
    comments = [line for line in PASSED.read_text().splitlines() if line.startswith("#")]
    commits = passed() | {piece: commit}
    PASSED.write_text("\n".join(comments + [f"{name} {commits[name]}" for name in PIECES if name in commits]) + "\n")


def pieces_of(word: str) -> list[str]:
    return [piece for piece in PIECES if piece == word or piece.startswith(f"{word}-")]


def run(piece: str) -> int:
    name, number = PIECES[piece]
    commit = git("rev-parse", "--short=10", "HEAD")
    is_committed = not has_changed(piece, commit)
    print(f"=== {piece}", flush=True)
    code = subprocess.run([sys.executable, Path(__file__).with_name("costs.py"), "run", COSTS, piece,
                           "make", "--no-print-directory", f"release-check-{name}", "ONLY=", f"PIECE={number}",
                           f"PIECES={PARTS[name].pieces}"], check=False).returncode
    processor, clock = (float(seconds) / 60 for seconds in (COSTS / piece).read_text().split())
    print(f"=== {piece}: {'FAILED' if code else 'ok'}, {clock:.1f} minutes, {processor:.1f} of one core", flush=True)
    if code == 0 and is_committed:
        note(piece, commit)
    elif code == 0:
        print(f"{PASSED} stays as it is, because the subject of {piece} has changes that are not committed.")
    return code


def main() -> int:
    match sys.argv[1:]:
        case ["due"]:
            commits = passed()
            due = [piece for piece in PIECES if piece not in commits or has_changed(piece, commits[piece])]
            print("due:", *due or ["none"])
        case ["run", *words]:
            if unknown := [word for word in words if not pieces_of(word)]:
                sys.exit(f"ONLY has \"{' '.join(unknown)}\". The parts are: {' '.join(PIECES)}")
            for piece in [piece for word in words for piece in pieces_of(word)] or PIECES:
                if code := run(piece):
                    return code
        case _:
            sys.exit(__doc__)
    return 0


if __name__ == "__main__":
    sys.exit(main())

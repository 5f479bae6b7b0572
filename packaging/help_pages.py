#!/usr/bin/env python3
"""Writes the man page and the completions of shells from what `kontiki --help` and the help of each command say.

    packaging/help_pages.py KONTIKI man|bash|zsh

$EMULATOR, if it is set, runs a binary for another processor.
"""
import os
import re
import subprocess
import sys
from dataclasses import dataclass, field

COLUMN = 30  # where the explanations of a table begin
ENTRY = re.compile(r"  \S")
RELATIONS = re.compile(r" (?:Excludes|Needs):.*")
NAMED = re.compile(r"(TOPIC|QUEUE|GROUP|PROFILE)\b")  # `kontiki topic list --names` and its like list these
OPTION = re.compile(r"--[\w.-]+")


@dataclass
class Command:
    """One command with its help."""

    words: list[str]
    about: str = ""
    usage: str = ""
    tables: dict[str, list[tuple[str, str]]] = field(default_factory=dict)  # "Options", "Exit codes": term, explanation
    commands: list["Command"] = field(default_factory=list)

    @property
    def name(self) -> str:
        return " ".join(["kontiki", *self.words])

    def all(self) -> list["Command"]:
        """This command and those below it."""
        return [self, *(one for command in self.commands for one in command.all())]


def entry(line: str, following: str) -> tuple[str, str]:
    """A line of a table. A long term has a line of its own, and its explanation the next one."""
    if following.startswith(" " * COLUMN):
        return line.strip(), following.strip()
    if re.match(r"  \d", line):  # the exit codes have a column of their own
        code, _, meaning = line.strip().partition(" ")
        return code, meaning.strip()
    return line[:COLUMN].strip(), line[COLUMN:].strip()


def output(*words: str) -> str:
    emulator = os.environ.get("EMULATOR", "").split()
    return subprocess.run([*emulator, *words], check=True, capture_output=True, text=True).stdout


def help_lines(kontiki: str, words: list[str]) -> list[str]:
    """What the binary answers to --help. Groups of options are indented there, and are not here."""
    text = output(kontiki, *words, "--help")
    lines, indent = [], 0
    for line in text.splitlines():
        if line.startswith("[Option Group"):
            indent = 2
        elif not line:
            indent = 0
        lines.append(line[indent:])
    return lines


def read(kontiki: str, words: list[str]) -> Command:
    """Asks the binary for the help of a command, and of all below it."""
    lines = help_lines(kontiki, words)
    command = Command(words)
    table: list[tuple[str, str]] = []
    for line, following in zip(lines, [*lines[1:], ""]):
        if line.startswith("Usage: "):
            command.usage = line.removeprefix("Usage: ")
        elif re.fullmatch(r"[A-Z][\w ]*:", line):
            table = command.tables.setdefault(line[:-1], [])
        elif ENTRY.match(line) and table is command.tables.get("Examples"):
            table.append((line.strip(), ""))
        elif ENTRY.match(line):
            table.append(entry(line, following))
        elif line and not command.usage:
            command.about += ("\n" if command.about else "") + line
    if not command.usage or "Options" not in command.tables:
        raise SystemExit(f"help_pages.py: cannot read the help of `{command.name}`")
    command.commands = [read(kontiki, [*words, name]) for name, _ in command.tables.get("Subcommands", [])]
    return command


def roff(text: str) -> str:
    """Text as it is, for a man page."""
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + text if text.startswith((".", "'")) else text


def man_table(rows: list[tuple[str, str]]) -> list[str]:
    return [line for term, text in rows for line in (".TP", f"\\fB{roff(term)}\\fR", roff(text))]


def man(top: Command, version: str) -> str:
    """One page with a section for each command. What it exits with stands at the end, once for all that agree."""
    lines = [f'.TH KONTIKI 1 "" "{roff(version)}"', ".SH NAME", "kontiki \\- durable, distributed message queue",
             ".SH SYNOPSIS", roff(top.usage), ".SH DESCRIPTION", roff(top.about)]
    lines += man_table([*top.tables["Options"], *top.tables["Subcommands"]])
    codes: dict[tuple[tuple[str, str], ...], list[str]] = {}
    lines.append(".SH COMMANDS")
    for command in top.all()[1:]:
        lines += [f".SS {roff(command.name)}", roff(command.about), ".PP", roff(command.usage)]
        for title, rows in command.tables.items():
            if title == "Exit codes":
                codes.setdefault(tuple(rows), []).append(command.name)
            elif title == "Examples":
                lines += [".PP", "Examples:", ".RS", ".nf", *(roff(example) for example, _ in rows), ".fi", ".RE"]
            elif title != "Subcommands":
                lines += man_table([row for row in rows if not row[0].startswith("-h,")])
    lines.append(".SH EXIT STATUS")
    for meanings, names in codes.items():
        lines += [".SS " + (roff(names[0]) if len(names) == 1 else "other commands"), *man_table(list(meanings))]
    return "\n".join(lines) + "\n"


def words_after(command: Command) -> list[str]:
    """What may follow: commands and long options."""
    return [one.words[-1] for one in command.commands] + [
        option for term, _ in command.tables["Options"] for option in OPTION.findall(RELATIONS.sub("", term))]


def switches(top: Command) -> set[str]:
    """Options that take no value."""
    terms = [RELATIONS.sub("", term) for command in top.all() for term, _ in command.tables["Options"]]
    return {option for term in terms if " " not in term for option in re.sub(r"{.*?}", "", term).split(",")}


def named_values(command: Command) -> list[tuple[str, str]]:
    """The places that take a name, each with the command that lists the names. "+" stands for an argument."""
    terms = [("+", term) for term, _ in command.tables.get("Positionals", [])]
    for term, _ in command.tables["Options"]:
        flags, _, value = term.partition(" ")
        terms += [(flag, value) for flag in flags.split(",")]
    return [(f"{command.name} {place}", kind[1].lower()) for place, value in terms if (kind := NAMED.match(value))]


@dataclass
class Shell:
    """The pieces in which the completions for bash and zsh differ."""

    words: str
    current: str
    first: int
    row: str
    offer_words: str
    offer_name: str  # other clients choose the names of groups, so the shell must never expand one
    offer_files: str
    end: str


SHELLS = {
    "bash": Shell("COMP_WORDS", "COMP_CWORD", 1, '["{}"]="{}"',
                  'mapfile -t COMPREPLY < <(compgen -W "${after[$at]}" -- "$typed")',
                  'printf -v word %q "$word"; [[ $word != "$typed"* ]] || COMPREPLY+=("$word")',
                  "COMPREPLY=()", "complete -o default -F _kontiki kontiki"),
    "zsh": Shell("words", "CURRENT", 2, '"{}" "{}"', "compadd -- ${=after[$at]} || _files", 'compadd -- "$word"',
                 "_files", '_kontiki "$@"'),
}


def completion(top: Command, name: str) -> str:
    """The same walk in both shells: to the command that the line names, then what may follow it."""
    shell = SHELLS[name]
    words, current = shell.words, shell.current
    rows = "\n".join(" " * 8 + shell.row.format(one.name, " ".join(words_after(one))) for one in top.all())
    named = "\n".join(" " * 8 + shell.row.format(*place) for one in top.all() for place in named_values(one))
    return f"""#compdef kontiki
# Completion for {name}, made from the help of the commands.
_kontiki() {{
    local -A after=(
{rows}
    )
    local -A named=(
{named}
    )
    local at=kontiki switches=" {' '.join(sorted(switches(top)))} " previous="${{{words}[{current} - 1]}}"
    local typed="${{{words}[{current}]}}" place=+ kind word value i j
    local -a cluster=()
    for ((i = {shell.first}; i < {current}; i++)); do
        word="${{{words}[i]}}"
        [[ -z "${{after[$at $word]:-}}" ]] || at="$at $word"
        case $word in
            --brokers=* | --client-config=* | --profile=*) cluster+=("$word") ;;
            -b | --brokers | -F | --client-config | --profile)
                # Bash splits words at "=" and ":".
                value=
                for ((j = i + 1; j < {current}; j++)); do
                    [[ -z $value || $value == *[:=] || ${{{words}[j]}} == :* ]] || break
                    value="$value${{{words}[j]}}"
                done
                cluster+=("$word" "${{value#=}}") ;;
        esac
    done
    [[ $previous != -* || $previous == *=* || $switches == *" $previous "* ]] || place=$previous
    kind="${{named[$at $place]:-}}"
    if [[ -n $kind && $typed != -* && $typed != : && $previous != : ]]; then
        [[ $kind != profile ]] || cluster=()
        while IFS= read -r word; do
            {shell.offer_name}
        done < <(timeout 3 "${{{words}[{shell.first - 1}]}}" "$kind" list --names "${{cluster[@]}}" 2>/dev/null)
    elif [[ $place != + ]]; then
        {shell.offer_files}
    else
        {shell.offer_words}
    fi
}}
{shell.end}
"""


def main() -> None:
    """Writes one of them to standard output."""
    if len(sys.argv) != 3 or sys.argv[2] not in ("man", "bash", "zsh"):
        raise SystemExit("usage: help_pages.py KONTIKI man|bash|zsh")
    kontiki, kind = sys.argv[1:]
    top = read(kontiki, [])
    if kind == "man":
        version = output(kontiki, "--version").strip()
        sys.stdout.write(man(top, version))
    else:
        sys.stdout.write(completion(top, kind))


if __name__ == "__main__":
    main()

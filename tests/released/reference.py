#!/usr/bin/env python3
"""usage: reference.py PROGRAMS

Checks today's programs against the reference pages of the last two releases, as the history has them.
"""
import functools
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
# These measure the machine, for a minute or more.
WITHOUT_SCRIPT = {"tenetctl check", "tenetctl check perf", "tenetctl check datascale"}


class Flag(NamedTuple):
    kind: str
    default: str | None


# The release notes have the step for each.
CHANGED = {("tenet", "--cors"): Flag("", "")}


def read_page(program, page):
    """Maps each command, such as "tenetctl user add", to its flags by their spellings."""
    commands = {program: {}}
    flags = commands[program]
    for line in page.splitlines():
        cells = [cell.strip(" `") for cell in line.split("|")]
        if heading := re.fullmatch(rf"#+ ({program} .+)", line):
            flags = commands[heading[1]] = {}
        elif line.startswith("| flag |"):
            columns = cells
        elif line.startswith("| `-"):
            names, kind = re.fullmatch(r"((?:-\w, )?--\S+) ?(\w*)", cells[1]).groups()
            for name in names.split(", "):
                flags[name] = Flag(kind, dict(zip(columns, cells)).get("default"))
        elif gate := re.fullmatch(r"  (\w+)=(true|false) \(\w+\)", line):
            flags[f"--feature-gates={gate[1]}"] = Flag("", gate[2])
    if len(commands) < 2 or not commands[program]:
        sys.exit(f"the page of {program} has a form that this script cannot read")
    return commands


@functools.cache
def run(program, *words):
    return subprocess.run([Path(sys.argv[1], program, program), *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)


def words_of(command, name, flag):
    if command == "tenet":
        # A member's page has no types, and for old flags no defaults. 0 is a text, a number, a duration and false.
        value = flag.default if flag.default is not None else "off" if name == "--proxy" else "0"
        return [] if name in ("--help", "--version") else [f"{name}={value}"]
    return [name, "1s" if flag.kind == "duration" else "1"] if flag.kind else [name]


def refusals(command, commands):
    """Gives a command all its flags. With --help or --version, a program reads them and does nothing else."""
    path = command.split()
    owners = [command] if path[0] == "tenet" else [" ".join(path[:count + 1]) for count in range(len(path))]
    line = [*path, "--version" if command == "tenet" else "--help"]
    line += [word for owner in owners for name, flag in commands[owner].items() for word in words_of(command, name, flag)]
    if (result := run(*line)).returncode != 0:
        yield f"{command} is refused: {result.stderr.splitlines()[:1]}"
    elif len(path) == 1 and run(*line, "--no-such-flag").returncode == 0:
        yield f"{command} does not read all flags, so this check shows nothing"


def lost_abbreviations(command, commands):
    """The tools take any unambiguous beginning of a name, so a new command can break a script."""
    if command.split()[0] == "tenet" or " " not in command:
        return
    rivals = [other for other in commands if other != command and other.count(" ") == command.count(" ")]
    beginnings = (command[:end] for end in range(command.rindex(" ") + 2, len(command)))
    short = next((text for text in beginnings if not any(other.startswith(text) for other in rivals)), command)
    if run(*short.split(), "--help").stdout != run(*command.split(), "--help").stdout:
        yield f"'{short}' no longer means {command}. Give the newer command YieldsAbbreviations"


def faults(commands, today, scripts):
    for command, flags in commands.items():
        if command not in today:
            yield f"{command} is gone"
            continue
        for name, flag in flags.items():
            if today[command].get(name) != CHANGED.get((command, name), flag):
                yield f"{command} {name} was {flag}, and is {today[command].get(name, 'gone')}"
        yield from refusals(command, commands)
        yield from lost_abbreviations(command, commands)
        if command not in WITHOUT_SCRIPT and not re.search(rf"^[^#\n]*\b{command}(?![\w-])", scripts, re.MULTILINE):
            yield f"{command} is in no script of tests/released"


def main():
    scripts = "".join(path.read_text() for path in HERE.glob("*/*.sh"))
    status = 0
    for release in re.findall(r"^\w+", (ROOT / "eng/releases.txt").read_text(), re.MULTILINE)[-2:]:
        for program in ("tenet", "tenetctl", "tenetutl"):
            page = f"docs/reference/{program}.md"
            shown = subprocess.run(["git", "show", f"{release}:{page}"], cwd=ROOT, stdout=subprocess.PIPE, encoding="utf-8")
            if shown.returncode != 0:
                sys.exit(f"this clone lacks the commit {release}. Run: git fetch --unshallow")
            commands = read_page(program, shown.stdout)
            found = list(faults(commands, read_page(program, (ROOT / page).read_text("utf-8")), scripts))
            verdict = f"{'FAILED' if found else 'passed'} {program} of {release}: {len(commands)} commands, {sum(map(len, commands.values()))} flags"
            print(verdict, *found, sep="\n  ", flush=True)
            status |= bool(found)
    return status


if __name__ == "__main__":
    sys.exit(main())

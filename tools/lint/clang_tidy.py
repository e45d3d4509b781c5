"""Runs clang-tidy for `tools/dev lint`: clang_tidy.py BUILD_FOLDER JOBS < lines of FILE [[FIRST,LAST],...]

Most of the time goes into the libraries' headers. So the sources that the build compiles as one unit are
linted as one file, and a header is linted with the sources that include it.
"""

import bisect
import functools
import hashlib
import json
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INCLUDE = re.compile(r'^ *# *include *[<"]([^>"]+)[>"]', re.MULTILINE)
PLACE = re.compile(r"^(/[^:\n]+):(\d+):", re.MULTILINE)
FINDING = re.compile(r"^(?=(?:/[^:\n]+:\d+:\d+: )?(?:fatal )?error: )", re.MULTILINE)

Lines = dict[Path, list[list[int]]]


@dataclass
class Unit:
    files: list[Path]
    flags: list[str]


@functools.cache
def direct_includes(file: Path) -> list[Path]:
    names = INCLUDE.findall(file.read_text())
    places = (folder / name for name in names for folder in (ROOT, ROOT / "core/include", file.parent))
    return list(dict.fromkeys(place.resolve() for place in places if place.is_file()))


def with_includes(files: list[Path]) -> set[Path]:
    found, todo = set(files), list(files)
    while todo:
        fresh = set(direct_includes(todo.pop())) - found
        found |= fresh
        todo += fresh
    return found


def flags_of(command: str) -> list[str]:
    words = shlex.split(command)
    flags = [word for word in words if word.startswith(("-D", "-I", "-std", "-W"))]
    return flags + [f"{word}{path}" for word, path in zip(words, words[1:]) if word == "-isystem"]


def units_for(build: Path, wanted: Lines) -> list[Unit]:
    units, left = [], set(wanted)
    all_flags: dict[str, None] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source, flags = Path(entry["file"]), flags_of(entry["command"])
        all_flags.update(dict.fromkeys(flag for flag in flags if flag.startswith(("-I", "-isystem", "-std"))))
        members = direct_includes(source) if source.parent.name == "Unity" else [source]
        if files := [file for file in members if file in left]:
            units.append(Unit(files, flags))
            left -= set(files)
    for unit in units:
        left -= with_includes(unit.files)
    for file in sorted(left, key=lambda file: (-len(with_includes([file])), file)):
        if file in left:
            units.append(Unit([file], [*all_flags, "-DPROCESSHUB_MUTATIONS"]))
            left -= with_includes([file])
    return sorted(units, key=lambda unit: -len(unit.files))


def findings_in(unit: Unit, build: Path, wanted: Lines) -> list[str]:
    texts = [file.read_text() for file in unit.files]
    first_lines = [sum(text.count("\n") for text in texts[:at]) for at in range(len(texts))]
    read = [ROOT / ".clang-tidy", *sorted(with_includes(unit.files))]
    key = hashlib.sha256(repr([(wanted.get(file), file.read_text()) for file in read]).encode())
    joined = build / f"{key.hexdigest()[:40]}.cpp"
    stamp = joined.with_suffix(".clean")
    if stamp.exists():
        return []

    def original(place: re.Match[str]) -> str:
        file, line = Path(place[1]).resolve(), int(place[2])
        if file == joined:
            at = bisect.bisect_left(first_lines, line) - 1
            file, line = unit.files[at], line - first_lines[at]
        return f"{file}:{line}:"

    def counts(finding: str) -> bool:
        place = PLACE.match(finding)
        if place is None or "[clang-diagnostic-error]" in finding:
            return True
        return any(first <= int(place[2]) <= last for first, last in wanted.get(Path(place[1]), []))

    # Some checks look at the main file only, so the sources are joined and not included.
    joined.write_text("".join(texts))
    is_header = unit.files[0].suffix == ".hpp"
    run = subprocess.run(
        ["clang-tidy-22", "--quiet", f"--config-file={ROOT / '.clang-tidy'}",
         *(["--checks=-misc-unused-using-decls"] if is_header else []),  # a header has them for others
         str(unit.files[0] if is_header else joined),
         "--", "-xc++", "-Wno-unknown-warning-option", "-ferror-limit=0", *unit.flags,
         *(f"-iquote{folder}" for folder in sorted({file.parent for file in unit.files}))],
        capture_output=True, text=True, check=False)
    joined.unlink()
    if run.returncode != 0 and not run.stdout:
        return [f"clang-tidy failed on {unit.files[0]}:\n{run.stderr}"]
    findings = [one for one in FINDING.split(PLACE.sub(original, run.stdout)) if one and counts(one)]
    if not findings:
        stamp.touch()
    return findings


def main() -> int:
    build, jobs = Path(sys.argv[1]).resolve(), int(sys.argv[2])
    wanted = {(ROOT / name).resolve(): json.loads(lines) for name, lines in map(str.split, sys.stdin)}
    units = units_for(build, wanted)
    shown: set[str] = set()
    with ThreadPoolExecutor(jobs) as pool:
        for unit, findings in zip(units, pool.map(lambda unit: findings_in(unit, build, wanted), units)):
            others = f" and {len(unit.files) - 1} more" if len(unit.files) > 1 else ""
            print(f"{'ALARM' if findings else 'clean':10}{unit.files[0].relative_to(ROOT)}{others}")
            print(*(one for one in findings if one not in shown), sep="", end="", flush=True)
            shown.update(findings)
    return 1 if shown else 0


if __name__ == "__main__":
    sys.exit(main())

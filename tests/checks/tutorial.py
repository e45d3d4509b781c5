"""Follows docs/tutorial as a reader does, in one bash session and an empty home folder. docs.py runs it.

A block whose first line is a comment with a file name creates that file. A `diff` block edits the file that
it names. In a `console` block, each `$` line must succeed, unless the page shows an error of hubctl. It
must print what the page shows below it, if anything; `...` stands for any text."""
import os
import re
import shlex
import signal
import subprocess

FILE_NAME = re.compile(r"(?://|#) (\S+\.\w+)\n")
JOB_NOTICE = re.compile(r"^bash: line \d+: +\d+ Killed .*\n", re.MULTILINE)  # comes with any later command


def edited(text, diff):
    old = "".join(line[1:] + "\n" for line in diff if not line.startswith("+"))
    new = "".join(line[1:] + "\n" for line in diff if not line.startswith("-"))
    assert text.count(old) == 1, f"the file does not contain this exactly once:\n{old}"
    return text.replace(old, new)


def steps_of(blocks):
    """(where, command, expected output) for each thing that the reader does."""
    files = {}
    for where, language, text in blocks:
        if language == "console":
            for command, expected in re.findall(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", text, re.MULTILINE):
                yield f"{where}: {command}", command, expected
            continue
        if language == "diff":
            head, *diff = text.splitlines()
            name = head.removeprefix("--- ")
            files[name] = edited(files[name], diff)
        else:
            name = FILE_NAME.match(text)[1]
            files[name] = text
        yield where, f"printf %s {shlex.quote(files[name])} >{name}", ""


def matches(expected, output):
    pattern = ".*".join(re.escape(" ".join(part.split())) for part in expected.split("..."))
    return re.fullmatch(pattern, " ".join(JOB_NOTICE.sub("", output).split())) is not None


def follow(blocks, build, cxx, work):
    """(where, outcome) for each step, up to the first that fails."""
    steps = list(steps_of(blocks))
    home, source = work / "home", work / "source"
    home.mkdir()
    (source / "build").mkdir(parents=True)
    (source / "build/dev").symlink_to(build)
    script = "".join(f"{{ {command}\n}} >{work}/{at}.out 2>&1\necho $? >{work}/{at}.code\n"
                     for at, (_, command, _) in enumerate(steps))
    environment = {"HOME": str(home), "PATH": os.environ["PATH"], "CXX": cxx}
    with subprocess.Popen(["bash", "-c", script], cwd=source, env=environment,
                          start_new_session=True) as shell:
        try:
            shell.wait(240)
        except subprocess.TimeoutExpired:
            pass  # the step that hangs has no exit code
        try:
            os.killpg(shell.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass  # the tutorial has stopped its nodes
    for at, (where, _, expected) in enumerate(steps):
        output, code = (work / f"{at}.out").read_text(encoding="utf-8"), work / f"{at}.code"
        wanted_code = "1" if expected.startswith("hubctl: ") else "0"
        good = code.exists() and code.read_text(encoding="utf-8").strip() == wanted_code
        good = good and (not expected or matches(expected, output))
        report = f"expected:\n{expected}got:\n{output}"
        yield where, subprocess.CompletedProcess(where, 0 if good else 1, report)
        if not good:
            return

"""costs.py PROGRAM: what one more call, cast, publication, start and section costs, in counts, not in time.

PROGRAM (costs.cpp) does the same thing a few times and many times; the difference is what one more costs.
Instructions are counted by valgrind, system calls by strace, both for the two nodes together. A limit is
about a fifth or more above what a busy machine counted: who makes a way longer has to say so here.
"""
import os
import re
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import cache
from subprocess import PIPE

COUNTED = ("allocations", "instructions", "system calls", "commits")
LIMITS = {
    ("local", "call"): (2.6, 4_000, 1),
    # The slower valgrind runs, the more calls share their turn with housekeeping, which costs more.
    ("remote", "call"): (14, 42_000, 80),
    ("remote", "calls"): (2, 5_800, 2),
    # To 1,000 pooled workers, with CURVE.
    ("remote", "spread"): (2.4, 11_500, 0.6),
    ("remote", "cast"): (0.5, 2_900, 1),
    # To a durable child on SQLite: a save. A new key needs no read.
    ("remote", "keyed"): (38, 230_000, 130),
    # Three steps on SQLite, from the start to the erasure.
    ("local", "workflow"): (600, 2_000_000, 600, 6),
    # A call, with connections to five nodes. To look at every socket for each would be 200 system calls.
    ("local", "client"): (40, 58_000, 100),
    ("local", "start"): (12, 48_000, 3),
    # Of a node's file. To compare each with all earlier ones would be 7,000 comparisons more.
    ("local", "section"): (30, 72_000, 1),
    # To one client. It also goes to the other node.
    ("local", "publish"): (24, 72_000, 110),
}
# Beside 1,000 idle clients, or 2,000 patterns that do not match, a publication takes no more instructions. To
# visit each of them in a turn would cost more than the publication itself.
BYSTANDERS, MOST_GROWTH = ("publish+clients", "publish+patterns"), 1.3
# Of a remote echo of 1 MiB, with hubd's settings for glibc. Each buffer that is not reused takes 256.
MOST_PAGE_FAULTS = 100
# What costs little is done more often: nodes also have things of their own to do.
TIMES = {("local", "call"): (2_000, 52_000), ("remote", "call"): (1_000, 3_000),
         ("remote", "calls"): (2_000, 32_000), ("remote", "spread"): (2_000, 42_000),
         ("local", "client"): (1_000, 3_000), ("local", "start"): (1_000, 11_000),
         ("local", "workflow"): (50, 250), ("remote", "keyed"): (500, 3_500),
         ("remote", "large"): (50, 250),
         **{("local", what): (1_000, 4_000) for what in ("publish", *BYSTANDERS)}}
DEFAULT_TIMES = (2_000, 12_000)
# The timers of six nodes, and the commits that renew leases, grow with the time that a run takes. So the run
# with the smaller count lasts as long as the other one, and a slow machine counts no more than a fast one.
EQUALLY_LONG = {("local", "client"), ("local", "workflow")}
VALGRIND = ["valgrind", "--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null"]
STRACE = ["strace", "-f", "-c", "-U", "calls"]
SKIPPED = 77


def run(command, env=None, lasts=0):
    """The program ends when it is done, but not before `lasts` seconds."""
    with subprocess.Popen(command, stdin=PIPE, stdout=PIPE, stderr=PIPE, text=True, env=env) as process:
        with suppress(subprocess.TimeoutExpired):
            process.wait(lasts)
        try:
            output = process.communicate(timeout=200)
        finally:
            process.kill()
    done = subprocess.CompletedProcess(command, process.returncode, *output)
    if done.returncode != 0:
        sys.exit(f"FAILED: {' '.join(command)}: {done.stderr}")
    return done


def number(text, pattern):
    return int(re.search(pattern, text, re.MULTILINE).group(1).replace(",", ""))


def both_runs(tool, program, way, env=None):
    """The runs with the smaller and the larger count."""
    few, many = TIMES.get(way, DEFAULT_TIMES)
    began = time.monotonic()
    more = run([*tool, program, *way, str(many)], env)
    lasts = time.monotonic() - began if way in EQUALLY_LONG else 0
    return run([*tool, program, *way, str(few)], env, lasts), more


def one_more(way, counts):
    few, many = TIMES.get(way, DEFAULT_TIMES)
    less, more = counts
    return (more - less) / (many - few)


def instructions_of(program, way):
    return one_more(way, (number(one.stderr, r"I +refs: +([\d,]+)")
                          for one in both_runs(VALGRIND, program, way)))


@cache
def may_trace():
    """Some containers forbid it."""
    allowed = subprocess.run(["strace", "-c", "true"], capture_output=True).returncode == 0
    if not allowed:
        print("strace may not trace here: system calls are not counted")
    return allowed


def costs(program, way):
    allocations = one_more(way, (int(one.stdout.split()[0]) for one in both_runs([], program, way)))
    instructions = instructions_of(program, way)
    if not may_trace():
        return allocations, instructions, 0, 0
    traces = [one.stderr for one in both_runs(STRACE, program, way)]

    def calls(name):
        return one_more(way, (number(trace, rf"^ *(\d+) {name}$") for trace in traces))

    # SQLite has one fdatasync for each commit.
    return allocations, instructions, calls("total"), calls("fdatasync") if way[1] == "workflow" else 0


def page_faults_of_echo(program):
    tunables = "glibc.malloc.trim_threshold=67108864:glibc.malloc.mmap_threshold=33554432"
    way, settings = ("remote", "large"), {**os.environ, "GLIBC_TUNABLES": tunables}
    return one_more(way, (int(one.stdout.split()[1]) for one in both_runs([], program, way, settings)))


def is_exceeded(what, name, cost, limit):
    print(f"{what:18}{name:13}{cost:9.1f} limit {limit:.7g}", "EXCEEDED" if cost > limit else "")
    return cost > limit


def main():
    if missing := [tool for tool in ("valgrind", "strace") if not shutil.which(tool)]:
        print("skipped: no", " and no ".join(missing))
        return SKIPPED
    program, exceeded = sys.argv[1], []
    with ThreadPoolExecutor(2) as pool:
        found = dict(zip(LIMITS, pool.map(lambda way: costs(program, way), LIMITS)))
        beside = pool.map(lambda what: instructions_of(program, ("local", what)), BYSTANDERS)
        for way, counted in found.items():
            exceeded += [is_exceeded(' '.join(way), *one) for one in zip(COUNTED, counted, LIMITS[way])]
        most = round(found["local", "publish"][1] * MOST_GROWTH)
        exceeded += [is_exceeded(what, "instructions", cost, most) for what, cost in zip(BYSTANDERS, beside)]
    faults = page_faults_of_echo(program)
    exceeded.append(is_exceeded("remote large", "page faults", faults, MOST_PAGE_FAULTS))
    return 1 if any(exceeded) else 0


if __name__ == "__main__":
    sys.exit(main())

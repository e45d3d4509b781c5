#!/usr/bin/env python3
"""alerts.py SOURCE: do the alert rules say what the operator needs to hear?

promtool reads docs/operations/alerts.yml and plays tests/checks/alerts_test.yml, which must let each alert fire once.
Exit code 77, which CTest shows as skipped: there is no promtool. `tools/dev install` gets it.
"""

import os
import re
import shutil
import subprocess
import sys


def names(path, pattern):
    with open(path, encoding="utf-8") as file:
        return re.findall(pattern, file.read())


def main(source):
    rules = os.path.join(source, "docs/operations/alerts.yml")
    plays = os.path.join(source, "tests/checks/alerts_test.yml")
    never = set(names(rules, r"- alert: (\w+)")) - set(names(plays, r'alertname="(\w+)"'))
    if never:
        print(f"{plays}: lets no {', '.join(sorted(never))} fire")
        return 1
    tool = shutil.which('promtool')
    if tool is None:
        print("skipped: there is no promtool; `tools/dev install` gets it where Debian's packages can be had")
        return 77
    for command in (["check", "rules", rules], ["test", "rules", plays]):
        if subprocess.run([tool, *command], check=False).returncode != 0:
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

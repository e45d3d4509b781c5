"""unqualified_calls.py INCLUDE: no template in the public headers calls a function by an unqualified name.

Such a call also looks in the namespaces of its arguments, where a program's own `encode` could take
its place. clang's syntax tree marks these calls with ADL.
"""
import re
import shutil
import subprocess
import sys
from pathlib import Path

# Programs and tables are meant to provide these.
FOUND_ON_PURPOSE = re.compile(r"ph_\w+|operator.*")
# `|-` begins a node that has later siblings, which are the call's arguments.
CALL_WITH_ARGUMENTS = re.compile(r"\|-UnresolvedLookupExpr .*\(ADL\) = '([^']+)'")
CONTROL = "namespace processhub { void control(); template <class T> void calls(T t) { control(t); } }\n"


def main():
    if not shutil.which("clang++-22"):
        return 77
    root = Path(sys.argv[1])
    source = "".join(f"#include <{header.relative_to(root)}>\n" for header in sorted(root.rglob("*.hpp")))
    tree = subprocess.run(
        ["clang++-22", "-std=c++20", "-fsyntax-only", "-fno-color-diagnostics", "-DMSGPACK_NO_BOOST",
         f"-I{root}", "-Xclang", "-ast-dump",
         "-Xclang", "-ast-dump-filter=processhub", "-xc++", "-"],
        input=source + CONTROL, stdout=subprocess.PIPE, text=True, check=True).stdout
    names = {name for name in CALL_WITH_ARGUMENTS.findall(tree) if not FOUND_ON_PURPOSE.fullmatch(name)}
    if names == {"control"}:
        return 0
    print("FAILED: qualify each call of:", *sorted(names - {"control"}))
    print("" if "control" in names else "the check has missed its own example")
    return 1


if __name__ == "__main__":
    sys.exit(main())

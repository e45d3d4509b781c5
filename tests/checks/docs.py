"""docs.py ROOT BUILD CXX cpp|kit|ini|sh|tutorial: the fenced blocks of README.md and docs/ do what they say.

cpp  all C++ blocks of a page, one after the other, compile and link as one file (with the includes and the alias `ph` that the
     page takes for granted in front, unless it has a program of its own);
     the program of the README, built by the README's command, counts on from run to run
kit  the same for the pages about the test kit, whose blocks are tests: these pass
ini  every INI block, and every .ini file of the examples, is read by hubd without a complaint;
     a block whose first line names a file of the examples equals that file
sh   every block marked ```sh that starts with `cd build/release`, pasted as it stands, with other ports: each command
     of it must succeed; the same for the README's blocks from `cd build/dev` on, in one shell
tutorial  every step of docs/tutorial, in order and with other ports; see tutorial.py
"""
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile

import tutorial
from precompiled import cached, with_precompiled

PRELUDE = """#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>
namespace ph = processhub;
using namespace std::chrono_literals;
"""
FENCE = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
PORT = re.compile(r"\b127\.0\.0\.1:(7\d{3})\b")


def blocks(page, language):
    """[(line number, text)] of the page's blocks in this language."""
    text = page.read_text(encoding="utf-8")
    return [(text[: m.start()].count("\n") + 1, m[2]) for m in FENCE.finditer(text) if m[1] == language]


def run(command, **options):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **options)


def whole_pages(pages, work):
    """(page, a file with all its C++ blocks) for those that have any."""
    for page in pages:
        found = blocks(page, "cpp")
        if not found:
            continue
        parts = [f'#line {line + 1} "{page.name}"\n{text}' for line, text in found]
        whole = "".join(parts)
        source = work / "page.cpp"
        source.write_text(whole if "#include <processhub/processhub.hpp>" in whole else PRELUDE + whole, encoding="utf-8")
        yield page, source


def compiler(root, cxx, work):
    """Every page includes processhub.hpp, so to precompile it hides no missing include."""
    command = [*cached(cxx, root, work), "-std=c++23", "-Wall", "-Wextra", "-Werror", "-DMSGPACK_NO_BOOST",
               "-fPIC", f"-I{root}/core/include"]
    return with_precompiled(command, work, "processhub/processhub.hpp")


def build_page(command, source, *link):
    """In two steps, because ccache does not link."""
    compiled = run([*command, "-c", source, "-o", source.with_suffix(".o")])
    return compiled if compiled.returncode else run([link[0], source.with_suffix(".o"), *link[1:]])


def uses_kit(source):
    return "#include <processhub/testing.hpp>" in source.read_text(encoding="utf-8")


def link_pages(root, pages, build, cxx, work):
    """As a shared library in which no symbol may be missing, because most pages have no main()."""
    command = compiler(root, cxx, work)
    link = [cxx, "-shared", "-Wl,-z,defs", "-o", work / "page.so", f"-L{build}", "-lprocesshub"]
    for page, source in whole_pages(pages, work):
        if not uses_kit(source):
            yield page, build_page(command, source, *link)


def run_readme(root, build, cxx, work):
    readme = root / "README.md"
    [(_, program)] = blocks(readme, "cpp")
    [command] = [text for _, text in blocks(readme, "sh") if text.startswith("g++ ")]
    (work / "main.cpp").write_text(PORT.sub("127.0.0.1:0", program), encoding="utf-8")
    (work / "core").symlink_to(root.resolve() / "core")
    command = command.replace("g++", cxx, 1).replace("$PWD/", "").replace("build/dev", str(build))
    twice = f'set -x; [ "$({command})" = 1 ] && [ "$(./a.out)" = 2 ]'
    yield "README.md", run(["sh", "-c", twice], cwd=work, timeout=180)


def run_test_pages(root, pages, build, cxx, work):
    program = str(work / "page")
    runner = str(work / "runner.o")
    subprocess.run([cxx, "-std=c++20", "-DDOCTEST_CONFIG_IMPLEMENT_WITH_MAIN", "-c", "-o", runner,
                    "-xc++", "-"], input=b"#include <doctest/doctest.h>\n", check=True)
    command = compiler(root, cxx, work)
    libraries = [f"-L{build}", f"-Wl,-rpath,{build}", "-lprocesshub_testing", "-lprocesshub"]
    for page, source in whole_pages(pages, work):
        if uses_kit(source):
            built = build_page(command, source, cxx, runner, "-o", program, *libraries)
            yield page, built if built.returncode else run([program], timeout=120)


def differs_from_example(root, text):
    """Whether the block's first line names a file of the examples that has another text."""
    named = re.match(r"# (examples/\S+)\n", text)
    return bool(named) and (root / named[1]).read_text(encoding="utf-8") != text


def load_samples(root, pages, build, work):
    """Each is read in a folder that has the plugins and keys that they name."""
    for library in build.glob("lib*.so"):
        (work / library.name).symlink_to(library)
    run([build / "hubctl", "keygen", "cluster", "--dir", work / "keys"])
    (work / "allow").mkdir()
    for page in pages:
        for line, text in blocks(page, "ini"):
            if differs_from_example(root, text):
                yield f"{page}:{line}", subprocess.CompletedProcess(page, 1, "differs from the file it names")
            sample = work / f"{page.stem}-{line}.ini"
            sample.write_text(text, encoding="utf-8")
            command = [build / "hubd", "--print-config", "--config", sample.resolve()]
            yield f"{page}:{line}", run(command, cwd=work, env={**os.environ, "HOSTNAME": "node-a"})
    for sample in sorted(root.glob("examples/**/*.ini")):
        yield sample, run([build / "hubd", "--print-config", "--config", sample.resolve()], cwd=work)


def free_ports(count):
    sockets = [socket.socket() for _ in range(count)]
    for one in sockets:
        one.bind(("127.0.0.1", 0))
    ports = [one.getsockname()[1] for one in sockets]
    for one in sockets:
        one.close()
    return ports


def with_other_ports(text, ports):
    return PORT.sub(lambda m: f"127.0.0.1:{ports[m[1]]}", text)


def scripts(page):
    """[(line number, text)] of what a reader pastes into one shell, in the build folder."""
    found = blocks(page, "sh")
    if page.name != "README.md":
        return [(line, text) for line, text in found if text.startswith("cd build/release\n")]
    [first] = [at for at, (_, text) in enumerate(found) if text.startswith("cd build/dev\n")]
    return [(found[first][0], "".join(text for _, text in found[first:]))]


def paste_blocks(root, pages, build, work):
    for page in pages:
        for line, text in scripts(page):
            # A tree of its own in which the block's relative paths hold, but with other ports.
            tree = work / f"{page.stem}-{line}"
            shutil.copytree(root / "examples", tree / "examples")
            samples = sorted(tree.glob("examples/**/*.ini"))
            named = set(PORT.findall(text)) | {p for s in samples for p in PORT.findall(s.read_text(encoding="utf-8"))}
            ports = dict(zip(sorted(named), free_ports(len(named))))
            for sample in samples:
                sample.write_text(with_other_ports(sample.read_text(encoding="utf-8"), ports), encoding="utf-8")
            script = f"cd {build}\n" + with_other_ports(text, ports).partition("\n")[2]
            script = script.replace("../../", f"{tree}/").replace("sqlite:", f"sqlite:{tree}/")
            body = f"set -e\ntrap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n{script}"
            yield f"{page}:{line}", run(["bash", "-c", body], timeout=60)


def follow_tutorial(folder, build, cxx, work):
    pages = [folder / "index.md", *sorted(folder.glob("[0-9]*.md"))]
    texts = [page.read_text(encoding="utf-8") for page in pages]
    named = sorted(set(PORT.findall("".join(texts))))
    ports = dict(zip(named, free_ports(len(named))))
    found = [(page.name, block[1], with_other_ports(block[2], ports))
             for page, text in zip(pages, texts) for block in FENCE.finditer(text)]
    default = f"$ export HUBCTL_CONNECT=tcp://127.0.0.1:{ports['7001']}\n"  # stands in for hubctl's default
    return tutorial.follow([("setup", "console", default), *found], build, cxx, work)


def main():
    root, build, cxx, what = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]).resolve(), sys.argv[3], sys.argv[4]
    lessons = root / "docs/tutorial"
    pages = [root / "README.md", *sorted(set(root.glob("docs/**/*.md")) - set(lessons.iterdir()))]
    failed = seen = 0
    with tempfile.TemporaryDirectory(dir=build if what in ("cpp", "kit") else None) as folder:
        work = pathlib.Path(folder)
        checks = {
            "cpp": lambda: (*link_pages(root, pages, build, cxx, work), *run_readme(root, build, cxx, work)),
            "kit": lambda: run_test_pages(root, pages, build, cxx, work),
            "ini": lambda: load_samples(root, pages, build, work),
            "sh": lambda: paste_blocks(root, pages, build, work),
            "tutorial": lambda: follow_tutorial(lessons, build, cxx, work),
        }
        for where, outcome in checks[what]():
            seen += 1
            if outcome.returncode != 0:
                failed += 1
                print(f"{where}: failed with {outcome.returncode}\n{outcome.stdout}")
    print(f"{seen} checked, {failed} failed")
    sys.exit(1 if failed or not seen else 0)


if __name__ == "__main__":
    main()

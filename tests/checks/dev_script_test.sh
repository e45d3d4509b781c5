#!/usr/bin/env bash
# dev_script_test.sh DEV: what tools/dev does about packages and bad usage, with stand-ins for the system's tools.
set -euo pipefail
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
mkdir -p "$box"/{bin,clone/tools}
dev=$box/clone/tools/dev
cp "$1" "$dev" && ln -s "$(dirname "$1")/../tests" "$box/clone/tests"

fail() { printf 'FAILED: %s\n' "$*" >&2; cat "$box/out" >&2; exit 1; }
stand_in() { printf '#!/bin/bash\n%s\n' "$2" >"$box/bin/$1"; chmod +x "$box/bin/$1"; }
run() {  # run EXPECTED-STATUS ARGS...: only the stand-ins and these plain tools are visible
  local expected=$1 state=0
  shift
  : >"$box/apt"
  BOX=$box PH_SERVERS=$box/servers PH_NO_SKIPS= CXX=${COMPILER:-} PATH=$box/bin "$box/bin/bash" "$dev" "$@" >"$box/out" 2>&1 || state=$?
  [[ $state == "$expected" ]] || fail "tools/dev $* ended with $state, not $expected"
}
for tool in bash cat grep env readlink dirname nproc mkdir rm touch ln; do ln -s "$(command -v $tool)" "$box/bin/$tool"; done

run 0 help
grep -q demo "$box/out" || fail "help does not name the demo"
run 2 nonsense
run 2 fmt --chekc

# An old or missing compiler or CMake is refused with the cure, before anything is installed.
run 3 demo
grep -q 'finds none and none.*install_toolchain.sh' "$box/out" || fail "a missing toolchain is not named"
for versions in '14 4.4.4' '16.2.0 3.31.6' '16 4.3.1'; do
  stand_in c++ "echo ${versions% *}"
  stand_in cmake "echo cmake version ${versions#* }"
  run 3 test
  grep -qF "finds ${versions/ / and }." "$box/out" || fail "the versions $versions are not named"
done
version='[[ $1 != --version ]] || { echo cmake version 4.4.4; exit; }'

# Everything is installed: apt must not be called.
stand_in dpkg-query 'shift 3; for p in "$@"; do echo "installed $p"; done'
stand_in cmake "$version"'; echo "cmake $*"'
stand_in ctest 'echo "ctest $*"; echo "  Test #1: ${SELECTED:-checks/structure}"'
stand_in python3 "exec $(python3 -c 'import sys; print(sys.executable)') \"\$@\""
stand_in id 'echo 0'
stand_in apt-get 'echo "$@" >>"$BOX/apt"; exit ${APT_STATE:-0}'
COMPILER='env c++' run 0 install
run 0 install
[[ ! -s $box/apt ]] || fail "apt-get was called though nothing is missing"

# Tests get only what they need. A tool on the PATH is accepted, and a server is not installed.
run 0 test -j 1
grep -q 'ctest .* -L quick' "$box/out" && grep -q 'test --all` adds' "$box/out" || fail "the default is not the quick tests"
stand_in dpkg-query 'shift 3; for p in "$@"; do [[ $p =~ chromium|abigail ]] || echo "installed $p"; done'
SELECTED=examples/bank run 0 test -R bank
grep -q -e '--target example_bank_test$' "$box/out" && [[ ! -s $box/apt ]] || fail "a test gets more than it needs"
SELECTED=package/the_soname run 0 test -R soname
grep -q 'install --no-install-recommends abigail-tools$' "$box/apt" || fail "a test does not get its tool"
stand_in abidiff ''
SELECTED=package/the_soname run 0 test -R soname
[[ ! -s $box/apt ]] || fail "a tool on the PATH is installed again"
stand_in dpkg-deb ''
SELECTED=checks/alerts run 0 test -R alerts
[[ $(<"$box/apt") == '-q download prometheus' ]] || fail "a server is not just downloaded"

# Debian 13 has another PostgreSQL, and no clang-format-14.
stand_in apt-cache '[[ $2 != *-14 ]] && echo "  Depends: $2-17"'
SELECTED=live/http_first_hour run 0 test -R first_hour
grep -qx -e '-q download postgresql-17 postgresql-client-17' "$box/apt" || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null ||
  fail "PostgreSQL is not the system's"
run 0 install
run 3 fmt
grep -q 'needs clang-format 14' "$box/out" || fail "fmt does not say what it needs"
rm "$box/bin/apt-cache"
mv "$box/bin/dpkg-query" "$box" # a system that is no Debian
run 3 fmt
grep -q 'needs clang-format 14' "$box/out" || fail "fmt does not say what it needs outside Debian"
mv "$box/dpkg-query" "$box/bin"

# The linters look at what is new since a commit, which only a run that has passed may move.
for tool in git sed awk sort; do ln -s "$(command -v $tool)" "$box/bin/$tool"; done
for tool in cmake python3; do stand_in $tool "$version"'; [[ $1 == --preset ]] || cat'; done
stand_in flake8 'grep -Hn bad "${@: -1}" || true'
tree=$box/tree base=$box/tree/.ci/lint-since
mkdir -p "$tree"/{tools,tests,.ci} && cp "$dev" "$tree/tools/dev" && git init -q "$tree"
commit() { git -C "$tree" add -A && git -C "$tree" -c user.name=test -c user.email=test@localhost commit -qm change; }
lint() { dev=$tree/tools/dev run "$1" lint "${@:2}"; }
echo abcdef >"$base" && commit
lint 1
grep -q 'commit abcdef of .ci/lint-since is not in this clone' "$box/out" || fail "lint does not name its missing commit"
first=$(git -C "$tree" rev-parse HEAD)
echo "$first" >"$base"
lint 1
grep -q 'changed by hand' "$box/out" || fail "lint accepts a base that no run has written"
echo "passed $(git hash-object --stdin <<<"linted up to $first")" >>"$base"
echo bad >"$tree/tests/new.py"
lint 2 --advance
commit
lint 1 --advance
grep -qx "$first" "$base" || fail "a run that failed has moved the base"
echo good >"$tree/tests/new.py" && commit
lint 0 --advance
grep -qx "$(git -C "$tree" rev-parse HEAD)" "$base" || fail "a run that passed has not moved the base"
lint 0

# One package is missing or only half there: root installs that one.
stand_in ctest ''
stand_in dpkg-query 'shift 3; for p in "$@"; do [[ $p == ccache ]] && echo "config-files $p" || echo "installed $p"; done'
run 0 install
grep -q 'install --no-install-recommends ccache$' "$box/apt" || fail "root did not install exactly ccache"

# Not root, but with sudo.
stand_in id 'echo 1000'
stand_in sudo 'echo "sudo $*" >>"$BOX/apt"; exec "$@"'
run 0 install
grep -q '^sudo env .*apt-get .*install --no-install-recommends ccache$' "$box/apt" || fail "sudo was not used"

# sudo does not work, then there is none: the exact line, and exit 3.
stand_in sudo 'exit 1'
run 3 install
rm "$box/bin/sudo"
run 3 install
grep -qx '  apt-get update && apt-get install -y ccache' "$box/out" || fail "the line to type is not there"
[[ ! -s $box/apt ]] || fail "apt-get was called without rights"
echo "tools/dev behaves"

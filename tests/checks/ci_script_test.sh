#!/usr/bin/env bash
# ci_script_test.sh RUN: the verdicts of .ci/run, with a stand-in for tools/dev, and those of results.py.
set -euo pipefail
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
mkdir "$box/.ci" "$box/tools"
cp "$1" "$box/.ci/run"

fail() { printf 'FAILED: %s\n' "$*" >&2; cat "$box/out" >&2; exit 1; }
run() {  # run EXPECTED-STATUS PATTERN [ARGS...]: the verbs that match fail, and all others succeed
  local state=0
  printf '#!/bin/bash\n[[ $* != %s ]] || exit 124\n' "$2" >"$box/tools/dev"
  chmod +x "$box/tools/dev"
  bash "$box/.ci/run" "${@:3}" >"$box/out" 2>&1 || state=$?
  [[ $state == "$1" ]] || fail "with a failure of '$2' it ended with $state, not $1"
}
says() { grep -qE "^$1 +$2 .* s of CPU" "$box/out" || fail "the summary does not say '$2' for $1"; }
steps() { grep -oP '^[a-z-]+(?= +(passed|FAILED) )' "$box/out" | xargs; }
always='install format quick others costs docs lint asan'

run 2 nothing --al
run 0 nothing
[[ $(steps) == "$always" ]] || fail "a commit gets '$(steps)'"
grep -qx '==== quick: tools/dev test' "$box/out" || fail "the README's command is not run"

for check in 'format:fmt*' quick:test 'others:*-LE*' costs docs lint 'asan:*dev-asan' 'tsan:*--tsan' 'full-asan:*--asan' \
  compat mutation clang 'release:*release*'; do
  run 1 "${check#*:}" --all
  says "${check%:*}" FAILED
  [[ $(steps) == "$always tsan full-asan compat mutation clang release" ]] || fail "--all has only '$(steps)'"
done

may_skip() {
  echo "<testsuite><testcase name='a'><skipped/><system-out>$1</system-out></testcase></testsuite>" >"$box/results.xml"
  python3 -B "$(dirname "$0")/../suite/results.py" skips "$box/results.xml" >"$box/out"
}
may_skip 'skipped: this machine has no IPv6' || fail "a test may not skip what the machine lacks"
if may_skip 'skipped: no valgrind'; then fail "a test may skip for a missing tool"; fi
echo ".ci/run behaves"

#!/usr/bin/env bash
# ci_script_test.sh RUN: the verdicts of .ci/run, with a stand-in for tools/dev, and those of results.py.
set -euo pipefail
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
mkdir "$box/.ci" "$box/tools"
cp "$1" "$box/.ci/run"
git init -q "$box"

fail() { printf 'FAILED: %s\n' "$*" >&2; cat "$box/out" >&2; exit 1; }
run() {  # run EXPECTED-STATUS PATTERN [ARGS...]: the verbs that match fail, and all others succeed
  local state=0
  printf '#!/bin/bash\n[[ $* != %s ]] || exit 124\n' "$2" >"$box/tools/dev"
  chmod +x "$box/tools/dev"
  bash "$box/.ci/run" "${@:3}" >"$box/out" 2>&1 || state=$?
  [[ $state == "$1" ]] || fail "with a failure of '$2' it ended with $state, not $1"
}
says() { grep -qE "^$1 +$2 .* s of CPU" "$box/out" || fail "the summary does not say '$2' for $1"; }
long_checks() { grep -oE '^(compat|tsan|asan-unit|asan-sim|mutation|release)' "$box/out" | xargs; }

run 1 nothing # without a commit there is no rotation
run 2 nothing --al

for check in tsan asan-unit asan-sim mutation release compat; do
  git -C "$box" -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m change
  run 0 nothing
  [[ $(long_checks) == "$check" ]] || fail "this commit has '$(long_checks)', not $check"
  run 1 "*$check"
  says "$check" FAILED
done

for check in test costs docs clang lint; do
  run 1 "$check" --all
  says "$check" FAILED
  says mutation passed
  [[ $(long_checks) == 'compat tsan asan-unit asan-sim mutation release' ]] || fail "--all has only '$(long_checks)'"
done

may_skip() {
  echo "<testsuite><testcase name='a'><skipped/><system-out>$1</system-out></testcase></testsuite>" >"$box/results.xml"
  python3 -B "$(dirname "$0")/../suite/results.py" skips "$box/results.xml" >"$box/out"
}
may_skip 'skipped: this machine has no IPv6' || fail "a test may not skip what the machine lacks"
if may_skip 'skipped: no valgrind'; then fail "a test may skip for a missing tool"; fi
echo ".ci/run behaves"

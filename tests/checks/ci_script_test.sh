#!/usr/bin/env bash
# ci_script_test.sh RUN: the verdicts of .ci/run, with a stand-in for tools/dev.
set -euo pipefail
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
mkdir "$box/.ci" "$box/tools" "$box/bin"
# With their real priorities, the background jobs would starve beside other tests.
for tool in nice chrt; do printf '#!/bin/bash\nexec "${@:3}"\n' >"$box/bin/$tool" && chmod +x "$box/bin/$tool"; done
cp "$1" "$box/.ci/run"
echo abcdef >"$box/.ci/released"

fail() { printf 'FAILED: %s\n' "$*" >&2; cat "$box/out" >&2; exit 1; }
run() {  # run EXPECTED-STATUS SECONDS PATTERN SCRIPT: the verbs that match run SCRIPT, and all others succeed
  local state=0
  printf '#!/bin/bash\n[[ $* == %s ]] || exit 0\n%s\n' "$3" "$4" >"$box/tools/dev"
  chmod +x "$box/tools/dev"
  PATH=$box/bin:$PATH PH_CI_SECONDS=$2 bash "$box/.ci/run" >"$box/out" 2>&1 || state=$?
  [[ $state == "$1" ]] || fail "with '$4' for '$3' it ended with $state, not $1"
}
says() { grep -qE "^$1 +$2" "$box/out" || fail "the summary does not say '$2' for $1"; }

run 0 1000 nothing ''
says mutation passed
says compat skipped

# The limit does not apply to the required steps.
run 1 0 lint 'exit 124'
says release passed
says lint FAILED
says tsan 'out of time'

run 1 1000 '*asan' 'exit 8'
says asan FAILED
says mutation passed

# 124 is the exit code of timeout.
run 0 1000 '*tsan' 'exit 124'
says tsan 'out of time'

# An error counts although the step runs out of time afterwards, also one of the build in the background.
run 1 1000 '*tsan' "echo '1/2 Test #1: unit/a ...***Failed'; exit 124"
says tsan FAILED
run 1 1000 '*tsan*' '[[ $1 == test ]] || echo "FAILED: a.o"; exit 124'
says tsan FAILED
echo ".ci/run behaves"

#!/usr/bin/env bash
# subproject.sh SOURCE WORK CMAKE CXX [whole]
# ProcessHub as a part of another project: FetchContent takes SOURCE, as it is now, from a git URL. Looks at what would
# be built and compiles one file of the stranger's. With `whole` it builds and runs all, and says how long that took.
set -euo pipefail
source=$1 work=$2 cmake=$3 cxx=$4 whole=${5:-}
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

step() { printf '\n-- %s\n' "$*"; }
fail() { printf 'FAILED: %s\n' "$*" >&2; exit 1; }

step "a repository of what lies in the source folder"
rm -rf "$work"
mkdir -p "$work"
repository=$work/processhub.git build=$work/build
bash "$here/make_repository.sh" "$source" "$repository"

step "configure"
begin=$SECONDS
"$cmake" -G Ninja -S "$here/parent" -B "$build" -DPROCESSHUB_GIT="file://$repository" -DCMAKE_CXX_COMPILER="$cxx" \
  >"$work/configure.txt" 2>&1 || { cat "$work/configure.txt"; fail configure; }

diff "$build/settings_before.txt" "$build/settings_after.txt" || fail "it changes settings of the project around it"
if grep -E '^(doctest|Python3|ph_ncurses|ph_prometheus|CCACHE)' "$build/CMakeCache.txt"; then
  fail "it looks for what the library does not need"
fi
mapfile -t objects < <(ninja -C "$build" -t inputs all | grep '\.o$')
printf '%s files to compile\n' "${#objects[@]}"
[[ " ${objects[*]} " == *" CMakeFiles/program.dir/"*"/ph_core_fast.dir/"* ]] || fail "the program or the library is not built"
ninja -C "$build" -t commands program | grep -F -- '-o ' | grep -F /processhub-report >/dev/null ||
  fail "the program is built without the crash reporter"
if printf '%s\n' "${objects[@]}" | grep -E 'processhub-build/(tools|examples|tests)/|ph_sim'; then
  fail "it builds more than the library"
fi
[[ $(ctest --test-dir "$build" -N | tail -1) == "Total Tests: 1" ]] || fail "it adds tests"
"$cmake" --install "$build" --prefix "$work/installed" >"$work/install.txt"
[[ ! -e $work/installed ]] || fail "it installs itself"

if [[ $whole != whole ]]; then
  step "compile the program"
  ninja -C "$build" "$(printf '%s\n' "${objects[@]}" | grep '/program\.dir/')"
  exit
fi
step "build and run"
ninja -C "$build"
printf 'from nothing to a program: %d s\n' $((SECONDS - begin))
ctest --test-dir "$build" --output-on-failure
if "$build/program" 2>&1 | grep processhub-report; then fail "the program does not find the crash reporter"; fi
ninja -C "$build" worker_test
"$build/worker_test"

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
[[ " ${objects[*]} " == *" CMakeFiles/program.dir/"*"/ph_core.dir/"* ]] || fail "the program or the library is not built"
ninja -C "$build" -t commands program | grep -F -- '-o ' | grep -F /processhub-report >/dev/null ||
  fail "the program is built without the crash reporter"
if printf '%s\n' "${objects[@]}" | grep -E 'processhub-build/(tools|examples|tests)/|ph_sim'; then
  fail "it builds more than the library"
fi
[[ $(ctest --test-dir "$build" -N | tail -1) == "Total Tests: 1" ]] || fail "it adds tests"
"$cmake" --install "$build" --prefix "$work/installed" >"$work/install.txt"
[[ ! -e $work/installed ]] || fail "it installs itself"

step "configure without the packages of the optional parts"
cat >"$work/pkg-config" <<'END'
#!/bin/bash
[[ ! $* =~ libpq|libmicrohttpd|libcurl ]] && exec pkg-config "$@"
END
chmod +x "$work/pkg-config"
minimal=("$cmake" -G Ninja -S "$here/parent" -B "$work/minimal" -DFETCHCONTENT_SOURCE_DIR_PROCESSHUB="$source"
  -DPROCESSHUB_GIT=unused -DCMAKE_CXX_COMPILER="$cxx" -DPKG_CONFIG_EXECUTABLE="$work/pkg-config")
if "${minimal[@]}" -DCMAKE_DISABLE_FIND_PACKAGE_{absl,spdlog}=ON >"$work/minimal.txt" 2>&1; then fail "it does not miss the packages"; fi
for package in libabsl-dev libspdlog-dev libpq-dev libmicrohttpd-dev libcurl4-openssl-dev; do
  grep -qF "$package" "$work/minimal.txt" || fail "no error names $package"
done
"${minimal[@]}" -DCMAKE_DISABLE_FIND_PACKAGE_{absl,spdlog}=OFF -DPROCESSHUB_{POSTGRESQL,GATEWAY,OTLP}=OFF >"$work/minimal.txt"
if grep -rE --include='unity_*.cxx' '/(postgresql|gateway|otlp)/[^/]+$' "$work/minimal"; then fail "it compiles an omitted part"; fi
"$cxx" -std=c++23 -Wall -Wextra -Werror -Wno-cpp -fsyntax-only -DMSGPACK_NO_BOOST -DPROCESSHUB_WITHOUT_{POSTGRESQL,GATEWAY,OTLP} \
  -I"$source" -I"$source/core/include" "$source/transport/assembly/omitted_parts.cpp"

step "configure with a static library that a node would have to load"
static=$work/static
mkdir -p "$static/lib/pkgconfig" && ar rc "$static/lib/libmicrohttpd.a"
printf 'Name: libmicrohttpd\nDescription: static\nVersion: 1\nLibs: -L%s/lib -lmicrohttpd\n' "$static" >"$static/lib/pkgconfig/libmicrohttpd.pc"
if "$cmake" -G Ninja -S "$here/parent" -B "$static/build" -DFETCHCONTENT_SOURCE_DIR_PROCESSHUB="$source" -DPROCESSHUB_GIT=unused \
  -DCMAKE_CXX_COMPILER="$cxx" -DCMAKE_PREFIX_PATH="$static" >"$work/static.txt" 2>&1; then fail "it accepts the archive"; fi
grep -qF 'libmicrohttpd/*:shared=True' "$work/static.txt" || fail "no error has the cure"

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
step "build and run without the optional parts"
ninja -C "$work/minimal"
ctest --test-dir "$work/minimal" --output-on-failure

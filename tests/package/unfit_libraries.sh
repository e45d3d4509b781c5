#!/usr/bin/env bash
# unfit_libraries.sh SOURCE CMAKE CXX: one error names every library that is unfit, and the next run sees the cure.
set -euo pipefail
source=$1 cmake=$2 cxx=$3
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
fail() { printf 'FAILED: %s\n' "$*" >&2; cat "$box/out" >&2; exit 1; }

configure() {
  PKG_CONFIG_PATH=$box/lib:${PKG_CONFIG_PATH:-} "$cmake" -S "$source" -B "$box/build" -G Ninja -DCMAKE_CXX_COMPILER="$cxx" \
    -DPROCESSHUB_{TOOLS,TESTS,EXAMPLES}=OFF >"$box/out" 2>&1
}
library() {  # library MODULE VERSION NAME
  printf 'Name: %s\nDescription: unfit\nVersion: %s\nLibs: -L%s -l%s\n' "$1" "$2" "$box/lib" "$3" >"$box/lib/$1.pc"
  printf 'includedir=%s\n' "$box/lib" >>"$box/lib/$1.pc"
}

mkdir "$box/lib"
library libpq 15.0 pq && touch "$box"/lib/{libpq.a,libpq-fe.h}
library sqlite3 3.37.2 sqlite3
! configure || fail "unfit libraries are accepted"
grep -q 'libpq as a shared library' "$box/out" || fail "the static libpq is not named"
grep -q 'SQLite 3.38 or later, not 3.37.2' "$box/out" || fail "the old SQLite is not named"

rm "$box"/lib/*
library libpq 15.0 pq && touch "$box/lib/libpq.so"
! configure || fail "a library without its header is accepted"
grep -q 'libpq-dev' "$box/out" || fail "the package with the header is not named"

rm "$box"/lib/*
configure || fail "the cure is not noticed"
! grep -rq "$box/lib" "$box/build/build.ninja" || fail "the build still uses a removed library"

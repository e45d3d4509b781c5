#!/usr/bin/env bash
# abi.sh BUILD: programs that were built with the library of libprocesshub.abi start with that of BUILD, or the sonames
# differ. Compares the functions that are exported, whose names hold the types of their arguments. The layout of
# classes is layout.py's. PH_REWRITE=1 writes libprocesshub.abi anew.
set -euo pipefail
build=$1
released=$(dirname "${BASH_SOURCE[0]}")/libprocesshub.abi now=$build/package/libprocesshub.abi
command -v abidiff >/dev/null || { echo "skipped: no abidiff"; exit 77; }

objcopy --strip-debug "$build/libprocesshub.so" "$now.so"
# Inline functions and variables come and go with the optimiser, those of others with their versions.
abidw --no-corpus-path "$now.so" |
  awk '/<dependency / || /<elf-symbol / && (!/processhub/ || /(weak|unique)-binding/) { next } { print }' >"$now"
[[ -z ${PH_REWRITE:-} ]] || cp "$now" "$released"

soname() { sed -nE "s/^<abi-corpus .* soname='([^']*)'.*/\\1/p" "$1"; }
if [[ $(soname "$now") != "$(soname "$released")" ]]; then
  echo "FAILED: $(soname "$now") is new: PH_REWRITE=1 makes it the one to compare with"
  exit 1
fi
if ! abidiff --no-added-syms "$released" "$now"; then
  echo "FAILED: programs built with $(soname "$released") do not start any more. Raise the version in CMakeLists.txt;" \
    "if that version was never released, PH_REWRITE=1 is enough"
  exit 1
fi

#!/usr/bin/env bash
# debian.sh SOURCE BUILD CPACK VERSION: the Debian packages of what is built: names, contents, what they depend on.
# fresh_root.sh installs them.
set -euo pipefail
source=$1 build=$2 cpack=$3 version=$4
for tool in dpkg-shlibdeps help2man; do
  command -v "$tool" >/dev/null || { echo "skipped: no $tool"; exit 77; }
done
work=$build/package/debian
rm -rf "$work"

fail() { printf 'FAILED: %s\n' "$*" >&2; exit 1; }
"$cpack" --config "$build/CPackConfig.cmake" -B "$work" >"$build/package/cpack.txt" 2>&1 ||
  { cat "$build/package/cpack.txt"; fail cpack; }

soname=$(objdump -p "$build/libprocesshub.so" | awk '$1 == "SONAME" { print $2 }')
library=libprocesshub${soname#libprocesshub.so.}
for package in "$library" libprocesshub-dev processhub; do
  for file in "$work/${package}_${version}_"*.deb "$work/$package-dbgsym_${version}_"*.ddeb; do
    [[ -f $file ]] || fail "there is no $file"
  done
  dpkg-deb -x "$work/${package}_${version}_"*.deb "$work/$package"
done

has() {  # has PACKAGE FILES...
  local package=$1 file
  shift
  for file in "$@"; do [[ -e $work/$package/usr/$file || -L $work/$package/usr/$file ]] || fail "$package has no $file"; done
}
has "$library" "lib/$soname" "lib/processhub-${soname#libprocesshub.so.}/processhub-report"
if [[ ! $(ldd "$build/hubd" | awk '$1 == "libstdc++.so.6" { print $3 }') =~ ^(/usr)?/lib ]]; then
  has "$library" "lib/processhub-${soname#libprocesshub.so.}/libstdc++.so.6"
fi
has libprocesshub-dev include/processhub/processhub.hpp lib/libprocesshub.so lib/libprocesshub_testing.so \
  lib/cmake/processhub/processhub-config.cmake lib/pkgconfig/processhub.pc
has processhub bin/hubd bin/hubctl bin/zmq-monitor share/man/man1/{hubd,hubctl,zmq-monitor}.1 \
  share/processhub/{alerts.yml,dashboard.json} share/doc/processhub/README.md
for file in "$source"/tools/*/*.service; do
  [[ ! -e $file ]] || has processhub "lib/systemd/system/${file##*/}"
done
if compgen -G "$source/tools/*/completion/*" >/dev/null; then
  has processhub share/{bash-completion/completions/hubctl,zsh/vendor-completions/_hubctl,fish/vendor_completions.d/hubctl.fish}
fi
[[ ! -e $work/$library/usr/bin && ! -e $work/$library/usr/include ]] || fail "$library has more than the library"

if readelf -S "$work/$library/usr/lib/$soname" "$work/processhub/usr/bin/hubctl" | grep -F .debug_info; then
  fail "the packages are not stripped"
fi
needs() {
  dpkg-deb -f "$work/${1}_${version}_"*.deb Depends | grep -qF "$2" || fail "$1 does not depend on $2"
}
for package in libzmq5 libpq5 libmicrohttpd12 libcurl4; do needs "$library" "$package"; done
needs libprocesshub-dev "$library (= $version)"
needs libprocesshub-dev libmsgpack-cxx-dev
needs processhub "$library (= $version)"
rm -rf "$work"
echo "the packages are complete"

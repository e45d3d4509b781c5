#!/usr/bin/env bash
# Installs GCC 16 and CMake 4.4 from conda-forge on a Debian that has older ones. Run it as root, with micromamba.
# They become the system's default, and every program then loads GCC 16's libstdc++, which is backward compatible.
# The compiler uses the system's C library and Debian's -dev packages.
set -euo pipefail
prefix=/opt/processhub-toolchain
machine=$(uname -m)
platform=linux-${machine/x86_64/64} triple=$machine-conda-linux-gnu

refuse() { printf 'install_toolchain.sh: %s\n' "$1" >&2; exit 3; }
((EUID == 0)) || refuse "run it as root"
command -v micromamba >/dev/null || refuse "micromamba is not on the PATH"

apt-get -q update
DEBIAN_FRONTEND=noninteractive apt-get -y -q install --no-install-recommends ca-certificates libc6-dev binutils

downloads=$(mktemp -d)
trap 'rm -rf "$downloads"' EXIT
create() { micromamba create -y -q -r "$downloads" --override-channels -c conda-forge -p "$prefix/$1" "${@:2}"; }
# The dependencies would add a second C library, for which Debian's libraries are not built.
create gcc --no-deps {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_"$platform"=16 {libgcc,libstdcxx,libgomp,libsanitizer}=16 \
  {binutils,ld}_impl_"$platform"
create cmake cmake=4.4
# Otherwise each program, also in a package, would have this folder in its run path.
sed -i 's/ %{!static:-rpath [^}]*}//' "$prefix/gcc/lib/gcc/$triple"/16*/specs

for names in gcc:gcc cc:gcc g++:g++ c++:g++; do
  rm -f "/usr/local/bin/${names%:*}" # it may be a link to another compiler
  printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$prefix/gcc/bin/$triple-${names#*:}" >"/usr/local/bin/${names%:*}"
  chmod +x "/usr/local/bin/${names%:*}"
done
for name in gcov gcc-ar gcc-nm gcc-ranlib; do ln -sf "$prefix/gcc/bin/$triple-$name" "/usr/local/bin/$name"; done
ln -sf "$prefix"/cmake/bin/{cmake,ctest,cpack} /usr/local/bin

echo "$prefix/gcc/lib" >/etc/ld.so.conf.d/00-processhub-toolchain.conf
ldconfig

# clang finds only the system's libstdc++ by itself.
mkdir -p /usr/lib/llvm-22/bin
[[ $machine == x86_64 ]] && vendor=pc || vendor=unknown
printf -- '--gcc-install-dir=%s\n' "$prefix/gcc/lib/gcc/$triple"/16* >"/usr/lib/llvm-22/bin/$machine-$vendor-linux-gnu.cfg"

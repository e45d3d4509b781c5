#!/usr/bin/env bash
# readme_commands.sh BASE WORK: installs the toolchain in a copy of the fresh Debian BASE, and runs the README's two
# commands. Then it makes the packages there, and runs them in a second copy. As root. A later run keeps the first copy,
# with its compiler cache.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
base=$(realpath "$1") work=$(realpath -m "$2")
root=$work/developer

mkdir -p "$work"
[[ -d $root ]] || cp -a "$base" "$root"
mkdir -p "$root/src"
find "$root/src" -mindepth 1 -maxdepth 1 ! -name build -exec rm -rf {} +
git -C "$here/../.." ls-files -z | tar -C "$here/../.." --null -T - -c | tar -C "$root/src" -x

# The mounts and processes end with it.
# shellcheck disable=SC2016
unshare --mount --pid --fork --kill-child --mount-proc="$root/proc" \
  sh -ec 'mount --rbind /dev "$0/dev"; mount --rbind /sys "$0/sys"; exec chroot "$0" "$@"' "$root" \
  env -i -C /src HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 \
  bash -c 'tools/packaging/install_toolchain.sh && tools/dev demo && PH_NO_SKIPS=ON tools/dev test && tools/dev package' </dev/null

rm -rf "$work/operator"
cp -a "$base" "$work/operator"
bash "$here/fresh_root.sh" "$root/src/build/release/packages" "$work/operator"

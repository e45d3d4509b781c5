#!/usr/bin/env bash
# with_aarch64.sh SYSROOT COMMAND...
# Runs COMMAND where the kernel starts aarch64 programs in qemu-user: the tests of hosts start their own program again.
set -euo pipefail
export QEMU_LD_PREFIX=$1
shift
if "$QEMU_LD_PREFIX/lib/ld-linux-aarch64.so.1" --version >/dev/null 2>&1; then exec "$@"; fi

# A user namespace has its own table of binary formats, so the machine's table is not changed.
# The pattern is the ELF magic number, and the machine type at offset 18.
any='\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00'
format=":aarch64:M::\x7fELF$any\xb7\x00:\xff\xff\xff\xff$any\xff\xff:$(command -v qemu-aarch64):OP"
# shellcheck disable=SC2016 # for the inner shell
exec unshare --map-root-user --mount bash -ec '
  mount -t binfmt_misc none /proc/sys/fs/binfmt_misc ||
    { echo "the tests for aarch64 need Linux 6.7 or later, or the package qemu-user-binfmt" >&2; exit 3; }
  printf %s "$0" >/proc/sys/fs/binfmt_misc/register
  # This root lacks the rights that the tests expect of root, so they run as an ordinary user.
  exec unshare --map-user=1000 --map-group=1000 "$@"' "$format" "$@"

#!/usr/bin/env bash
# fresh_debian.sh ROOT [CODENAME]: the smallest Debian, by default of this machine's release, unless ROOT exists.
# As root, with debootstrap. Takes it from where this machine's apt does. For install_toolchain.sh, it also gets this
# machine's micromamba and local certificate authorities.
set -euo pipefail
root=$1
[[ ! -d $root ]] || exit 0
micromamba=$(command -v micromamba) || { echo "a fresh Debian needs micromamba for its compiler" >&2; exit 3; }
printf '\n-- a fresh Debian in %s\n' "$root"
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
mirror=$(apt-get indextargets --format '$(REPO_URI)' "Codename: $release" | head -1)
mkdir -p "$(dirname "$root")"
debootstrap --variant=minbase "${2:-$release}" "$root.new" "$mirror"
cp "$micromamba" "$root.new/usr/bin"
[[ ! -d /usr/local/share/ca-certificates ]] || cp -r /usr/local/share/ca-certificates "$root.new/usr/local/share"
mv "$root.new" "$root"

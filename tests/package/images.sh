#!/usr/bin/env bash
# images.sh BASE WORK: builds the images of tools/packaging/Dockerfile on the fresh Debian BASE, and uses them as the
# manual says. As root, with buildah, which needs no engine. A later run keeps the layers.
set -euo pipefail
source=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
base=$(realpath "$1") work=$(realpath -m "$2")
export BUILDAH_ISOLATION=chroot

step() { printf '\n-- %s\n' "$*"; }
storage=(--storage-driver vfs --root "$work/storage" --runroot "$work/run")
buildah() { command buildah "${storage[@]}" "$@"; }
build() { buildah build --layers --pull-never "$@"; }
run() {  # run IMAGE COMMAND...: in a network of its own
  unshare --net sh -c 'ip link set lo up && exec buildah "$@"' - "${storage[@]}" \
    run "$(buildah from --pull-never "localhost/$1")" -- "${@:2}" </dev/null
}
trap 'buildah rm --all >/dev/null' EXIT

step "the base image"
if ! buildah images localhost/base &>/dev/null; then
  container=$(buildah from scratch)
  buildah add --quiet "$container" "$base" /
  buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin "$container"
  buildah commit --quiet "$container" base
fi

step "the images"
ours=(--build-arg BASE=localhost/base --build-arg MICROMAMBA=localhost/base -f "$source/tools/packaging/Dockerfile")
build "${ours[@]}" --target sdk -t processhub-sdk "$source"
build "${ours[@]}" -t processhub "$source"

step "the demo"
run processhub-sdk tools/dev demo

step "an image with another plugin, from the manual"
mkdir -p "$work/shop"
cp "$source"/examples/counter/*pp "$work/shop"
sed -n '/^```dockerfile$/,/^```$/{/^```/d;p}' "$source/docs/operations/containers.md" >"$work/shop/Dockerfile"
build -t shop "$work/shop"

step "a node of each image, without root"
# shellcheck disable=SC2016
node='[[ $(id -u) != 0 ]] && ! command -v g++ || exit 1
hubd --name a --listen tcp://127.0.0.1:7001 --plugin "$0" & trap "kill $!" EXIT
hubctl start c --type counter && [[ $(hubctl call c add "{\"by\": 2}") == *2* ]] && zmq-monitor doctor && command -v curl'
run processhub bash -c "$node" /usr/lib/processhub/libcounter.so
run shop bash -c "$node" /usr/lib/processhub/libshop.so
printf '\nthe images run the demo and a node\n'

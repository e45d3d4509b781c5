#!/usr/bin/env bash
# fresh_root.sh PACKAGES ROOT: installs what `tools/dev package` wrote into a fresh Debian and runs a cluster there,
# by the command lines of the unit file, and the demo.
# As root, with debootstrap. ROOT is made if it does not exist.
set -euo pipefail
packages=$(realpath "$1") root=$(realpath -m "$2")

bash "$(dirname "${BASH_SOURCE[0]}")/fresh_debian.sh" "$root"
rm -rf "$root/packages"
mkdir "$root/packages"
cp "$packages"/*.deb "$root/packages"
rm -f "$root"/packages/*-dbgsym_*
cp "$(dirname "${BASH_SOURCE[0]}")/../../tools/packaging/install_toolchain.sh" "$root/packages"

# Its processes end with it.
unshare --mount --pid --fork --kill-child --mount-proc="$root/proc" chroot "$root" bash -euo pipefail -s <<'END'
export DEBIAN_FRONTEND=noninteractive LC_ALL=C PATH=/usr/local/bin:/usr/sbin:/usr/bin
step() { printf '\n-- %s\n' "$*"; }
fail() { printf 'FAILED: %s\n' "$*" >&2; exit 1; }
a=tcp://127.0.0.1:7001 b=tcp://127.0.0.1:7101 c=tcp://127.0.0.1:7201

step "install"
apt-get -q update >/dev/null
apt-get -y -q -o Dpkg::Use-Pty=0 install --no-install-recommends /packages/*.deb pkg-config </dev/null >/packages/apt.log ||
  { tail -30 /packages/apt.log; fail "apt-get install"; }
hubd --version

step "plugins and a program, built with libprocesshub-dev"
ln -sfn /proc/self/fd /dev/fd
/packages/install_toolchain.sh </dev/null >/packages/toolchain.log
examples=/usr/share/doc/processhub/examples
mkdir -p /opt/shop /etc/processhub && cd /opt/shop
compile() { g++ -std=c++23 "$@" $(pkg-config --cflags --libs processhub); }
compile -shared -fPIC "$examples/counter/plugin.cpp" -o libcounter.so
compile -shared -fPIC $(ls "$examples"/wordcount/*.cpp | grep -v main.cpp) -o libwordcount.so
compile $(ls "$examples"/wordcount/*.cpp | grep -v plugin.cpp) -o example_wordcount -Wl,-rpath,"$(echo /usr/lib/processhub-*)"

step "three nodes, as the unit file runs them, without the compiler's libraries"
rm -r /opt/processhub-toolchain && ldconfig
unit() { sed -n "s/%i/${2:-}/; s/^$1=//p" "$(dpkg -L processhub | grep 'processhub@.service$')"; }
user=$(unit User)
id "$user" 2>/dev/null || useradd --system "$user"
as_service="setpriv --reuid $user --regid $user --clear-groups --no-new-privs env -C $(unit WorkingDirectory)"
declare -A pid
for name in a b c; do
  printf 'name = %s\nlisten = %s\nseed = %s\nplugin = /opt/shop/libcounter.so\n[hub]\nid = shop\n' \
    "$name" "${!name}" "$a" >"/etc/processhub/$name.ini"
  $as_service $(unit ExecStart "$name") &
  pid[$name]=$!
done
timeout 60 bash -c "until [[ \$(hubctl --connect $c nodes | grep -cw up) == 3 ]]; do :; done" || fail "the nodes do not meet"
$as_service MAINPID="${pid[b]}" sh -ec "$(unit ExecReload b)" || fail "reload"
hubctl --connect "$a" wait --stable
hubctl --connect "$a" nodes
hubctl --connect "$a" start c --count 10 --type counter
[[ $(hubctl --connect "$b" call c-0 add '{"by": 2}') == *2* ]] || fail "the call has no answer"
kill "${pid[a]}"
wait "${pid[a]}" || fail "node a ended with $?"
[[ $(hubctl --connect "$b" list --json | grep -o '"c-[0-9]"' | sort -u | wc -l) == 10 ]] || fail "children are missing on b"
for name in b c; do
  kill "${pid[$name]}"
  wait "${pid[$name]}" || fail "node $name ended with $?"
done

step "the demo"
ln -sf /usr/bin/hubd /usr/bin/hubctl .
bash "$examples/wordcount/demo.sh" . </dev/null
printf '\nthe installed packages run a cluster\n'
END

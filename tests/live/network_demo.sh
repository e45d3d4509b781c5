#!/usr/bin/env bash
# network_demo.sh BUILD_DIR: the demo of examples/wordcount on a network as people have it. Each node has a network namespace of its own
# and listens on all addresses; they find each other by one name that stands for all of them; and a firewall lets through
# the two documented ports alone. Exit code 77: this machine does not allow it.
set -euo pipefail

build=$(cd "${1:?usage: network_demo.sh BUILD_DIR}" && pwd)
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
nodes=5
lab=phlive-$$-demo # tests/live/support/net_lab.cpp removes what is left of a dead process

skip() { echo "skipped: $1"; exit 77; }
[[ $(id -u) == 0 ]] || skip "this machine allows network namespaces only to root"
command -v ip >/dev/null || skip "there is no program ip (package iproute2)"

work=$(mktemp -d)
clean_up() {
  local i
  for i in $(seq 0 $nodes); do ip netns del "$lab-$i" 2>/dev/null || true; done
  rm -rf "$work"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# Others reach ports 7001 and 7002, and nothing else. (Packets to an address of the machine itself pass.)
firewall() {
  ip -n "$1" rule add pref 100 ipproto tcp dport 7001-7002 lookup main
  ip -n "$1" rule add pref 101 ipproto tcp sport 7001-7002 lookup main
  ip -n "$1" rule add pref 102 ipproto tcp blackhole
}

ip netns add "$lab-0" 2>/dev/null || skip "this machine allows no network namespaces"
ip -n "$lab-0" link add bridge0 type bridge
ip -n "$lab-0" addr add 10.78.0.254/24 dev bridge0
ip -n "$lab-0" link set bridge0 up
ip -n "$lab-0" link set lo up
echo '127.0.0.1 localhost' >"$work/hosts"
for i in $(seq 1 $nodes); do
  ip netns add "$lab-$i"
  ip -n "$lab-0" link add "port$i" type veth peer name eth0 netns "$lab-$i"
  ip -n "$lab-0" link set "port$i" master bridge0 up
  ip -n "$lab-$i" addr add "10.78.0.$i/24" dev eth0
  ip -n "$lab-$i" link set eth0 up
  ip -n "$lab-$i" link set lo up
  firewall "$lab-$i" 2>/dev/null || skip "this machine has no rules by port"
  echo "10.78.0.$i hubs" >>"$work/hosts"
done

# The programs as the demo calls them, each in its place.
mkdir "$work/bin"
ln -s "$build/libwordcount.so" "$work/bin/"
for program in hubctl example_wordcount; do
  printf '#!/bin/sh\nexec nsenter --net=/run/netns/%s %s "$@"\n' "$lab-0" "$build/$program" >"$work/bin/$program"
done
cat >"$work/bin/hubd" <<END
#!/usr/bin/env bash
n=\$(basename "\$2" .ini)
n=\${n#node-}
exec unshare -m sh -c 'mount --bind "\$0" /etc/hosts && exec "\$@"' "$work/hosts" nsenter --net="/run/netns/$lab-\$n" "$build/hubd" "\$@" \\
  --listen tcp://0.0.0.0:7001 --pub_listen tcp://0.0.0.0:7002 --advertise "tcp://10.78.0.\$n:7001" --insecure true --seed tcp://hubs:7001
END
chmod +x "$work"/bin/*

PH_DEMO_SLICES=${PH_DEMO_SLICES:-8} PH_DEMO_COUNTERS=${PH_DEMO_COUNTERS:-8} bash "$here/../../examples/wordcount/demo.sh" "$work/bin"

#!/usr/bin/env bash
# gateway_load.sh BUILD_DIR [RUNS]: wrk against the gateway and against a bare handler of the same HTTP library, in turns.
# Prints the requests a second of each run, and their ratio.
set -euo pipefail
build=$(cd "${1:?usage: gateway_load.sh BUILD_DIR [RUNS]}" && pwd)
work=$(mktemp -d)
"$build/hubd" --listen tcp://127.0.0.1:0 --plugin "$build/libcounter.so" --gateway 127.0.0.1:0 --gateway_rate 0 >"$work/address" 2>"$work/log" &
node=$!
trap 'kill "$node"; wait "$node"; rm -r "$work"' EXIT
coproc bare { exec "$build/peer-http"; }
read -r bare_port <&"${bare[0]}"
until [[ -s $work/address ]] && grep -q 'gateway: http' "$work/log"; do kill -0 "$node" && sleep 0.1; done
gateway=$(sed -n 's/.*gateway: http/http/p' "$work/log")
"$build/hubctl" --connect "$(cat "$work/address")" start c --type counter >/dev/null
printf '%s\n' 'wrk.method = "POST"' "wrk.body = '{\"by\": 1}'" >"$work/post.lua"

rate() {
  wrk --threads 1 --connections 64 --duration 3s --script "$work/post.lua" "$1/v1/call/c/add" |
    awk '/Non-2xx|Socket errors/ { print >"/dev/stderr"; failed = 1 } /^Requests\/sec/ { print $2 } END { exit failed }'
}
echo "bare gateway ratio"
for ((run = 0; run < ${2:-5}; ++run)); do
  floor=$(rate "http://127.0.0.1:$bare_port")
  own=$(rate "$gateway")
  awk -v floor="$floor" -v own="$own" 'BEGIN { printf "%.0f %.0f %.2f\n", floor, own, own / floor }'
done

#!/usr/bin/env bash
# optional_libraries.sh BUILD: libpq, libmicrohttpd and libcurl are loaded only when they are configured, and the error
# for a missing one names its package.
set -euo pipefail
build=$1
box=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$box"' EXIT
fail() { printf 'FAILED: %s\n' "$*" >&2; exit 1; }

# The loader finds these empty files first.
touch "$box"/{libpq.so.5,libmicrohttpd.so.12,libcurl.so.4}
export LD_LIBRARY_PATH=$box

node=("$build/hubd" --listen tcp://127.0.0.1:0)
coproc { exec "${node[@]}" --store "sqlite:$box/db"; }
read -rt 20 address <&"${COPROC[0]}" || fail "a node does not start without the optional libraries"
"$build/hubctl" --connect "$address" wait --stable
"$build/zmq-monitor" --connect "$address" views

refuses() {  # refuses TEXT COMMAND...
  local said state=0
  said=$(timeout 20 "${@:2}" 2>&1) || state=$?
  [[ $state == [12] && $said == *"$1"* ]] || fail "${*:2} ended with $state, and did not say '$1': $said"
}
for check in '' --check; do
  refuses 'store: install the package libpq5' "${node[@]}" $check --store "postgresql:///db?host=$box"
  refuses 'gateway: install the package libmicrohttpd12' "${node[@]}" $check --gateway 127.0.0.1:0
  refuses 'metrics: install the package libmicrohttpd12' "${node[@]}" $check --metrics 127.0.0.1:0
  refuses 'otlp_endpoint: install the package libcurl4' "${node[@]}" $check --otlp_endpoint "${address/tcp/http}"
done
refuses 'web: install the package libmicrohttpd12' "$build/zmq-monitor" --connect "$address" web --listen 127.0.0.1:0

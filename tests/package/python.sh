#!/usr/bin/env bash
# python.sh SOURCE BUILD: pip installs the Python client from a git URL, with Debian's own packages and without a
# network; then it is used at a node of BUILD.
set -euo pipefail
source=$1 build=$2
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
python=/usr/bin/python3 # another one need not have Debian's packages
{ "$python" -c 'import msgpack, setuptools, wheel, zmq' && "$python" -m pip --version; } >/dev/null || { echo "skipped: no Python packages"; exit 77; }

work=$build/package/python
rm -rf "$work"
mkdir -p "$work"
bash "$here/make_repository.sh" "$source" "$work/processhub.git"
"$python" -m pip install -q --no-index --no-build-isolation --root-user-action=ignore --prefix "$work/installed" \
  "git+file://$work/processhub.git@main#subdirectory=tools/python"
module=$(find "$work/installed" -name processhub)
cd "$work"
export PYTHONPATH=${module%/*}
if "$python" -c 'import mypy' 2>/dev/null; then
  "$python" -m mypy -c 'import processhub, processhub_shared; reveal_type(processhub.Client("").call_raw("c", "m"))' |
    tee /dev/stderr | grep -c 'builtins.bytes\|^Success' | grep -qx 2 || { echo "FAILED: mypy sees no hints"; exit 1; }
fi
"$python" -B -m processhub.host --help >/dev/null
"$python" -B "$source/examples/tally/tally_test.py"
exec "$python" -B "$here/python_client_test.py" "$build"

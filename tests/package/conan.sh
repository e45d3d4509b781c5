#!/usr/bin/env bash
# conan.sh CONAN WORK: creates the Conan package without a remote, with this system's libraries in place of Conan's.
# Then it builds and runs the outside project against that package.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
conan=$1 work=$(realpath -m "$2")
export CONAN_HOME=$work/home

rm -rf "$work" && mkdir -p "$work"
cd "$work" # Conan adds a CMakeUserPresets.json to a current folder that has a CMakeLists.txt
"$conan" profile detect
echo 'compiler: {gcc: {version: ["16"]}}' >"$CONAN_HOME/settings_user.yml" # Conan 2.26 does not know it
version=$("$conan" inspect "$here/../../tools/packaging" | sed -n 's/^version: //p')
{
  printf 'include(default)\n[settings]\ncompiler.cppstd=23\n[conf]\ntools.cmake.cmaketoolchain:generator=Ninja\n[platform_requires]\n'
  grep -oP "'\K[\w-]+/\[>=[\d.]+" "$here/../../tools/packaging/conanfile.py" | sed 's/\[>=//'
} >"$work/system"
"$conan" create "$here/../../tools/packaging" --no-remote --profile "$work/system"

"$conan" install --requires "processhub/$version" --no-remote --profile "$work/system" -g CMakeToolchain -g CMakeDeps -of "$work/generated"
cmake -G Ninja -S "$here/consumer" -B "$work/consumer" --toolchain "$work/generated/conan_toolchain.cmake" \
  -DCMAKE_BUILD_TYPE=Release -DWANTED_VERSION="$version"
cmake --build "$work/consumer"
grep -q "^processhub_DIR:PATH=$CONAN_HOME/" "$work/consumer/CMakeCache.txt"
[[ $("$work/consumer/consumer") == "processhub runs outside its tree" ]]
[[ $("$work/consumer/worker_test") == "a worker is tested outside the tree" ]]
printf '\nan outside project runs with the Conan package\n'

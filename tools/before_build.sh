#!/usr/bin/env bash
# Checks the arguments of a build, and readies its folder: tools/before_build.sh FOLDER JOBS. Runs in the checkout's root.
set -euo pipefail
folder=$1
jobs=$2

if [[ ! $jobs =~ ^([1-9][0-9]*)?$ ]]; then
    echo "make: JOBS is \"$jobs\". It must be the number of compilers, from 1 on" >&2
    exit 2
fi
for name in CXX CXXFLAGS; do
    [[ -z ${!name:-} ]] || echo "make: $name has no effect. CMakePresets.json chooses the compiler and its flags" >&2
done
# CMake refuses the cache of a checkout that was moved or copied.
cache=$folder/CMakeCache.txt
if [[ -f $cache && ! $(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$cache") -ef . ]]; then
    rm -rf "${folder:?}"/{CMakeCache.txt,CMakeFiles}
fi

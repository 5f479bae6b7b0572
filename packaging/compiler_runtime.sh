#!/usr/bin/env bash
# Prints those of the libraries that are GCC's runtime and of no Debian package: packaging/compiler_runtime.sh LIBRARY...
# A GCC that is newer than the system's has such libraries. The machine that gets our package may lack them.
set -euo pipefail

for library in "$@"; do
    [[ ${library##*/} == @(libstdc++|libgcc_s).so.* ]] || continue
    dpkg -S "$library" &>/dev/null || dpkg -S "$(realpath "$library")" &>/dev/null || echo "$library"
done

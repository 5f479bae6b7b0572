#!/usr/bin/env bash
# Prints those of the libraries that are GCC's runtime and of no Debian package: packaging/compiler_runtime.sh LIBRARY...
# A GCC that is newer than the system's has such libraries. The machine that gets our package may lack them.
set -euo pipefail

for library in "$@"; do
    [[ ${library##*/} == @(libstdc++|libgcc_s).so.* ]] || continue
    # A link of Debian may lead to a newer file. Debian 12 lists some files of /usr/lib under /lib.
    file=$(realpath "$library")
    dpkg -S "$file" &>/dev/null || dpkg -S "${file#/usr}" &>/dev/null || echo "$library"
done

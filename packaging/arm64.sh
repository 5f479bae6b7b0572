#!/usr/bin/env bash
# Cross-compiles the last commit for arm64 and packs it as tar.sh does: packaging/arm64.sh SYSTEM FOLDER JOBS. Prints the
# archive's path. Needs root and micromamba. The cross compiler and the libraries of arm64 go into a Debian 12 in the
# folder SYSTEM, and not onto this machine.
# With the further word `image` it packs as image.sh does.
set -euo pipefail
system=${1:?say in which folder the Debian 12 is}
folder=${2:?say where to write the archive}
jobs=${3:?say how many files to compile at a time}
inside=("$(dirname "$0")/../tools/in_system.sh" bookworm "$system")

"${inside[@]}" make build-arm64 JOBS="$jobs" >&2
archive=$("${inside[@]}" "packaging/${4:-tar}.sh" build/arm64/kontiki build/packages)
mkdir -p "$folder"
mv "$system$archive" "$folder/"
cp -r "$system${archive%/*}/symbols" "$folder/"
realpath "$folder/${archive##*/}"

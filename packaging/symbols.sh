#!/usr/bin/env bash
# Keeps the symbols of a binary that is packed without them, since a tuned build cannot be repeated:
#
#   [OBJCOPY=program] packaging/symbols.sh BINARY FOLDER
#
# The file lies in FOLDER/symbols, where gdb looks for it by the build id of the binary.
set -euo pipefail
binary=${1:?say which binary}
id=$(LC_ALL=C readelf -n "$binary" | sed -n 's/^ *Build ID: //p')
[[ -n $id ]] || { echo "symbols.sh: $binary has no build id; link it with -Wl,--build-id" >&2; exit 1; }
file=${2:?say into which folder}/symbols/.build-id/${id:0:2}/${id:2}.debug
mkdir -p "${file%/*}"
"${OBJCOPY:-objcopy}" --only-keep-debug "$binary" "$file"
chmod 644 "$file"

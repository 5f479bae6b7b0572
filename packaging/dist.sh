#!/usr/bin/env bash
# Writes all files of a release with their checksums: packaging/dist.sh BINARY SYSTEM FOLDER JOBS. It replaces
# FOLDER/VERSION, and only when all files are made. SYSTEM and JOBS are those of arm64.sh.
set -euo pipefail
binary=$(realpath "${1:?say which binary}")
system=$(realpath -m "${2:?say in which folder the Debian 12 is}")
folder=$(realpath -m "${3:?say where to write the release}")
jobs=${4:?say how many files to compile at a time}
cd "$(dirname "$0")"

version=$("$binary" --version | cut -d ' ' -f 2)
mkdir -p "$folder"
work=$(mktemp -d -p "$folder")
trap 'rm -rf "$work"' EXIT
release=$work/$version
{
    for kind in deb tar image; do "./$kind.sh" "$binary" "$release"; done
    for kind in tar image; do ./arm64.sh "$system" "$release" "$jobs" "$kind"; done
    ../tools/libraries.sh pack "$release"
} >/dev/null
# Helm's usual name for the archive is taken by npm's.
tar --owner=0 --group=0 --sort=name --transform 's/^chart/kontiki/' -czf "$release/kontiki-chart-$version.tgz" chart
(cd "$release" && sha256sum kontiki* >SHA256SUMS)
rm -rf "${folder:?}/${version:?}"
mv "$release" "$folder/"
ls -d "$folder/$version"/*

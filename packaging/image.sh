#!/usr/bin/env bash
# Makes a container image of a binary that was built: packaging/image.sh BINARY FOLDER. Prints the path of an archive for
# `docker load` and `podman load`. It runs the last stage of the Dockerfile, so it needs no daemon and no base image.
set -euo pipefail
binary=$(realpath "${1:?say which binary}")
mkdir -p "${2:?say where to write the image}"
folder=$(realpath "$2")
cd "$(dirname "$0")"

work=$(mktemp -d)
builder() {
    buildah --root "$work/store" --runroot "$work/run" --storage-driver vfs "$@"
}
# buildah removes its own files first: without root, some of them belong to a subordinate user id.
trap 'builder rm --all >/dev/null; rm -rf "$work"' EXIT

./image_files.sh "$binary" "$work/files"
IFS=- read -r _ version _ processor < <(basename "$work"/files/*.tar.xz .tar.xz)
architecture=amd64 suffix=
[[ $processor == x86_64 ]] || architecture=arm64 suffix=-arm64
sed -n '/^FROM scratch/,$ { s|--from=build ||; s|/image/||; p }' ../Dockerfile >"$work/files/Dockerfile"
builder build --quiet --format docker --layers=false --isolation chroot --arch "$architecture" \
    --tag "docker-archive:$work/image.tar:localhost/kontiki:$version" "$work/files" >/dev/null
image=$folder/kontiki-$version-image$suffix.tar
mv "$work/image.tar" "$image"
cp -r "$work/files/symbols" "$folder/"
echo "$image"

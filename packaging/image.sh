#!/usr/bin/env bash
# Makes a container image of a binary that was built: packaging/image.sh BINARY FOLDER. Prints the path of an archive for
# `docker load` and `podman load`. It needs no daemon and no base image: it holds the tar's files, and BusyBox for the
# health check and the chart's scripts.
set -euo pipefail
binary=$(realpath "${1:?say which binary}")
mkdir -p "${2:?say where to write the image}"
folder=$(realpath "$2")
cd "$(dirname "$0")"
umask 022

work=$(mktemp -d)
builder() {
    buildah --root "$work/store" --runroot "$work/run" --storage-driver vfs "$@"
}
# buildah removes its own files first: without root, some of them belong to a subordinate user id.
trap 'builder rm --all >/dev/null; rm -rf "$work"' EXIT
root=$work/root
user=10001
version=$("$binary" --version | cut -d ' ' -f 2)

mkdir -p "$root"/{bin,dev,proc,etc/kontiki,opt/kontiki,var/lib} "$work/data"
packed=$(XZ_OPT=-0 ./tar.sh "$binary" "$work")
tar -C "$root/opt/kontiki" --strip-components=1 -xf "$packed" --wildcards '*/kontiki' '*/lib' '*/licenses'
ln -s /opt/kontiki/kontiki "$root/bin/kontiki"

busybox=$(command -v busybox)
install -m 755 "$busybox" "$root/bin/busybox"
install -m 644 /usr/share/doc/busybox*/copyright "$root/opt/kontiki/licenses/busybox"
for library in $(ldd "$busybox" 2>/dev/null | grep -o '/[^ ]*'); do install -D "$library" "$root$library"; done
for applet in $(busybox --list | grep -vx busybox); do ln -s busybox "$root/bin/$applet"; done

# For the HTTPS of an identity provider.
install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
install -m 644 /usr/share/doc/ca-certificates/copyright "$root/opt/kontiki/licenses/ca-certificates"

echo "kontiki:x:$user:$user::/var/lib/kontiki:/bin/sh" >"$root/etc/passwd"
echo "kontiki:x:$user:" >"$root/etc/group"
printf '%s\n' 'kafka: 0.0.0.0:9092' 'advertised: localhost:9092' 'http: 0.0.0.0:9094' >"$root/etc/kontiki/kontiki.yaml"

container=$(builder from --format docker scratch)
builder copy --quiet "$container" "$root" /
builder copy --quiet --chown "$user:$user" "$container" "$work/data" /var/lib/kontiki
builder config --user "$user:$user" --env PATH=/bin --env KONTIKI_DATA=/var/lib/kontiki \
    --volume /var/lib/kontiki --port 9092 --port 9093 --port 9094 \
    --entrypoint '["kontiki"]' --cmd 'server --config /etc/kontiki/kontiki.yaml' \
    --healthcheck 'CMD wget -q -Y off -O /dev/null http://127.0.0.1:9094/ready' \
    --healthcheck-interval 5s --healthcheck-timeout 5s --healthcheck-start-period 5m \
    --label org.opencontainers.image.title=Kontiki --label "org.opencontainers.image.version=$version" "$container"
builder commit --quiet --format docker "$container" "docker-archive:$work/image.tar:localhost/kontiki:$version" >/dev/null
image=$folder/kontiki-$version-image.tar
mv "$work/image.tar" "$image"
./symbols.sh "$binary" "$folder"
echo "$image"

#!/usr/bin/env bash
# Writes the files of the container image into a new folder: packaging/image_files.sh BINARY FOLDER. The last stage of the
# Dockerfile takes them: the tar's files, and BusyBox for the health check and the chart's scripts. A binary for another
# processor needs the tools that tar.sh names, and busybox-static of that processor.
set -euo pipefail
binary=$(realpath "${1:?say which binary}")
umask 022
mkdir "${2:?say where to write the files}"
folder=$(realpath "$2")
cd "$(dirname "$0")"
root=$folder/root
user=10001

mkdir -p "$root"/{bin,dev,proc,etc/kontiki,opt/kontiki,var/lib} "$folder"/state/{kontiki,kontiki-backups}
packed=$(XZ_OPT=-0 ./tar.sh "$binary" "$folder")
tar -C "$root/opt/kontiki" --strip-components=1 -xf "$packed" --wildcards '*/kontiki' '*/lib' '*/licenses'
ln -s /opt/kontiki/kontiki "$root/bin/kontiki"

processor=$(basename "${packed##*-}" .tar.xz)
emulator=()
[[ $processor == "$(uname -m)" ]] || emulator=("qemu-$processor")
busybox=$(command -v busybox)
install -m 755 "$busybox" "$root/bin/busybox"
install -m 644 /usr/share/doc/busybox*/copyright "$root/opt/kontiki/licenses/busybox"
for library in $(ldd "$busybox" 2>/dev/null | grep -o '/[^ ]*'); do install -D "$library" "$root$library"; done
applets=$("${emulator[@]}" "$busybox" --list | grep -vx busybox)
for applet in $applets; do ln -s busybox "$root/bin/$applet"; done

# For the HTTPS of an identity provider.
install -D -m 644 /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/ca-certificates.crt"
install -m 644 /usr/share/doc/ca-certificates/copyright "$root/opt/kontiki/licenses/ca-certificates"

echo "kontiki:x:$user:$user::/var/lib/kontiki:/bin/sh" >"$root/etc/passwd"
echo "kontiki:x:$user:" >"$root/etc/group"
printf '%s\n' 'kafka: 0.0.0.0:9092' 'advertised: localhost:9092' 'http: 0.0.0.0:9094' >"$root/etc/kontiki/kontiki.yaml"

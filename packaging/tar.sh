#!/usr/bin/env bash
# Packs a binary that was built with its libraries, the C library and the loader, so that it runs on any Linux of the same
# processor from where it is unpacked: packaging/tar.sh BINARY FOLDER. Prints the archive's path.
# A binary for another processor needs qemu-user, and Debian's libraries and binutils for that processor.
set -euo pipefail
binary=$(realpath "${1:?say which binary}")
mkdir -p "${2:?say where to write the archive}"
folder=$(realpath "$2")
cd "$(dirname "$0")"

# Old time zones make schedules come at wrong hours. The list has the oldest release that may be packed, and the newest that apt knows.
packed_zones=$(sed -n '1s/^# version //p' /usr/share/zoneinfo/tzdata.zi)
for wanted in 2026e $(LC_ALL=C apt-cache policy tzdata | sed -n 's/^ *Candidate: \([0-9]\{4\}[a-z]*\).*/\1/p'); do
    dpkg --compare-versions "$packed_zones" ge "$wanted" || {
        echo "tar.sh: this machine's tzdata $packed_zones is older than $wanted; as root, run: apt-get update && apt-get install tzdata" >&2
        exit 1
    }
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
loader=$(readelf -p .interp "$binary" | grep -o '/.*')
processor=$(sed 's/.*ld-linux-\(.*\)\.so.*/\1/; s/-/_/' <<<"$loader")
emulator=()
[[ $processor == "$(uname -m)" ]] || emulator=("qemu-$processor")
name=kontiki-$("${emulator[@]}" "$binary" --version | cut -d ' ' -f 2)-linux-$processor
root=$work/$name
STRIP=$processor-linux-gnu-strip ./strip.sh "$binary" "$root/lib/kontiki"
install -D -m 644 ../LICENSE "$root/licenses/kontiki"
install -m 644 README.txt kontiki.yaml kontiki.service sysusers.conf "$root/"
sed -i 's|@bin@|/opt/kontiki|; s|@etc@|/etc/kontiki|' "$root/kontiki.service"
EMULATOR=${emulator[*]} python3 -B help_pages.py "$binary" man >"$root/kontiki.1"
chmod 644 "$root/kontiki.1"

# Each library under the name by which it is looked for, and the licence of its package.
needed=$("${emulator[@]}" "$loader" --list "$binary")
mapfile -t libraries < <(sed -n 's/.* => \(\/[^ ]*\) .*/\1/p' <<<"$needed")
install -m 755 "$loader" "${libraries[@]}" "$root/lib/"
owners() {
    # Debian 13 diverts the loader, and dpkg tells of that before it names the package.
    LC_ALL=C dpkg -S "$@" | grep -v '^diversion by '
}
mapfile -t resolved < <(realpath "$loader" "${libraries[@]}")
known=$(owners "$loader" "${libraries[@]}" "${resolved[@]}" 2>/dev/null || true)
for library in "$loader" "${libraries[@]}"; do
    if [[ -n $(./compiler_runtime.sh "$library") ]]; then
        "$processor-linux-gnu-strip" "$root/lib/${library##*/}"
        # All versions of GCC's runtime have the same licence.
        install -m 644 /usr/share/doc/libstdc++6/copyright "$root/licenses/libstdc++6"
        continue
    fi
    package=$(grep -F -m 1 ": $library" <<<"$known" || grep -F -m 1 ": $(realpath "$library")" <<<"$known") || {
        echo "tar.sh: $library is of no Debian package, so its licence is not known" >&2
        exit 1
    }
    package=${package%%:*}
    install -m 644 "/usr/share/doc/$package/copyright" "$root/licenses/$package"
done

# The time zones of schedules. The program takes them unless the system has newer ones. localtime is a link to this machine's zone.
mkdir "$root/lib/zoneinfo"
cp -rL /usr/share/zoneinfo/[[:upper:]]* "$root/lib/zoneinfo/"
echo "# version $packed_zones" >"$root/lib/zoneinfo/tzdata.zi"
install -m 644 /usr/share/doc/tzdata/copyright "$root/licenses/tzdata"

cat >"$root/kontiki" <<END
#!/bin/sh
# Runs Kontiki with the libraries beside it, whatever the system has.
here=\$(dirname "\$(readlink -f "\$0")")
exec "\$here/lib/${loader##*/}" --inhibit-cache --library-path "\$here/lib" --argv0 kontiki "\$here/lib/kontiki" "\$@"
END
chmod 755 "$root/kontiki"
tar -C "$work" --owner=0 --group=0 --sort=name -cJf "$folder/$name.tar.xz" "$name"
OBJCOPY=$processor-linux-gnu-objcopy ./symbols.sh "$binary" "$folder"
echo "$folder/$name.tar.xz"

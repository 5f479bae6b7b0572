#!/usr/bin/env bash
# Runs a command in a bare system of its own, in a clone of this checkout's last commit. Needs root and debootstrap.
#
#   tools/in_system.sh SUITE FOLDER COMMAND...     for example: tools/in_system.sh trixie build/trixie make test
#
# SUITE is bookworm (Debian 12), trixie (Debian 13) or noble (Ubuntu 24.04). The first run makes the system in FOLDER, and later
# runs reuse its packages and builds. The clone is FOLDER/source. MIRROR is the URL of the archive, and Ubuntu needs it.
# The system gets this machine's micromamba, with which setup.sh fetches GCC and CMake there.
# All mounts end with the command, so FOLDER can be deleted like any other.
set -euo pipefail
suite=${1:?say which suite: bookworm, trixie or noble}
root=$(realpath -m "${2:?say in which folder the system is}")
shift 2
: "${1:?say which command to run}"
checkout=$(cd "$(dirname "$0")/.." && pwd)

fail() {
    echo "in_system.sh: $*" >&2
    exit 2
}

# The system becomes the root of its mount namespace. After a plain chroot, the kernel refuses user namespaces to the tests.
# shellcheck disable=SC2016
enter() {
    unshare --mount sh -ec '
        mount --bind "$0" "$0"
        cd "$0"
        mount -t proc proc proc
        mount --rbind /dev dev
        mount --rbind /sys sys
        mount --move . /
        exec chroot . env -i -C /source HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 "$@"' "$root" "$@"
}

bootstrap() {
    unshare --mount debootstrap --variant=minbase --include=make --force-check-gpg "$@" >&2
}

[[ $EUID -eq 0 ]] || fail "debootstrap and chroot need root"
if [[ ! -d $root/source/.git ]]; then
    [[ ! -e $root || -z $(ls -A "$root") ]] || fail "$root holds files, but no finished system: name a new folder"
    case $suite in
        bookworm | trixie) bootstrap "$suite" "$root" ${MIRROR:+"$MIRROR"} ;;
        noble)
            [[ -n ${MIRROR:-} ]] || fail "set MIRROR to the URL of an Ubuntu archive, and install the package ubuntu-keyring"
            # All Ubuntu releases share the script gutsy. Newer versions of clang come with the updates.
            bootstrap --components=main,universe "$suite" "$root" "$MIRROR" gutsy
            echo "deb $MIRROR $suite-updates main universe" >>"$root/etc/apt/sources.list"
            ;;
        *) fail "the suite must be bookworm, trixie or noble, not '$suite'" ;;
    esac
    git init -q "$root/source"
fi
grep -qx "VERSION_CODENAME=$suite" "$root/usr/lib/os-release" || fail "$root holds another system than $suite"
cp /etc/hosts /etc/resolv.conf "$root/etc/"
# A proxy in front of the downloads may need this machine's own certificates.
[[ ! -d /usr/local/share/ca-certificates ]] || cp -rL /usr/local/share/ca-certificates "$root/usr/local/share/"
if micromamba=$(command -v micromamba); then install "$micromamba" "$root/usr/local/bin/"; fi
git -C "$root/source" fetch -q --update-shallow "$checkout" HEAD
git -C "$root/source" checkout -qf --detach FETCH_HEAD
enter "$@"

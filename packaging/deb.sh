#!/usr/bin/env bash
# Makes a Debian package of a binary that was built: packaging/deb.sh BINARY FOLDER. Prints the package's path.
# $DEBEMAIL is the address of its maintainer. The default is one that takes no mail.
set -euo pipefail
binary=$(realpath "${1:?say which binary}")
mkdir -p "${2:?say where to write the package}"
folder=$(realpath "$2")
cd "$(dirname "$0")"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
root=$work/root
./install.sh "$binary" /usr "$root"
mv "$root/usr/share/zsh/site-functions" "$root/usr/share/zsh/vendor-completions"
install -D -m 755 debian/restart-when-spared "$root/usr/lib/kontiki/restart-when-spared"
install -D -m 755 -t "$root/DEBIAN" debian/postinst debian/prerm debian/postrm
echo /etc/kontiki/kontiki.yaml >"$root/DEBIAN/conffiles"

# The libraries that the binary needs and does not bring, as packages of the system that built it.
mkdir "$work/debian"
printf 'Source: kontiki\n\nPackage: kontiki\nArchitecture: any\n' >"$work/debian/control"
libraries=$(cd "$work" && dpkg-shlibdeps -O "$root/usr/bin/kontiki" | sed -n 's/^shlibs:Depends=//p')
[[ -n $libraries ]] || { echo "deb.sh: dpkg-shlibdeps names no libraries" >&2; exit 1; }

# Every commit is newer than those before it. The system is named because its libraries differ from those of the next.
version=$("$binary" --version | cut -d ' ' -f 2)
commit=$(TZ=UTC git log -1 --abbrev=10 --date=format-local:%Y%m%d%H%M%S --format=+%cd.%h 2>/dev/null || true)
# shellcheck disable=SC1091
version=$version$commit~$(. /etc/os-release && echo "$ID$VERSION_ID")
architecture=$(dpkg --print-architecture)
maintainer="The Kontiki developers <${DEBEMAIL:-maintainer@kontiki.example}>"
gzip -9n >"$root/usr/share/doc/kontiki/changelog.gz" <<END
kontiki ($version) unstable; urgency=medium

  * Built from the source of this version. Its git history lists the changes.

 -- $maintainer  $(git log -1 --format=%cD 2>/dev/null || date -R)
END
chmod 644 "$root/usr/share/doc/kontiki/changelog.gz"
cat >"$root/DEBIAN/control" <<END
Package: kontiki
Version: $version
Architecture: $architecture
Maintainer: $maintainer
Section: net
Priority: optional
Installed-Size: $(du -sk --exclude=DEBIAN "$root" | cut -f 1)
Depends: $libraries, tzdata, systemd | systemd-standalone-sysusers | systemd-sysusers
Description: durable, distributed message queue
 Kafka clients connect to it as they are. An acknowledged message is on the
 disks of a majority of its replicas. One program, without a JVM or ZooKeeper.
END
package=$folder/kontiki_${version}_$architecture.deb
dpkg-deb --root-owner-group -Zxz --build "$root" "$package" >/dev/null
./symbols.sh "$binary" "$folder"
echo "$package"

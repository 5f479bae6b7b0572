#!/usr/bin/env bash
# Installs a binary that was built, without debug information, with all that belongs to it:
#
#   packaging/install.sh BINARY PREFIX [DESTDIR]
#
# PREFIX is where it will be used, DESTDIR a folder that stands for / until then.
set -euo pipefail
binary=$(realpath "${1:?say which binary}")
prefix=${2:?say where to: a prefix, such as /usr/local}
root=${3:+$(realpath -m "$3")}
cd "$(dirname "$0")"

[[ $prefix == /* ]] || {
    echo "install.sh: PREFIX must begin with /, not be '$prefix'" >&2
    exit 2
}
etc=/etc/kontiki
[[ $prefix == /usr || $prefix == /usr/local ]] || etc=$prefix/etc/kontiki

to=$root$prefix
./strip.sh "$binary" "$to/bin/kontiki"
# The copy brings the runtime of a newer GCC. Debian's C++ libraries then use that one too.
mapfile -t loaded < <(ldd "$binary" | sed -n 's/.* => \(\/[^ ]*\) .*/\1/p')
runtime=$(./compiler_runtime.sh "${loaded[@]}")
if [[ -n $runtime ]]; then
    xargs -d '\n' install -D -m 644 -s -t "$to/lib/kontiki" <<<"$runtime"
    patchelf --set-rpath "$prefix/lib/kontiki" "$to/bin/kontiki"
fi

page() {
    mkdir -p "$(dirname "$2")"
    python3 -B help_pages.py "$binary" "$1" >"$2"
    chmod 644 "$2"
}
page man "$to/share/man/man1/kontiki.1"
gzip -9nf "$to/share/man/man1/kontiki.1"
page bash "$to/share/bash-completion/completions/kontiki"
page zsh "$to/share/zsh/site-functions/_kontiki"
install -D -m 644 sysusers.conf "$to/lib/sysusers.d/kontiki.conf"
install -D -m 644 copyright "$to/share/doc/kontiki/copyright"
unit=$to/lib/systemd/system/kontiki.service
install -D -m 644 kontiki.service "$unit"
sed -i "s|@bin@|$prefix/bin|; s|@etc@|$etc|" "$unit"
# Settings that are there already are the user's.
[[ -e $root$etc/kontiki.yaml ]] || install -D -m 644 kontiki.yaml "$root$etc/kontiki.yaml"

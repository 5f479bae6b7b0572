#!/usr/bin/env bash
# Kontiki needs GCC 16 and CMake 4.4, which Debian 12 and 13 lack. If PATH lacks them too, this takes conda-forge's.
#
#   tools/toolchain.sh folder          prints the folder of their commands, which the Makefile puts first in PATH
#   tools/toolchain.sh check [arm64]   fails, and says what to install, if a tool is missing and nothing can fetch it
#   tools/toolchain.sh install [arm64] fetches the missing ones
#
# With arm64, the compiler is the cross compiler. conda-forge's newest may be GCC 15.
set -euo pipefail
home=${XDG_CACHE_HOME:-$HOME/.cache}/kontiki/toolchain
PATH=$home/bin:$PATH
action=${1:?say folder, check or install}
if [[ $action == folder ]]; then
    echo "$home/bin"
    exit
fi

processor=$(uname -m) compiler=g++ gcc_version=16 wanted_gcc='=16'
if [[ ${2:-} == arm64 ]]; then
    processor=aarch64 compiler=aarch64-linux-gnu-g++ gcc_version=15 wanted_gcc='>=15,<17'
fi
cmake_version=4.4

# is_at_least VERSION COMMAND...: whether the first number that the command prints is that version or a later one.
is_at_least() {
    local found
    found=$("${@:2}" 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)+') || return 1
    printf '%s\n' "$1" "${found%%$'\n'*}" | sort --version-sort --check=quiet
}
has_gcc() { is_at_least "$gcc_version" "$compiler" -dumpfullversion; }
has_cmake() { is_at_least "$cmake_version" cmake --version; }

missing=()
has_gcc || missing+=("GCC $gcc_version (as $compiler)")
has_cmake || missing+=("CMake $cmake_version")
[[ ${#missing[@]} -gt 0 ]] || exit 0
names="${missing[0]}${missing[1]:+ and ${missing[1]}}"

conda=$(command -v micromamba || command -v conda) || {
    cat >&2 <<END
setup.sh: Kontiki needs $names. Do one of these:
  - Put that version, or a later one, first in PATH.
  - Install micromamba or conda, and run this command again. It then takes the tools from conda-forge, into $home.
  - Build in a container instead: docker compose up
END
    exit 1
}
[[ $action == install ]] || exit 0

fetch() {
    local prefix=$1
    shift
    rm -rf "$prefix"
    "$conda" create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@" >&2 || {
        echo "setup.sh: ${conda##*/} could not fetch $names (its error is above). Install that version yourself." >&2
        exit 1
    }
}

# The compiler must use Debian's libraries, so it comes without conda-forge's own C library, zlib and zstd.
fetch_gcc() {
    local prefix=$home/gcc-$processor target=linux-${processor/x86_64/64} system=$processor-linux-gnu
    local packages=("binutils_impl_$target" "ld_impl_$target" libgcc libstdcxx libgomp) name
    for name in gcc_impl gxx_impl libgcc-devel libstdcxx-devel; do packages+=("${name}_$target$wanted_gcc"); done
    fetch "$prefix" --no-deps "${packages[@]}"
    cat >"$home/$compiler.new" <<END
#!/bin/sh
exec "$prefix/bin/$processor-conda-linux-gnu-g++" --sysroot=/ -B/usr/lib/$system -idirafter /usr/include/$system "\$@"
END
    chmod 755 "$home/$compiler.new"
    mv "$home/$compiler.new" "$home/bin/$compiler"
}

fetch_cmake() {
    fetch "$home/cmake" "cmake=$cmake_version"
    ln -sf "$home"/cmake/bin/{cmake,ctest} "$home/bin/"
}

mkdir -p "$home/bin"
# A second setup that runs at the same time waits for the first one.
exec 9>"$home/lock"
flock 9
echo "setup.sh: fetching $names from conda-forge into $home"
has_gcc || fetch_gcc
has_cmake || fetch_cmake

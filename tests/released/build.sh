#!/usr/bin/env bash
# Builds a released version once: tests/released/build.sh b2995b6 makes build/released/b2995b6/kontiki.
# With --quick before the version, the folder is b2995b6-quick and nothing is optimised. That suits tests, not benchmarks.
set -euo pipefail
cd "$(dirname "$0")/../.."

suffix=
# The released versions were written for Debian's GCC, and some stop at a warning of a newer one.
options=(-DCMAKE_CXX_COMPILER=/usr/bin/g++)
if [[ ${1:-} == --quick ]]; then
    shift
    suffix=-quick
    # The last -O counts, so this one stands behind the flags of each file.
    options=(-DCMAKE_CXX_COMPILER=clang++-22
        "-DCMAKE_CXX_COMPILE_OBJECT=<CMAKE_CXX_COMPILER> <DEFINES> <INCLUDES> <FLAGS> -O0 -o <OBJECT> -c <SOURCE>")
fi
version=${1:?say which version: a commit}
folder=build/released/$version$suffix
if [[ -x $folder/kontiki ]]; then
    exit 0
fi
git rev-parse -q --verify "$version^{commit}" >/dev/null || {
    echo "build.sh: this clone does not have the commit $version; fetch the whole history (git fetch --unshallow)" >&2
    exit 1
}
mkdir -p "$folder"
source=$PWD/$folder/source
git worktree remove --force "$source" 2>/dev/null || rm -rf "$source"
trap 'git worktree remove --force "$source"' EXIT
git worktree add -q --detach "$source" "$version"
cmake -S "$source" --preset release --log-level=WARNING "${options[@]}" >/dev/null
cmake --build "$source/build/release" -j "${JOBS:-$(tools/compilers.sh)}" --target kontiki
mv "$source/build/release/kontiki" "$folder/"

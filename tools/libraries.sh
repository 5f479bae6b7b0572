#!/usr/bin/env bash
# Builds the libraries of clients/.
#   tools/libraries.sh compile        clients/typescript/dist, unless it is up to date
#   tools/libraries.sh pack <folder>  the wheel and the npm archive
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")

compile() (
    cd "$root/clients/typescript"
    exec 8<tsconfig.json
    flock 8  # several tests may start together
    "$root/tests/console/_install.sh" "$PWD"
    sources=$(find src tsconfig.json build.mjs -type f -exec sha256sum {} + | sort)
    stamp=node_modules/compiled.txt
    if [[ ! -d dist || ! -f $stamp || $(<"$stamp") != "$sources" ]]; then
        rm -rf dist "$stamp"
        npm run --silent build
        echo "$sources" >"$stamp"
    fi
)

# It packs copies, because setuptools leaves files beside the sources. Debian's Python has the tools, so pip fetches none.
pack() {
    mkdir -p "$1"
    target=$(realpath "$1")
    copies=$(mktemp -d)
    trap 'rm -rf "$copies"' EXIT
    compile
    mkdir "$copies"/{python,typescript}
    cp -r "$root"/LICENSE "$root"/clients/python/{README.md,pyproject.toml,kontiki} "$copies/python"
    cp -r "$root"/LICENSE "$root"/clients/typescript/{README.md,package.json,dist} "$copies/typescript"
    /usr/bin/python3 -m pip wheel --quiet --no-index --no-build-isolation --wheel-dir "$target" "$copies/python"
    (cd "$copies/typescript" && npm pack --loglevel=error --pack-destination "$target" >/dev/null)
    version=$(jq -r .version "$copies/typescript/package.json")
    ls "$1/kontiki-$version-py3-none-any.whl" "$1/kontiki-$version.tgz"
}

case "${1:-} $#" in
    "compile 1") compile ;;
    "pack 2") pack "$2" ;;
    *)
        echo "libraries.sh: say 'compile', or 'pack FOLDER'" >&2
        exit 2
        ;;
esac

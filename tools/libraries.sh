#!/usr/bin/env bash
# Builds the libraries of clients/.
#   tools/libraries.sh compile        clients/typescript/dist, unless it is up to date
#   tools/libraries.sh wheel <folder> only the wheel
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

# It packs copies, because setuptools leaves files beside the sources. pip fetches setuptools from PyPI.
wheel() {
    mkdir -p "$1"
    target=$(realpath "$1")
    copies=$(mktemp -d)
    trap 'rm -rf "$copies"' EXIT
    mkdir "$copies"/{python,typescript}
    cp "$root"/LICENSE "$root"/clients/pyproject.toml "$copies"
    cp -r "$root"/clients/python/{README.md,kontiki} "$copies/python"
    python3 -m pip wheel --quiet --wheel-dir "$target" "$copies"
}

pack() {
    wheel "$1"
    compile
    cp -r "$root"/LICENSE "$root"/clients/typescript/{README.md,package.json,dist} "$copies/typescript"
    (cd "$copies/typescript" && npm pack --loglevel=error --pack-destination "$target" >/dev/null)
    version=$(jq -r .version "$copies/typescript/package.json")
    ls "$1/kontiki_queue-$version-py3-none-any.whl" "$1/kontiki-$version.tgz"
}

case "${1:-} $#" in
    "compile 1") compile ;;
    "wheel 2") wheel "$2" ;;
    "pack 2") pack "$2" ;;
    *)
        echo "libraries.sh: say 'compile', 'wheel FOLDER' or 'pack FOLDER'" >&2
        exit 2
        ;;
esac

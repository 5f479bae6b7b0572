#!/usr/bin/env bash
# Lints Python with flake8, and with mypy what is no test; shell with shellcheck; the console with prettier, tsc and eslint;
# Go with gofmt, go vet and staticcheck. Any finding fails.
#   tools/lint.sh              all files but those in tools/lint_exempt.txt, which are older than this check
#   tools/lint.sh <file>...    just these Python files and shell scripts
#   tools/lint.sh console      just the console and its tests; a further --write formats them
#   tools/lint.sh libraries    just those for Python and TypeScript; `npm run format` in clients/typescript/lint formats that library
#   tools/lint.sh go           just the library for Go, its example and its tests
set -euo pipefail
cd "$(dirname "$0")/.."

# The types of the API come from its OpenAPI file, so tsc notices a field that the console reads and the broker lacks.
lint_console() {
    local programs=tests/console/node_modules/.bin
    local scripts=(src/console/*.js tests/console/*.js tests/console/tasks/*.js bench/*.js)
    tests/console/_install.sh &&
        $programs/prettier --log-level warn --print-width 120 --object-wrap collapse "${1:---check}" "${scripts[@]}" &&
        $programs/openapi-typescript src/console/openapi.json --root-types --root-types-no-schema-prefix \
            -o build/console/api.d.ts >/dev/null &&
        $programs/tsc -p tests/console &&
        $programs/eslint --max-warnings 0 -c tests/console/eslint.config.js "${scripts[@]}"
}

# The types of Django and OpenTelemetry come from PyPI, with a mypy that can read them.
lint_libraries() {
    flake8 --max-line-length 120 clients/python/{kontiki,examples} &&
        "$(python3 -B tools/framework_python.py)" -m mypy --strict --cache-dir build/mypy-strict \
            clients/python/{kontiki,examples} &&
        tools/libraries.sh compile &&
        tests/console/_install.sh clients/typescript/lint &&
        npm run --silent --prefix clients/typescript/lint lint &&
        clients/typescript/lint/node_modules/.bin/eslint --no-config-lookup --rule '{no-unused-vars: 2, eqeqeq: 2}' \
            tests/process/{_libraries,_node_workers}/*.mjs tests/ecosystem/node/*.{mjs,cjs} \
            tests/ecosystem/applications/*.mjs clients/typescript/build.mjs
}

# Some scripts have no suffix, such as those of the Debian package.
is_shell() {
    [[ $1 == *.sh ]] || { [[ -f $1 && ${1##*/} != *.* ]] && head -n 1 "$1" | grep -qE '^#!.*\b(ba)?sh\b'; }
}

if [[ ${1:-} == console ]]; then
    lint_console "${2:-}"
    exit
fi

if [[ ${1:-} == libraries ]]; then
    lint_libraries
    exit
fi

[[ ${1:-} != go ]] || exec tools/go.sh lint

code=0
wanted=("$@")
if [[ $# -eq 0 ]]; then
    lint_console || code=1
    lint_libraries || code=1
    tools/go.sh lint || code=1
    mapfile -t wanted < <(git ls-files --cached --others --exclude-standard | grep -vxFf tools/lint_exempt.txt || true)
fi
files=()
scripts=()
for file in "${wanted[@]}"; do
    if is_shell "$file"; then
        scripts+=("$file")
    elif [[ $file == *.py || $# -gt 0 ]]; then
        files+=("$file")
    fi
done

[[ ${#scripts[@]} -eq 0 ]] || shellcheck --external-sources "${scripts[@]}" || code=1
[[ ${#files[@]} -gt 0 ]] || exit "$code"
flake8 --max-line-length 120 "${files[@]}" || code=1
mapfile -t typed < <(printf '%s\n' "${files[@]}" | grep -vE '^(tests|clients)/|_test\.py$' || true)
if [[ ${#typed[@]} -gt 0 ]]; then
    mypy --disallow-untyped-defs --ignore-missing-imports --follow-imports=silent --namespace-packages \
        --explicit-package-bases --cache-dir build/mypy "${typed[@]}" || code=1
fi
exit "$code"

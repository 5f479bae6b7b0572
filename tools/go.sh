#!/usr/bin/env bash
# Checks and builds the Go code of the library in clients/go.
#   tools/go.sh lint           gofmt, go vet and staticcheck. It fetches staticcheck and OpenTelemetry
#   tools/go.sh application    build/go/application, which plays the situations of tests/process/_libraries
set -euo pipefail
cd "$(dirname "$0")/.."

command -v go >/dev/null || {
    echo "go.sh: the library for Go needs Go 1.27; install it, and put it on the PATH" >&2
    exit 1
}
built=$PWD/build/go
modules=(clients/go clients/go/examples/tracing tests/process/_libraries/go bench/go)

lint() {
    local module code=0
    gofmt -l "${modules[@]}" | sed 's/$/: run gofmt -w/' | (! grep .) || code=1
    go -C tools/staticcheck build -o "$built/staticcheck" honnef.co/go/tools/cmd/staticcheck
    for module in "${modules[@]}"; do
        # With -race they share the compiled standard library with the tests.
        (cd "$module" && go vet -race ./... && GOFLAGS=-race "$built/staticcheck" -checks all ./...) || code=1
    done
    return "$code"
}

# Go's cache leaves a program alone that is up to date. The lock is for the tests that start together.
application() {
    mkdir -p "$built"
    flock "$built" go -C tests/process/_libraries/go build -race -buildvcs=false -o "$built/application" .
}

case "${1:-} $#" in
    "lint 1" | "application 1") "$1" ;;
    *)
        echo "go.sh: say 'lint' or 'application'" >&2
        exit 2
        ;;
esac

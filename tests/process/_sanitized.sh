#!/usr/bin/env bash
# Runs a test, and fails if a sanitizer has reported anything in any of its processes. The test itself may not notice
# that a broker has ended.
set -euo pipefail
reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
export ASAN_OPTIONS="log_path=$reports/report" UBSAN_OPTIONS="log_path=$reports/report:print_stacktrace=1"
export TSAN_OPTIONS="log_path=$reports/report"

code=0
"$@" || code=$?
if compgen -G "$reports/report.*" >/dev/null; then
    head -n 120 "$reports"/report.*
    exit 1
fi
exit "$code"

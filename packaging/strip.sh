#!/usr/bin/env bash
# Copies a binary that was built here, without debug information and without the name of this checkout:
#
#   [STRIP=program] packaging/strip.sh BINARY COPY
#
# A failed CHECK names its source file with the whole path. Slashes take the place of the checkout's, so that no byte moves.
# The copy does not look for libraries in the compiler's folder either.
set -euo pipefail
install -D -m 755 -s --strip-program="${STRIP:-strip}" "${1:?say which binary}" "${2:?say where to copy it}"
patchelf --remove-rpath "$2"
CHECKOUT=$(cd "$(dirname "$0")/.." && pwd -P)/ perl -0777 -pi -e 's{\Q$ENV{CHECKOUT}\E}{"/" x length $&}ge' "$2"

#!/usr/bin/env bash
# Runs clang-tidy with the checks of .clang-tidy; any finding fails.
#   tools/run_tidy.sh all              every .cc of src/; of the others those that tools/lint_exempt.txt does not list
#   tools/run_tidy.sh changed [rev]    those that differ from rev (HEAD), new ones included, and a user of each such header
#   tools/run_tidy.sh <file.cc>...     just these
# MINUTES (30) bounds the whole run, JOBS (all cores) how many run at once.
set -euo pipefail
cd "$(dirname "$0")/.."

# A build directory of clang, configured and never built. Each module is one batch, so names that clash show here.
folder=build/tidy
batch=1000
[[ ${1:-all} == @(all|changed) ]] || batch=1
mkdir -p build
flock "$folder.lock" cmake --preset debug -B "$folder" --log-level=WARNING -DKONTIKI_BATCH="$batch" \
    -DKONTIKI_SANITIZE= -DCMAKE_CXX_FLAGS= >/dev/null

unlisted() {
    grep -vxFf tools/lint_exempt.txt || true
}

changed_since() {
    git diff --name-only --diff-filter=d "$1" -- '*.cc' '*.h'
    git ls-files --others --exclude-standard -- '*.cc' '*.h'
}

# Prints the file itself, or for a header a .cc file that includes it.
source_with() {
    local users
    if [[ -f ${1%.*}.cc ]]; then
        echo "${1%.*}.cc"
    else
        users=$(git grep --untracked -lF -e "#include \"${1#*/}\"" -e "#include \"${1##*/}\"" -- '*.cc' '*.h' | unlisted)
        [[ -z $users ]] || source_with "$(grep -m 1 '\.cc$' <<<"$users" || head -n 1 <<<"$users")"
    fi
}

# Sets `files` to the sources of the list $1, as they are compiled. The others leave their batches; CMake writes the
# batches anew each time.
choose_files() {
    local file rest
    files=()
    while read -r file; do
        if [[ $file == "$folder"/batches/* ]]; then
            rest=$(cut -d '"' -f 2 "$file" | grep -xFf "$1") || continue
            sed 's/.*/#include "&"/' <<<"$rest" >"$file"
        else
            grep -qxF "$file" "$1" || continue
        fi
        files+=("$file")
    done < <(sed -n "s|^ *\"file\": \"$PWD/\(.*\)\",\?$|\1|p" "$folder/compile_commands.json" | sort -u)
}

case "${1:-all}" in
    all)
        git ls-files --cached --others --exclude-standard -- '*.cc' | unlisted >"$folder/chosen.txt"
        choose_files "$folder/chosen.txt"
        ;;
    changed)
        git rev-parse -q --verify "${2:-HEAD}^{commit}" >/dev/null || {
            echo "clang-tidy: this clone lacks the commit $2. Run 'git fetch --unshallow', or 'make release-check ONLY=tidy'" >&2
            exit 1
        }
        changed_since "${2:-HEAD}" | unlisted | while read -r file; do source_with "$file"; done |
            unlisted >"$folder/chosen.txt"
        choose_files "$folder/chosen.txt"
        ;;
    *)
        files=("$@")
        ;;
esac
if [[ ${#files[@]} -eq 0 ]]; then
    echo "clang-tidy: no files to look at"
    exit 0
fi

# Huge pages save time here as they do for the compiler (cmake/KontikiCompiler.cmake).
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864
code=0
timeout "${MINUTES:-30}m" python3 -B tools/clang_tidy.py "$folder" "${JOBS:-$(tools/compilers.sh)}" "${files[@]}" \
    2> >(grep -v 'warnings\? generated' >&2) || code=$?
if [[ $code -eq 124 ]]; then
    echo "clang-tidy: not done after ${MINUTES:-30} minutes; look for the slow file, or raise MINUTES" >&2
elif [[ $code -ne 0 ]]; then
    echo "clang-tidy: findings in the files above" >&2
else
    echo "clang-tidy: no findings"
fi
exit "$code"

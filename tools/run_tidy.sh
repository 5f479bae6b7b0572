#!/usr/bin/env bash
# Runs clang-tidy with the checks of .clang-tidy; any finding fails.
#   tools/run_tidy.sh all              every .cc of src/; of the others those that tools/lint_exempt.txt does not list
#   tools/run_tidy.sh changed [rev]    those that differ from rev (HEAD), new ones included
#   tools/run_tidy.sh <file.cc>...     just these
# MINUTES (30) bounds the whole run, JOBS (all cores) how many run at once.
set -euo pipefail
cd "$(dirname "$0")/.."

# A build directory of clang, configured and never built. Each module is one batch, so names that clash show here.
folder=build/tidy
batch=1000
[[ ${1:-all} == all ]] || batch=1
mkdir -p build
flock "$folder.lock" cmake --preset debug -B "$folder" --log-level=WARNING -DKONTIKI_BATCH="$batch" \
    -DKONTIKI_SANITIZE= -DCMAKE_CXX_FLAGS= >/dev/null

unlisted() {
    grep -vxFf tools/lint_exempt.txt || true
}

case "${1:-all}" in
    all)
        # The files as they are compiled. The exempt ones leave their batches; CMake writes those anew each time.
        files=()
        while read -r file; do
            [[ $file != "$folder"/@(commit|console_files).cc ]] || continue  # the build writes them
            if [[ $file == "$folder"/batches/* ]]; then
                rest=$(cut -d '"' -f 2 "$file" | unlisted)
                [[ -n $rest ]] || continue
                sed 's/.*/#include "&"/' <<<"$rest" >"$file"
            fi
            files+=("$file")
        done < <(sed -n "s|^ *\"file\": \"$PWD/\(.*\)\",\?$|\1|p" "$folder/compile_commands.json" | unlisted)
        ;;
    changed)
        mapfile -t files < <({ git diff --name-only --diff-filter=d "${2:-HEAD}" -- '*.cc'
            git ls-files --others --exclude-standard -- '*.cc'; } | sort -u | unlisted)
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
timeout "${MINUTES:-30}m" python3 -B tools/clang_tidy.py "$folder" "${JOBS:-$(nproc)}" "${files[@]}" \
    2> >(grep -v 'warnings\? generated' >&2) || code=$?
if [[ $code -eq 124 ]]; then
    echo "clang-tidy: not done after ${MINUTES:-30} minutes; look for the slow file, or raise MINUTES" >&2
elif [[ $code -ne 0 ]]; then
    echo "clang-tidy: findings in the files above" >&2
else
    echo "clang-tidy: no findings"
fi
exit "$code"

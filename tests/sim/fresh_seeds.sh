#!/usr/bin/env bash
# Runs $SEEDS (60) seeds of the simulator that the hash of the commit's tree chooses: tests/sim/fresh_seeds.sh SIMULATOR
# The next commit has other seeds. So a seed that fails is noted outside the clone, and runs again in every clone
# until it passes.
set -euo pipefail
simulator=$(realpath "$1")
cd "$(dirname "$0")"
failed=${XDG_STATE_HOME:-~/.local/state}/kontiki/failing-seeds
mkdir -p "$failed"

# The limit counts processor time, so a busy machine gives the same result.
run_seed() {
    set -o pipefail
    if prlimit --core=0 --cpu=300 "$simulator" --quiet --seed "$1" | cut -c1-100; then
        rm -f "$failed/$1"
        return
    fi
    touch "$failed/$1"
    echo "seed $1 failed or hung. Repeat it with 'make sim SEED=$1', and mend it with a regression test."
    return 1
}
export -f run_seed
export simulator failed

first=$((16#$(git rev-parse 'HEAD^{tree}' | cut -c1-8) * 1000))
# shellcheck disable=SC2016  # the inner shell expands $0
{ seq "$first" $((first + ${SEEDS:-60} - 1)) && ls "$failed"; } | sort -u |
    xargs -P "$(nproc)" -n 1 bash -c 'run_seed "$0"'

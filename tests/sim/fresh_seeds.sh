#!/usr/bin/env bash
# Runs $SEEDS (60) seeds of the simulator that the hash of the commit's tree chooses: tests/sim/fresh_seeds.sh SIMULATOR
# The next commit has other seeds. So a seed that fails is noted outside the clone, and runs again in every clone
# until tests/sim/seeds.txt has it.
set -euo pipefail
simulator=$(realpath "$1")
cd "$(dirname "$0")"
failed=${XDG_STATE_HOME:-~/.local/state}/kontiki/failed-seeds
mkdir -p "$(dirname "$failed")"
touch "$failed"

# The limit counts processor time, so a busy machine gives the same result.
run_seed() {
    set -o pipefail
    prlimit --core=0 --cpu=300 "$simulator" --quiet --seed "$1" | cut -c1-100 && return
    echo "$1" >>"$failed"
    echo "seed $1 failed or hung. Repeat it with 'make sim SEED=$1', mend it, and add it to tests/sim/seeds.txt."
    return 1
}
export -f run_seed
export simulator failed

first=$((16#$(git rev-parse 'HEAD^{tree}' | cut -c1-8) * 1000))
# shellcheck disable=SC2016  # the inner shell expands $0
comm -23 <(seq "$first" $((first + ${SEEDS:-60} - 1)) | sort -u - "$failed") <(cut -d ' ' -f 1 seeds.txt | sort) |
    xargs -P "$(nproc)" -n 1 bash -c 'run_seed "$0"'

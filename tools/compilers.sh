#!/usr/bin/env bash
# Prints how many compilers may run at once: one for each core, as far as the memory holds them.
# An argument names a folder that stands for the root of /proc and /sys.
set -euo pipefail
root=${1:-}
compiler_bytes=2500000000

bytes=$(($(awk '/^MemTotal:/ { print $2 }' "$root/proc/meminfo") * 1024))
# A container or a unit of systemd may have less than the machine.
limits=("$root"/sys/fs/cgroup/{memory.max,memory/memory.limit_in_bytes})
group=
[[ ! -r $root/proc/self/cgroup ]] || group=$(sed -n 's/^0:://p' "$root/proc/self/cgroup")
while [[ $group == /?* ]]; do
    limits+=("$root/sys/fs/cgroup$group/memory.max")
    group=${group%/*}
done
for file in "${limits[@]}"; do
    [[ -r $file ]] || continue
    limit=$(<"$file")
    if [[ $limit != max ]] && ((limit < bytes)); then bytes=$limit; fi
done

fit=$((bytes / compiler_bytes))
cores=$(nproc)
echo $((fit < 1 ? 1 : fit < cores ? fit : cores))

#!/bin/sh
# Takes brokers out of a cluster: scale-down.sh empty|remove ADDRESS WANTED BEFORE
# Brokers are numbered from 0. There were at least BEFORE of them, and those from WANTED on go.
#   empty    moves their replicas to the other brokers, while they still run
#   remove   also unregisters them, once they have stopped
set -eu
step=$1 address=$2 wanted=$3 before=$4
[ ! -r /etc/kontiki-secret/client.conf ] || export KONTIKI_CLIENT_CONFIG=/etc/kontiki-secret/client.conf

# Repeats, because a topic may be created on those brokers meanwhile.
while :; do
    cluster=$(kontiki cluster --json -b "$address")
    brokers=$(echo "$cluster" | tr '{' '\n' | sed -n 's/^"id":\([0-9]*\),.*"replicas":\([0-9]*\).*/\1 \2/p')
    [ -n "$brokers" ] || { echo "cannot find the brokers in: $cluster" >&2; exit 1; }
    leaving=$(echo "$brokers" | awk -v from="$wanted" '$1 >= from { printf "%s%s", comma, $1; comma = "," }')
    left=$(echo "$brokers" | awk -v from="$wanted" '$1 >= from { sum += $2 } END { print sum + 0 }')
    [ "$left" -gt 0 ] || break
    echo "brokers $leaving still hold $left replicas"
    case $cluster in *'"reassignments":[]'*) kontiki cluster spread --without "$leaving" -b "$address" ;; esac
    sleep 2
done
if [ "$step" = empty ]; then
    # Also brokers that had no replicas must hand over their votes before they stop.
    [ -z "$leaving" ] || kontiki cluster spread --without "$leaving" -b "$address"
    exit 0
fi

not_found=4
id=$wanted
tries=150
while :; do
    code=0
    answer=$(kontiki cluster remove "$id" -b "$address" 2>&1) || code=$?
    [ "$code" -ne $not_found ] || [ "$id" -lt "$before" ] || exit 0
    echo "$answer"
    if [ "$code" -eq 0 ] || [ "$code" -eq $not_found ]; then
        id=$((id + 1))
    else  # its pod may still be stopping
        tries=$((tries - 1))
        [ $tries -gt 0 ] || exit "$code"
        sleep 2
    fi
done

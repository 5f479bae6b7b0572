#!/bin/sh
# Adds a backup to the current folder: backup.sh ADDRESS KEEP
# It keeps the newest KEEP whole backups, and the newest incomplete one.
set -eu
address=$1 keep=$2
[ ! -r /etc/kontiki-secret/client.conf ] || export KONTIKI_CLIENT_CONFIG=/etc/kontiki-secret/client.conf

# Kubernetes can run a job that you start by hand beside a scheduled one. Each run therefore has its own folder.
find . -maxdepth 1 -name 'unfinished-*' -mtime +7 -exec rm -r {} +
folder=$(mktemp -d "unfinished-$(date -u +%Y%m%dT%H%M%SZ)-XXXXXX")
code=0
kontiki backup "$folder/backup" --records -b "$address" || code=$?
case $code in
    0) kind=whole ;;
    6) kind=incomplete keep=1 ;;
    *) rm -r "$folder"; exit "$code" ;;
esac
mv "$folder/backup" "$kind-${folder#unfinished-}"
rmdir "$folder"
printf '%s\n' "$kind"-* | sort -r | tail -n "+$((keep + 1))" | xargs rm -rf
exit "$code"

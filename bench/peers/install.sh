#!/usr/bin/env bash
# Puts a peer that Debian 12 lacks into ~/.cache/kontiki/peers/bin. Needs no root, and changes nothing else.
#   bench/peers/install.sh nats-server      from Debian 14's package
#   bench/peers/install.sh valkey-server    from conda-forge, by micromamba; so are redis-server, postgres and temporal
set -euo pipefail
folder=${XDG_CACHE_HOME:-$HOME/.cache}/kontiki/peers
mkdir -p "$folder/bin"

fail() {
    echo "install.sh: $*" >&2
    exit 1
}

# apt gets lists of its own, from the archive that this system uses.
install_nats() {
    local archive options
    # shellcheck disable=SC2016  # apt expands it
    archive=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    [[ -n $archive ]] || fail "apt knows no archive of Debian. Run apt-get update, or put nats-server 2.15 on the PATH"
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    cd "$scratch"
    mkdir -p lists/partial
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $archive forky main" >sources.list
    options=(-qq -o "Dir::Etc::SourceList=$scratch/sources.list" -o Dir::Etc::SourceParts=-
        -o "Dir::State::Lists=$scratch/lists" -o "Dir::Cache=$scratch" -o Acquire::Languages=none)
    apt-get "${options[@]}" update
    apt-get "${options[@]}" download nats-server/forky
    dpkg-deb -x nats-server_*.deb unpacked
    install unpacked/usr/sbin/nats-server "$folder/bin"
}

install_from_conda() {
    local program=$1 package=$2
    command -v micromamba >/dev/null || fail "install micromamba, or put $program on the PATH"
    micromamba create -q -y -p "$folder/$package" --override-channels -c conda-forge "$package"
    ln -sf "../$package/bin/$program" "$folder/bin"
}

case ${1:-} in
    nats-server) install_nats ;;
    valkey-server | redis-server) install_from_conda "$1" "$1" ;;
    postgres) install_from_conda postgres postgresql ;;
    temporal) install_from_conda temporal temporalio-cli ;;
    *) fail "say which program to install: nats-server, valkey-server, redis-server, postgres or temporal" ;;
esac

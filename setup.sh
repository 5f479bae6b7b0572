#!/usr/bin/env bash
# Installs the Debian packages that Kontiki needs, and only those that are missing, or a newer tzdata to pack. tools/toolchain.sh gets GCC and CMake.
#
#   ./setup.sh build   what compiling and running the broker needs
#   ./setup.sh package what packing and installing it need on top of that
#   ./setup.sh libraries what `make libraries` needs, and no compiler
#   ./setup.sh image   what `make image` needs on top of that
#   ./setup.sh container all that the Dockerfile needs
#   ./setup.sh arm64   the cross compiler and the libraries of arm64; `make tar-arm64` runs this in a system of its own
#   ./setup.sh chroot  what tools/in_system.sh needs to make such a system
#   ./setup.sh deploy  what `make deploy-test` needs on top of the sets test and clients
#   ./setup.sh first-tests what `make test` needs on top of the set build
#   ./setup.sh test    what all tests, sanitizers, fuzzers and linters need on top of that
#   ./setup.sh bench   what `make bench` needs on top of that
#   ./setup.sh clients what the clients of `make clients` need on top of that; npm's own are fetched by it
#
# Does nothing (and needs neither root nor network) when everything is there. In the lists, a|b is whichever of these the
# system has: Debian 12 and 13 do not share a version of Boost that is new enough.
set -euo pipefail

build_packages=(
    ninja-build ccache libc6-dev binutils mold pkg-config git ca-certificates
    "libboost1.81-dev|libboost1.83-dev" libssl-dev libfmt-dev libspdlog-dev libcli11-dev libyaml-cpp-dev
    libisal-dev libjemalloc-dev libxxhash-dev libzstd-dev liblz4-dev libsnappy-dev zlib1g-dev libre2-dev
    librdkafka-dev prometheus-cpp-dev libpugixml-dev libcurl4-openssl-dev liburing-dev libcctz-dev tzdata
    libprotobuf-dev libprotoc-dev
)
package_packages=(
    dpkg-dev patchelf python3 xz-utils
)
image_packages=(
    buildah "busybox|busybox-static" ca-certificates
)
chroot_packages=(
    debootstrap git
)
arm64_packages=(
    binutils-aarch64-linux-gnu qemu-user "${package_packages[@]}" buildah busybox-static:arm64
)
for one in "${build_packages[@]}"; do
    # CLI11 is headers only, and the same package for all processors.
    [[ $one != *-dev || $one == libcli11-dev ]] || one=${one//-dev/-dev:arm64}
    arm64_packages+=("$one")
done
deploy_packages=(
    "${image_packages[@]}" "${chroot_packages[@]}" podman runc socat qemu-user prometheus procps python3-matplotlib python3-yaml
    libestr0 libfastjson4 libivykis0 libjson-c5 libnet1 libwrap0 "libpcre3|libpcre2-8-0"  # of rsyslog and syslog-ng
)
node_packages=()
command -v node >/dev/null || node_packages+=(nodejs)
command -v npm >/dev/null || node_packages+=(npm)
library_packages=(
    python3-pip jq "${node_packages[@]}"
)
first_test_packages=(
    libgtest-dev libgmock-dev python3 python3-markdown-it
    kcat python3-kafka python3-lz4 python3-snappy python3-zstandard python3-confluent-kafka python3-boto3
    curl ca-certificates iproute2 jq openssl
    gcc  # Some tests compile a few lines of C.
    python3-avro python3-requests  # of the tests with schemas
    "${node_packages[@]}"
)
test_packages=(
    "${first_test_packages[@]}" "${library_packages[@]}" libbenchmark-dev
    clang-22 clang-tidy-22 clang-tools-22 clang-format-22 libclang-rt-22-dev
    g++  # Debian's compiler builds the old releases.
    flake8 mypy shellcheck lintian
    "${package_packages[@]}" "systemd-standalone-sysusers|systemd"  # tests install what they make
    postgresql  # of the tests with Django
    chromium python3-jsonschema nginx  # of tests/console
)
bench_packages=(
    python3-matplotlib
    redis-server
    postgresql
    nginx libnginx-mod-http-echo  # They serve the objects of tiered topics.
)
java_packages=()  # for Kafka and its clients, which tools/kafka.py fetches
command -v javac >/dev/null || java_packages+=("openjdk-25-jdk-headless|default-jdk-headless")
command -v mvn >/dev/null || java_packages+=(maven)
bench_packages+=("${java_packages[@]}")
# What some of them start by themselves; the benchmarks start their own.
unwanted_services=(nginx postgresql prometheus redis-server)
client_packages=(
    golang-go golang-github-shopify-sarama-dev golang-github-xdg-go-scram-dev
    awscli python3-celery python3-pycurl  # clients of SQS
    postgresql  # Debezium reads it
    "${java_packages[@]}"
)

fail() {
    echo "setup.sh: $*" >&2
    exit 1
}

case "${1:-}" in
    build) wanted=("${build_packages[@]}") ;;
    package) wanted=("${package_packages[@]}") ;;
    libraries) wanted=("${library_packages[@]}") ;;
    image) wanted=("${image_packages[@]}") ;;
    container) wanted=("${build_packages[@]}" "${package_packages[@]}" make busybox) ;;
    arm64) wanted=("${arm64_packages[@]}") ;;
    chroot) wanted=("${chroot_packages[@]}") ;;
    deploy) wanted=("${deploy_packages[@]}") ;;
    first-tests) wanted=("${first_test_packages[@]}") ;;
    test) wanted=("${test_packages[@]}") ;;
    bench) wanted=("${bench_packages[@]}") ;;
    clients) wanted=("${client_packages[@]}") ;;
    *) fail "say which set to install: './setup.sh build', or package, libraries, image, container, arm64, chroot, first-tests, test, bench, clients or deploy" ;;
esac

# Older systems lack Boost 1.81. Debian's testing has no version.
refuse_old_system() (
    release=${OS_RELEASE:-/etc/os-release}
    [[ -r $release ]] || return 0
    # shellcheck source=/dev/null
    . "$release"
    case "${ID:-} ${VERSION_ID:-} ${UBUNTU_CODENAME:-}" in
        "debian "[89]\ * | "debian 1"[01]\ * | "ubuntu 1"?.* | "ubuntu 2"[0-2].* | *\ bionic | *\ focal | *\ jammy)
            fail "${PRETTY_NAME:-this system} is too old to build Kontiki, which needs Debian 12, Ubuntu 24.04 or newer." \
                "Use the Dockerfile instead: docker build -t kontiki ."
            ;;
    esac
)
[[ $1 == libraries || $1 == chroot ]] || refuse_old_system

command -v dpkg-query >/dev/null ||
    fail "this is not a Debian system; use the Dockerfile, or install the equivalents of: ${wanted[*]}"

is_installed() {
    local package status
    for package in ${1//|/ }; do
        status=$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null || true)
        [[ $status != installed ]] || return 0
    done
    return 1
}

# The check comes before the packages, so a machine that cannot build stays as it is. The download needs their certificates.
toolchain() {
    case $1 in
        build | container) "$(dirname "$0")/tools/toolchain.sh" "$2" ;;
        arm64) "$(dirname "$0")/tools/toolchain.sh" "$2" arm64 ;;
    esac
}
toolchain "$1" check

missing=()
for one in "${wanted[@]}"; do
    is_installed "$one" || missing+=("$one")
done
# The archive and the image bring this machine's time zones, so the sets that pack them upgrade tzdata. They also do so with
# any other package, since only that fetches apt's lists.
has_newer_tzdata() {
    LC_ALL=C apt-cache policy tzdata | awk '/Installed:/ { own = $2 } /Candidate:/ { newest = $2 } END { exit own == newest }'
}
case $1 in
    package | image | container | arm64 | deploy | test)
        if [[ ${#missing[@]} -gt 0 ]] || has_newer_tzdata; then missing+=(tzdata); fi
        ;;
esac
if [[ ${#missing[@]} -eq 0 ]]; then
    toolchain "$1" install
    exit
fi

# Takes of each a|b the first that the package lists have, or a if they have none: then apt names it.
choose() {
    local i package
    for i in "${!missing[@]}"; do
        for package in ${missing[i]//|/ }; do
            if [[ ${missing[i]} == *"|"* ]] && [[ -n $(apt-cache show "$package" 2>/dev/null) ]]; then
                missing[i]=$package
            fi
        done
        missing[i]=${missing[i]%%|*}
    done
}

as_root=()
if [[ $EUID -ne 0 ]]; then
    command -v sudo >/dev/null || {
        choose
        fail "not root and no sudo; as root, run: apt-get install ${missing[*]}"
    }
    as_root=(sudo)
fi

log=$(mktemp)
trap 'rm -f "$log"' EXIT
apt() {
    # A second setup that runs at the same time waits for the first one instead of failing.
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
        apt-get -qq -y -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3 "$@" >>"$log" 2>&1
}

[[ $1 != arm64 ]] || "${as_root[@]}" dpkg --add-architecture arm64
# A foreign package source that does not answer must not stop us if Debian's own does.
apt update || echo "setup.sh: apt-get update had errors, trying to install anyway" >&2
choose
echo "setup.sh: installing ${missing[*]}"
apt install --no-install-recommends "${missing[@]}" || {
    tail -n 20 "$log" >&2
    fail "apt-get could not install: ${missing[*]} (its last lines are above)"
}

toolchain "$1" install

[[ -d /run/systemd/system ]] || exit 0
for service in "${unwanted_services[@]}"; do
    for package in "${missing[@]}"; do
        [[ $package != "$service" ]] || "${as_root[@]}" systemctl disable -q --now "$service" >>"$log" 2>&1 || true
    done
done

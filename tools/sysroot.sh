#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Unpacks this system's packages for another processor, with all that they need, in DIR/root.
#
#   sysroot.sh ARCH DIR PACKAGE...     ARCH is Debian's name, such as arm64
#
# apt fetches them with lists of its own, so nothing is installed, no architecture is added, and no
# root is needed. OFFLINE=1 fetches nothing. Ends with 77 and words where something is missing.
set -eu
arch=$1 dir=$2 root=$2/root
shift 2

missing() {
    echo "$*"
    exit 77
}

private_apt() {
    [ ! -e "$dir/apt/sources.list" ] ||
        set -- -o Dir::Etc::SourceList="$dir/apt/sources.list" -o Dir::Etc::SourceParts=- "$@"
    apt-get -o Dir::State="$dir/apt" -o Dir::State::status="$dir/apt/status" \
        -o Dir::Cache="$dir/apt" -o Dir::Log="$dir/apt" -o APT::Sandbox::User= \
        -o APT::Architecture="$arch" -o APT::Architectures="$arch" -o Acquire::Languages=none \
        -o Acquire::Retries=3 -y --no-install-recommends "$@" </dev/null
}

# Ubuntu has one archive for x86, and another for all other processors.
choose_sources() {
    release=$(sed -n 's/^UBUNTU_CODENAME=//p' /etc/os-release)
    [ -n "$release" ] || return 0
    case $arch in
    amd64 | i386) archive=archive.ubuntu.com/ubuntu ;;
    *) archive=ports.ubuntu.com/ubuntu-ports ;;
    esac
    for suite in "$release" "$release-updates"; do
        echo "deb http://$archive $suite main"
    done >"$dir/apt/sources.list"
}

[ "$(cat "$root/complete" 2>/dev/null)" != "$*" ] || exit 0
[ "${OFFLINE:-0}" != 1 ] || missing "libraries for $arch are not here, and OFFLINE=1"
command -v apt-get >/dev/null || missing "the libraries for $arch come by apt-get, which is missing"
rm -rf "$dir/apt" "$root"
mkdir -p "$dir/apt/lists/partial" "$dir/apt/archives/partial" "$root"
: >"$dir/apt/status"
choose_sources
# A source without this architecture may fail here; the download decides.
private_apt update >"$dir/apt.log" 2>&1 || true
private_apt install --download-only "$@" >>"$dir/apt.log" 2>&1 ||
    missing "no libraries for $arch from this system's archive: $(tail -n 1 "$dir/apt.log")"
for package in "$dir"/apt/archives/*.deb; do
    dpkg-deb -x "$package" "$root"
done
rm -rf "$dir/apt"
echo "$*" >"$root/complete"

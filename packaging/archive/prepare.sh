#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Fetches into /opt/pvm of the build root what the archives and the wheel need and apt cannot
# install. It does nothing while this script and Debian's versions stay the same.
set -eu
lists=/etc/apt/sources.list.d
sed 's/^deb /deb-src /' /etc/apt/sources.list >$lists/sources.list
# Debian 13 gives the source of OpenSSL, since the ciphers of Debian 12's 3.0 do not use VAES.
sed 's/ bookworm/ trixie/' $lists/sources.list >$lists/trixie.list
apt-get -q update
state=$({ cat "$0" && apt-cache show libmicrohttpd-dev libfabric-dev &&
    apt-cache showsrc --only-source openssl; } | sha256sum)
[ "$state" != "$(cat /opt/pvm/state 2>/dev/null)" ] || exit 0
rm -rf /opt/pvm
mkdir -p /opt/pvm
cd /opt/pvm
apt-get -q source --only-source openssl
rm $lists/trixie.list # apt takes the newest source that it knows
apt-get -q source libmicrohttpd
mv libmicrohttpd-*/ libmicrohttpd
mv openssl-*/ openssl

prepare() ( # the processor's names for Linux and for Debian, enable or disable the shared library
    mkdir -p "$1/libmicrohttpd" "$1/openssl"
    cd "$1"
    # The packages for two processors conflict.
    apt-get -q download "libfabric1:$2" "libfabric-dev:$2"
    for package in ./*.deb; do dpkg -x "$package" libfabric; done
    # Debian's static library needs p11-kit for TLS, and that exists only as a shared one.
    cd libmicrohttpd
    unshare --net sh -ec "
        ../../libmicrohttpd/configure --quiet --host=$1-linux-gnu --prefix=$PWD/installed \
            --disable-https --$3-shared --disable-doc --disable-examples --disable-curl \
            --disable-dependency-tracking CFLAGS='-O2 -fstack-protector-strong -D_FORTIFY_SOURCE=2'
        make --quiet install"
    # It looks for its configuration where Debian's does.
    cd ../openssl
    unshare --net sh -ec "
        ../../openssl/Configure linux-$1 --cross-compile-prefix=$1-linux-gnu- $3-shared \
            --prefix=$PWD/installed --libdir=lib --openssldir=/usr/lib/ssl no-apps no-docs \
            no-tests no-module no-quic -O2 -fstack-protector-strong -D_FORTIFY_SOURCE=2
        make --quiet install_dev"
)

prepare aarch64 arm64 disable &
prepare x86_64 amd64 enable
wait $!
echo "$state" >state

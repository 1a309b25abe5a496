#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Builds the Debian packages, without debug symbols. CC names the compiler.
set -eu
# shellcheck source=packaging/form.sh
. "$(dirname "$0")/../form.sh"

unpack "$source_archive" source
unpack "$binary_archive" source/archive
cp -r "$here" source/debian
cd source
DEB_BUILD_OPTIONS=noautodbgsym DEB_CFLAGS_STRIP=-g dpkg-buildpackage --build=binary --no-sign \
    --build-profiles=pkg.pvm.othercc
cp ../*.deb "$dist"

# shellcheck shell=sh disable=SC2034 # the scripts that read this file use the variables
# SPDX-License-Identifier: BSD-3-Clause
# The start of each FORM/build.sh DIST WORK. Such a script makes one form of a release from the
# archives in DIST, and writes it there. It works in WORK/FORM, which this file empties and enters.
if [ $# != 2 ] || [ -z "${VERSION:-}" ] || [ -z "${SOURCE_DATE_EPOCH:-}" ]; then
    echo "usage: VERSION=X.Y.Z SOURCE_DATE_EPOCH=SECONDS $0 DIST WORK" >&2
    exit 2
fi
umask 022
here=$(realpath "$(dirname "$0")")
dist=$(realpath "$1")
work=$(realpath -m "$2")/${here##*/}
machine=$(uname -m)
source_archive=$dist/pvm-$VERSION.tar.xz
binary_archive=$dist/pvm-$VERSION-linux-$machine.tar.gz
rm -rf "$work"
mkdir -p "$work"
cd "$work" || exit

unpack() { # archive, folder
    mkdir -p "$2"
    tar -xf "$1" -C "$2" --strip-components=1 --no-same-owner --no-same-permissions
}

# The arguments of tar. The result depends on neither the time, the user nor the file system.
stable_tar() {
    tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner "$@"
}

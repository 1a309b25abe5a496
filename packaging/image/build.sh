#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Builds the container image: the static daemon, which joins by the token on its standard input.
set -eu
# shellcheck source=packaging/form.sh
. "$(dirname "$0")/../form.sh"

unpack "$binary_archive" archive
install -D archive/bin/pvmd root/usr/bin/pvmd
mkdir -p root/etc root/usr/share/doc/pvm
mkdir -m 1777 root/tmp
cp -r archive/SBOM.spdx.json archive/share/doc/pvm/licenses root/usr/share/doc/pvm
echo 'pvm:x:1000:1000::/tmp:/bin/sh' >root/etc/passwd
stable_tar -cf layer.tar -C root .

image=oci:pvm:$VERSION
created=$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)
umoci init --layout oci
umoci new --image "$image"
umoci raw add-layer --image "$image" --history.created "$created" layer.tar
umoci config --image "$image" --no-history --created "$created" --config.user 1000:1000 \
    --config.env HOME=/tmp --config.env PATH=/usr/local/bin:/usr/bin:/bin \
    --config.entrypoint=/usr/bin/pvmd --config.entrypoint=-J --config.entrypoint=- \
    --config.entrypoint=-f --config.label "org.opencontainers.image.version=$VERSION"
umoci gc --layout oci
stable_tar -cf "$dist/pvm-$VERSION-image-$machine.tar" --mode=a+rX -C oci \
    blobs index.json oci-layout

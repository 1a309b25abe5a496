#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Collects the files that go to hosts without PVM (src/daemon/deploy/bundle.h) in FOLDER, which
# becomes lib/pvm3/agent. TREE has the static programs in bin, and the libraries in lib.
#
#   agent.sh PROCESSOR VERSION TREE PYTHON_EXTENSION FOLDER
set -eu
processor=$1 version=$2 tree=$3 extension=$4 folder=$5
strip=$processor-linux-gnu-strip libraries=$folder/lib-$processor

mkdir -p "$libraries/pvm3/mpi/stubs"
for name in pvmd pvm pvm-run pvm-fs; do
    "$strip" -o "$folder/$name-$processor" "$tree/bin/$name"
done
for name in libpvm3.so.3 libgpvm3.so.3 libfpvm3.so.3 pvm3/libpvm3seal.so; do
    "$strip" -o "$libraries/$name" "$tree/lib/$name"
done
(cd "$tree/lib" && find pvm3/mpi -type f -name 'lib*.so*') | while read -r name; do
    "$strip" -o "$libraries/$name" "$tree/lib/$name"
done
"$strip" -o "$libraries/python-$version.so" "$extension"

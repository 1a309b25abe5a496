#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Puts a built file into BUILD/stage, which has the layout of an installation. The product finds its
# parts there as it does in a prefix, so it need not know the build folder.
#
#   stage.sh FILE FOLDER STAMP
set -eu
file=$1 folder=$2 stamp=$3
name=${file##*/}

mkdir -p "$folder"
rm -f "$folder/$name"
ln "$file" "$folder" 2>/dev/null || cp -p "$file" "$folder"
case $name in *.so.* | *.dylib)
    for link in "${file%/*}/${name%%.*}".*; do
        [ ! -L "$link" ] || ln -sf "$name" "$folder/${link##*/}"
    done
esac
case $folder in */pvm3) ln -sf "pvm3/$name" "${folder%/*}" ;; esac
touch "$stamp"

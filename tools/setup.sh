#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Runs `meson setup` and explains its failures. An existing folder keeps its options; it is
# configured again for new ones, and when a compiler or a library has come or gone.
#
#   setup.sh DIR [meson option...]
set -eu
cd "$(dirname "$0")/.."
dir=$1
shift

if ! mkdir -p "$dir" 2>/dev/null || ! [ -w "$dir" ]; then
    echo "make: $(id -un) cannot write to $dir in $PWD" >&2
    echo "make: build elsewhere: make BUILD=\$HOME/pvm-build ..." >&2
    exit 1
fi
[ -e "$dir/build.ninja" ] || echo "${CC:-cc}" >"$dir/compiler" # for deps.sh
absent=$(BUILD=$dir tools/deps.sh absent)
options=$* options_before=$(cat "$dir/options" 2>/dev/null || true)
if [ -e "$dir/build.ninja" ]; then
    if [ -e "$dir/absent" ] && [ "$absent" = "$(cat "$dir/absent")" ] &&
        [ "${options:-$options_before}" = "$options_before" ]; then
        exit 0
    fi
    set -- --reconfigure "$@"
fi
echo "configuring $dir"
log=$dir/setup.log
if ! meson setup "$dir" . "$@" >"$log" 2>&1; then
    tail -n 15 "$log" >&2
    echo "make: meson setup failed; all it said is in $log" >&2
    exit 1
fi
echo "$absent" >"$dir/absent"
echo "$options" >"$dir/options"

#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Makes an archive of one object out of static libraries; only the names in a list stay global.
# It has all of the first library, and of the others what that needs. With --beside it is the second
# object in a copy of ARCHIVE.
#   archive.sh [--beside ARCHIVE] OUTPUT DIRECTORY FORMAT LD TOOL AR LIBRARY... LIST
# For the FORMAT elf, TOOL is objcopy. For mach-o it is nm, and LD is the compiler's command. LLVM's
# linker cannot join objects of Mach-O, so in the format plain llvm-ar gathers them as they are.
set -eu
beside='' object=pvm3.o
if [ "$1" = --beside ]; then
    beside=$2 object=second.o
    shift 2
fi
output=$1 directory=$2 format=$3 ld=$4 tool=$5 ar=$6 first=$7
shift 7
libraries=
while [ $# -gt 1 ]; do
    libraries="$libraries $1"
    shift
done
list=$1
rm -rf "$directory" "$output"
mkdir -p "$directory"
awk '/^[a-zA-Z]/ { print $1 }' "$list" > "$directory/names"
[ -z "$beside" ] || cp "$beside" "$output"
# shellcheck disable=SC2086 # a list of paths without spaces, as ninja passes them
case $format in
elf)
    "$ld" -r -o "$directory/all.o" --whole-archive "$first" --no-whole-archive \
        --start-group $libraries --end-group
    "$tool" --keep-global-symbols="$directory/names" "$directory/all.o" "$directory/$object"
    "$ar" crsD "$output" "$directory/$object" ;; # D: without a time stamp
mach-o)
    # Apple's linker refuses a list with a name that is not defined.
    "$tool" -gUj "$first" $libraries | sed -n 's/^_//p' | grep -Fxf "$directory/names" |
        sed 's/^/_/' > "$directory/exported"
    $ld -r -nostdlib -o "$directory/$object" -Wl,-exported_symbols_list,"$directory/exported" \
        -Wl,-force_load,"$first" $libraries
    ZERO_AR_DATE=1 "$ar" crs "$output" "$directory/$object" ;;
plain)
    "$ar" qcsL "$output" "$first" $libraries ;;
esac

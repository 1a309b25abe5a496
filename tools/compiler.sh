#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Succeeds in silence if a compiler can build PVM, which is written in C23. Otherwise it prints what
# is needed and how to get it. meson.build, python/meson.build and deps.sh run it.
#
#   compiler.sh COMMAND [WORD...]
set -u
GCC=16 CLANG=22

# Sets $found to words for the user. clang also calls itself GCC 4.
is_new_enough() { # command, words
    found="\`$*\` is neither"
    command -v "$1" >/dev/null 2>&1 || found="there is no \`$1\`"
    read -r clang gcc <<END
$(echo __clang_major__ __GNUC__ | "$@" -E -P -x c - 2>/dev/null | awk NF)
END
    case $clang/$gcc in
    [0-9]*) found="\`$*\` is clang $clang" && [ "$clang" -ge $CLANG ] ;;
    */[0-9]*) found="\`$*\` is GCC $gcc" && [ "$gcc" -ge $GCC ] ;;
    *) false ;;
    esac
}

is_new_enough "$@" && exit
echo "PVM needs GCC $GCC or clang $CLANG, or newer, but $found."
for other in gcc-$GCC clang-$CLANG gcc clang; do
    if is_new_enough "$other"; then
        echo "To use the one that is installed, run \`export CC=$other\` and try again."
        exit 1
    fi
done
case $(uname -s) in
Darwin) echo "Run \`brew install llvm\` and \`export CC=\$(brew --prefix llvm)/bin/clang\`." ;;
FreeBSD) echo "Run \`pkg install llvm$CLANG\` as root, and \`export CC=clang$CLANG\`." ;;
Linux)
    echo "On Debian 12 and 13, run \`export CC=clang-$CLANG\` and try again. \`make\` then" \
        "installs the package clang-$CLANG; for pip, install it with apt-get."
    echo "For GCC $GCC, see \"The compiler\" in docs/building.md. The binary packages of PVM need" \
        "no compiler."
    ;;
*) echo "Install one of them, and name it in the variable CC." ;;
esac
exit 1

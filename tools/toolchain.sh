#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Installs GCC 16 from conda-forge on a Linux that has an older one. It needs micromamba, not root.
#
#   toolchain.sh DIR        cc, gcc, c++ and g++; afterwards, put DIR/bin first in PATH
#   toolchain.sh DIR all    also CMake 4.4 and Node.js 26, for the tests and the linters
#
# The compilers use the headers and libraries of this system, as its own compiler does.
set -eu

die() {
    echo "toolchain.sh: $*" >&2
    exit 1
}

# An environment that has these packages already is left alone.
create() { # environment, packages
    prefix=$dir/$1
    shift
    [ "$(cat "$prefix/packages" 2>/dev/null)" != "$*" ] || return 0
    command -v micromamba >/dev/null || die "micromamba is not in PATH; install it from conda-forge"
    rm -rf "$prefix"
    micromamba create -qy -p "$prefix" --override-channels -c conda-forge "$@"
    echo "$*" >"$prefix/packages"
}

add_compilers() {
    create gcc "gcc_impl_$platform=16" "gxx_impl_$platform=16"
    # conda-forge gives every program a run path into the compiler's directory. Only C++, OpenMP and
    # the sanitizers need a library from there.
    sed -i 's/%{!static:-rpath /%{shared-libgcc|fopenmp|fsanitize=*:-rpath /' \
        "$dir"/gcc/lib/gcc/*/*/specs
    tools=$dir/gcc/bin/$machine-conda-linux-gnu
    for name in cc gcc c++ g++; do
        printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$tools-$name" >"$dir/bin/$name"
        chmod +x "$dir/bin/$name"
    done
    for name in gcc-ar gcov; do ln -sf "$tools-$name" "$dir/bin/$name"; done
}

# In the compiler's environment, their libuv and OpenSSL would hide those of the system.
add_other_programs() {
    create others cmake=4.4 nodejs=26
    for name in cmake ctest node npm npx; do ln -sf "$dir/others/bin/$name" "$dir/bin"; done
}

case $#:${1:-}:${2:-} in
1:[!-]* | 2:[!-]*:all) ;;
*)
    sed -n '3,8s/^# \?//p' "$0" >&2
    exit 2 ;;
esac
machine=$(uname -m)
case "$(uname -s) $machine" in
'Linux x86_64') platform=linux-64 ;;
'Linux aarch64') platform=linux-aarch64 ;;
*) die "this needs Linux on x86_64 or aarch64; see docs/building.md for other systems" ;;
esac
dir=$(realpath -m "$1")
case $dir in *[!-[:alnum:]_+/.@]*) die "choose a path without blanks or special characters" ;; esac
[ -e "$dir/.toolchain" ] || [ -z "$(ls -A "$dir" 2>/dev/null)" ] ||
    die "$dir holds other files; choose a new directory"

mkdir -p "$dir/bin"
touch "$dir/.toolchain"
add_compilers
[ $# = 1 ] || add_other_programs
echo "to use it: export PATH=$dir/bin:\$PATH"

#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Cross-compiles what a host with the other processor needs, into DIR/agent: on x86_64 for aarch64,
# and on aarch64 for x86_64. Ends with 77 and words where something is missing.
#
#   [MESON_OPTIONS=...] agents.sh DIR
set -eu
mkdir -p "$1"
dir=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."

case $(uname -m) in
aarch64) processor=x86_64 arch=amd64 ;;
*) processor=aarch64 arch=arm64 ;;
esac
triple=$processor-linux-gnu root=$dir/root build=$dir/build

# Debian's cross compiler is too old for the source. clang takes its linker and its libraries.
for program in clang-22 "$triple-gcc"; do
    if ! command -v "$program" >/dev/null; then
        echo "$program is missing; tools/deps.sh agents installs it"
        exit 77
    fi
done
[ -e "$root/complete" ] || echo "fetching the libraries and Python's headers for $arch"
tools/sysroot.sh $arch "$dir" libuv1-dev libssl-dev libedit-dev libfuse3-dev libxxhash-dev \
    libpython3-dev
# The C library is the cross compiler's, and so are its headers, since the root's may be newer.
# Meson would drop their directory from c_args, so it is a part of the command.
# Debian's scripts for the linker have absolute paths.
rm -f "$root/usr/lib/$triple"/lib[cm].so "$root/usr/lib/$triple"/lib[cm].a

[ -e "$build/build.ninja" ] || cat >"$dir/cross.ini" <<END
[built-in options]
c_args = ['-isystem$root/usr/include', '-idirafter$root/usr/include/$triple']
[binaries]
c = [$(! command -v ccache >/dev/null || echo "'ccache',") 'clang-22', '--target=$triple',
     '-isystem/usr/$triple/include']
ar = '$triple-ar'
ld = '$triple-ld'
objcopy = '$triple-objcopy'
strip = '$triple-strip'
pkgconfig = 'pkg-config'
[properties]
sys_root = '$root'
pkg_config_libdir = '$root/usr/lib/$triple/pkgconfig'
[host_machine]
system = 'linux'
cpu_family = '$processor'
cpu = '$processor'
endian = 'little'
END
# shellcheck disable=SC2086 # a list of options
tools/setup.sh "$build" ${MESON_OPTIONS:-} --cross-file "$dir/cross.ini" -Dstatic_programs=true \
    -Ddebug=false -Dtests=false -Dconsole=enabled -Dweb=disabled -Dfabric=disabled \
    -Dfortran=disabled -Dfuse=enabled \
    -Dpython_headers="$(echo "$root"/usr/include/python3.*),$root/usr/include"
echo "compiling for $processor; the linker's warnings about static programs do no harm"
extension=python/pvm/_core.abi3.so
tools/compile.py "$build" pvmd.staged pvm.staged pvm-run.staged pvm-fs.staged libpvm3.staged \
    libgpvm3.staged libfpvm3.staged libpvm3seal.staged mpi-staged $extension
rm -rf "$dir/agent"
packaging/agent.sh $processor "$(sed -n "1s/.* version: '\([^']*\)'.*/\1/p" meson.build)" \
    "$build/stage" "$build/$extension" "$dir/agent"

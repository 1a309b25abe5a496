#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Prepares a folder in which this tree is cross-compiled and run.
#
#   foreign.sh ARCH DIR     ARCH is s390x (big-endian, under an emulator) or i386 (32 bit)
#
# Afterwards `ninja -C DIR/build` builds, and `DIR/run PROGRAM ...` runs what it built. The
# libraries of the other processor come by sysroot.sh. Ends with 77 and words where something is
# missing.
set -eu

usage() {
    sed -n '3,9s/^# *//p' "$0" >&2
    exit 2
}
[ $# = 2 ] || usage
arch=$1
mkdir -p "$2"
dir=$(cd "$2" && pwd)
source=$(cd "$(dirname "$0")/.." && pwd)
root=$dir/root

triple=$arch-linux-gnu
case $arch in
# qemu 7.2 gets MDEBR wrong, the product of two floats as a double, which inlining brings about.
s390x) endian=big family=s390x emulator="qemu-s390x -L '$root'" compile="'-fno-inline'" link= ;;
# Not emulated: qemu 7.2 writes the errors of UDP sockets to wrong places in programs of 32 bits.
i386)
    endian=little family=x86 emulator='' compile=
    link="'-Wl,--dynamic-linker=$root/lib/ld-linux.so.2',
          '-Wl,-rpath,$root/lib/$triple:$root/usr/lib/$triple'" ;;
*) usage ;;
esac

missing() {
    echo "$*"
    exit 77
}

need() { # program, Debian package
    command -v "$1" >/dev/null 2>&1 || missing "$1 is missing (Debian: $2)"
}

write_cross_file() {
    cat <<END
[constants]
target = ['--target=$triple', '--sysroot=$root']
[built-in options]
c_args = [$compile]
c_link_args = [$link]
[binaries]
c = ['clang-22'] + target
ar = 'ar'
strip = 'true'
pkgconfig = 'pkg-config'
exe_wrapper = '$dir/run'
[properties]
needs_exe_wrapper = true
sys_root = '$root'
pkg_config_libdir = '$root/usr/lib/$triple/pkgconfig'
[host_machine]
system = 'linux'
cpu_family = '$family'
cpu = '$family'
endian = '$endian'
END
}

write_runner() {
    cat <<END
#!/bin/sh
# Libraries of this processor are no use to the other.
unset LD_LIBRARY_PATH
exec${emulator:+ $emulator} "\$@"
END
}

need clang-22 clang-22 # Debian 12 and 13 have no GCC 16 for these processors
if [ "$emulator" ]; then
    need "$triple-ld" "binutils-$triple"
    need "qemu-$arch" qemu-user
fi
"$source/tools/sysroot.sh" "$arch" "$dir" libc6-dev libgcc-12-dev libuv1-dev libssl-dev \
    libxxhash-dev
[ "$emulator" ] || "$root"/lib/ld-linux.so.2 --version >/dev/null 2>&1 ||
    missing "the system here runs no programs for $arch"
[ -e "$dir/run" ] || { write_runner >"$dir/run" && chmod +x "$dir/run"; }
if ! [ -e "$dir/build/build.ninja" ]; then
    write_cross_file >"$dir/cross.ini"
    cd "$source"
    tools/setup.sh "$dir/build" --cross-file "$dir/cross.ini" -Dconsole=disabled -Ddebug=false \
        -Doptimization=0 -Dwarning_level=1
fi

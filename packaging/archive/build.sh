#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Writes the archives that run on any Linux. The static programs have Debian's C library, and the
# libraries are built against conda-forge's glibc 2.17, in /opt/compilers. prepare.sh has filled
# /opt/pvm.
#
#   build.sh DIST WORK
set -eu
dist=$1 work=$2 here=$PWD/packaging/archive
processors='x86_64 aarch64' extension=python/pvm/_core.abi3.so

tree_of() { echo "$work/pvm-$VERSION-linux-$1"; }

# Prints the compiler that goes with these tools, as a list for Meson. conda-forge has GCC 16 only
# for x86_64. For aarch64, clang takes the linker and the runtime of an older GCC.
compiler_for() { # prefix of the tools
    case $processor:$1 in
    "x86_64:$debian") echo "'$conda-gcc', '--sysroot=/'" ;;
    "x86_64:$conda") echo "'$conda-gcc'" ;;
    "aarch64:$debian") echo "'clang-22', '--target=$debian'" ;;
    "aarch64:$conda")
        echo "'clang-22', '--target=${conda##*/}', '--gcc-toolchain=/opt/compilers'," \
            "'--sysroot=/opt/compilers/${conda##*/}/sysroot'" ;;
    esac
}

configure() { # folder, prefix of the tools, folders for pkg-config, linker flags, meson options
    folder=$1
    cat >"$folder.ini" <<END
[binaries]
c = [$(compiler_for "$2")]
ar = '$2-ar'
ld = '$2-ld'
objcopy = '$2-objcopy'
strip = '$2-strip'
gfortran = ['$debian-gfortran', '-ffile-prefix-map=$PWD=/usr/src/pvm']
pkgconfig = 'pkg-config'
[properties]
pkg_config_libdir = '$3'
[host_machine]
system = 'linux'
cpu_family = '$processor'
cpu = '$processor'
endian = 'little'
END
    link_args="$4 -Wl,--build-id,-z,relro,-z,now,-Map=%.linked" # sbom.py reads the maps
    shift 4
    # __FILE__ is relative to the build folder.
    names="-ffile-prefix-map=$(realpath -m --relative-to="$folder" .)=/usr/src/pvm"
    tools/setup.sh "$folder" --cross-file "$folder.ini" --prefix=/usr -Ddebug=false -Dtests=false \
        -Dc_args="$names -ffile-prefix-map=$PWD=/usr/src/pvm -fstack-protector-strong" \
        -Dc_link_args="$link_args" "$@"
}

build_programs() {
    microhttpd=/opt/pvm/$processor/libmicrohttpd/installed
    # -B prefers the C library that gets security updates to the cross compiler's copy.
    configure "$build/programs" "$debian" \
        "$microhttpd/lib/pkgconfig:$openssl/lib/pkgconfig:/usr/lib/$debian/pkgconfig" \
        "-B/usr/lib/$debian" -Dstatic_programs=true -Ddaemon=enabled -Dconsole=enabled \
        -Dweb=enabled -Dfuse=enabled
    ninja -C "$build/programs" -j "$(nproc)" programs
}

install_programs() {
    meson install -C "$build/programs" --quiet --no-rebuild --tags programs --destdir "$build"
}

offer() { # a library's name, version and linker arguments
    printf 'Name: %s\nDescription:\nVersion: %s\nLibs: %s\nCflags: -I%s\n' "$@" "$build/include" \
        >"$build/$1.pc"
}

# The modules see OpenSSL, and Debian's libfabric and Python, but nothing else of Debian.
offer_dependencies() {
    fabric=/opt/pvm/$processor/libfabric/usr
    mkdir -p "$build/include/$debian"
    cp -R "/usr/include/$debian"/python3.* "$build/include/$debian"
    cp -R "$openssl/include/openssl" "$fabric/include/rdma" "$build/include"
    offer libcrypto "$(pkg-config --modversion "$openssl/lib/pkgconfig/libcrypto.pc")" \
        "$openssl/lib/libcrypto.a -ldl -pthread -Wl,--no-undefined,-z,nodelete"
    offer libfabric "$(sed -n 's/^Version: //p' "$fabric/lib/$debian/pkgconfig/libfabric.pc")" \
        "$fabric/lib/$debian/libfabric.so"
}

build_libraries() {
    offer_dependencies
    configure "$build/libraries" "$conda" "$build" "" -Dconsole=disabled -Dweb=disabled \
        -Ddaemon=auto -Dfabric=enabled -Dfortran=enabled -Dfuse=disabled \
        -Dpkgconfig.relocatable=true \
        -Dpython_headers="$(echo /usr/include/python3.*),$build/include" \
        -Dinstalled_by='archive; unpack a newer one and run its install.sh'
    PREFIX=/usr DESTDIR=$build JOBS=$(nproc) tools/install.py "$build/libraries"
    ninja -C "$build/libraries" -j "$(nproc)" $extension
}

compile() {
    debian=$processor-linux-gnu conda=/opt/compilers/bin/$processor-conda-linux-gnu
    build=$work/$processor openssl=/opt/pvm/$processor/openssl/installed
    mkdir -p "$build"
    build_programs
    install_programs # meson refuses to install links to missing files
    build_libraries
    install_programs # over the dynamic ones of that build
    mv "$build/usr" "$tree"
    find "$tree" -type f \( -path "$tree/bin/*" -o -name '*.so*' \) -exec "$debian-strip" {} +
    packaging/agent.sh "$processor" "$VERSION" "$tree" "$build/libraries/$extension" "$work/agent"
}

pack() {
    cp -R "$work/agent" "$tree/lib/pvm3"
    cp -R "$work/licenses" README.md CHANGELOG.md LICENSE "$tree/share/doc/pvm"
    cp "$dist/SBOM.spdx.json" "$tree"
    sed "s/@processor@/$processor/" "$here/install.sh" >"$tree/install.sh"
    chmod +x "$tree/install.sh"
    tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner \
        --mode=go-w -I 'gzip -n' -cf "$dist/${tree##*/}.tar.gz" "${tree##*/}"
}

for_all_processors() { # a function, to run side by side
    jobs=
    for processor in $processors; do
        tree=$(tree_of "$processor")
        $1 &
        jobs="$jobs $!"
    done
    for job in $jobs; do wait "$job"; done
}

for_all_processors compile
"$here/sbom.py" "$work" "$work/licenses" >"$dist/SBOM.spdx.json"
for_all_processors pack

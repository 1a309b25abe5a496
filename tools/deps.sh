#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Installs the missing dependencies of a make target, by apt as root or with sudo, after saying what
# and how much. Other systems get a list, with their own names on macOS, FreeBSD and NetBSD. It
# probes for programs and libraries, not packages, so any installation counts.
#
#   deps.sh demo|build|check|ci|check-all              each has all of the one before it
#   deps.sh format|lint|fuzz|cross|bench|field|python|dist|debian|agents|slurm13
#   deps.sh absent                                     prints the missing things of all targets
#
# OFFLINE=1 only says what is missing. Needed things that stay missing end it with 1. Optional ones
# are fetched where that needs no password; otherwise it says what is lost without them.
# CC names the compiler, and BUILD the build directory, which gets the linters from npm.
set -eu

say() { printf '%s\n' "deps: $*" >&2; }

system=$(uname -s)
case $system in
Darwin) where='with Homebrew, after xcode-select --install' installer='brew install' ;;
FreeBSD) where='as root' installer='pkg install' ;;
NetBSD) where='as root' installer='pkgin install' ;;
*) system=Linux where='on Debian and Ubuntu' installer='apt-get install' ;;
esac

# A configured build directory keeps its compiler, so `sudo make install` needs no CC.
tools=${0%/*} build=${BUILD:-build} compiler=cc
if [ -e "$build/build.ninja" ] && [ -e "$build/compiler" ]; then
    compiler=$(cat "$build/compiler")
fi
compiler=${CC:-$compiler}

# The groups of a target. With a ? even the needed things of a group are optional.
target=${1:-build}
case $target in
demo) groups='demo' ;;
build) groups='demo build' ;;
check) groups='demo build check' ;;
ci) groups='demo build check ci lint format' ;;
check-all)
    groups='demo build check ci lint format all field python? fuzz? cross? debian? agents?'
    ;;
field) groups='demo build check field' ;;
lint) groups='demo lint format?' ;;
fuzz | python | dist | agents) groups="demo $target" ;;
bench | cross) groups="demo build $target" ;;
format | debian | slurm13 | absent) groups=$target ;;
*)
    say "there is no target $target; the top of $0 lists them"
    exit 2
    ;;
esac

# kind, probe, Debian package, groups that need it or (?) can use it | what is lost without it
# Kind: cmd = a program on PATH or in sbin, lib = a pkg-config module, hdr = a header the compiler
# finds, file = a path or pattern that exists, py = a package of Debian's Python, mod = a module
# that the tests' Python can import.
# "service" among the groups: the package starts a daemon where an init system runs, so it is only
# installed where there is none. A line without a loss has that of the line above.
things() {
    python=$(readlink /usr/bin/python3) || python=python3
    other=aarch64-linux-gnu other_gcc=gcc-aarch64-linux-gnu other_libc=libc6-dev-arm64-cross
    [ "$(uname -m)" != aarch64 ] ||
        other=x86_64-linux-gnu other_gcc=gcc-x86-64-linux-gnu other_libc=libc6-dev-amd64-cross
    cat <<END
cmd  meson          meson               demo
cmd  ninja          ninja-build         demo
hdr  stdio.h        libc6-dev           demo
cmd  objcopy        binutils            demo
cmd  pkg-config     pkg-config          demo
cmd  python3        python3             demo
lib  libuv          libuv1-dev          demo
lib  libcrypto      libssl-dev          demo
lib  libedit        libedit-dev         demo
hdr  xxhash.h       libxxhash-dev       demo
lib  libfabric      libfabric-dev       build?      | the fabric, the fast network between nodes
lib  libmicrohttpd  libmicrohttpd-dev   build?      | \`pvm web\`
lib  fuse3          libfuse3-dev        build?      | your software and one directory on other hosts
cmd  cc             gcc                 check bench
cmd  gfortran       gfortran            ci? field?  | the Fortran module and the tests of Fortran
cmd  gcc-12         gcc-12              ci?         | the tests with an old compiler
cmd  g++-12         g++-12              ci?
cmd  c++            g++                 ci?         | the tests of C++ and CMake
cmd  cmake          cmake               ci? field?
lib  netcdf         libnetcdf-dev       ci?         | the tests with netCDF and SQLite
cmd  ncdump         netcdf-bin          ci?
lib  sqlite3        libsqlite3-dev      ci?
lib  python3        python3-dev         check? bench? python cross | the Python package, its tests
py   cloudpickle    python3-cloudpickle check? bench? python
py   numpy          python3-numpy       check? bench?
mod  pytest         python3-pytest      check dist python
cmd  patchelf       patchelf            check? python        | some tests of Python
cmd  bwrap          bubblewrap          check?               | a test of python=
py   joblib         python3-joblib      ci? bench?
py   dask           python3-dask        ci? field?
py   pandas         python3-pandas      ci?
py   matplotlib     python3-matplotlib  all?
py   nbclient       python3-nbclient    ci?
py   ipykernel      python3-ipykernel   ci? field?
file /usr/lib/$python/test/test_abc.py  lib$python-testsuite ci?
cmd  git            git                 check? python dist debian | the tests of packages
py   mesonpy        python3-mesonpy     python
py   build          python3-build       python
py   pip            python3-pip         python
file /usr/lib/$python/ensurepip/__init__.py python3-venv python
cmd  setpriv        util-linux          check?      | the tests with other users and networks
cmd  ip             iproute2            check? dist
cmd  ps             procps              check?
cmd  ssh-keygen     openssh-client      check? dist | the tests of hosts behind ssh
cmd  sshd           openssh-server      ci? field? dist? service
cmd  nft            nftables            ci? field?
cmd  busybox        busybox-static      ci? field? dist
cmd  bmake          bmake               ci?         | the tests with the make of the BSDs
cmd  csh            tcsh                ci?         | the tests of other shells
cmd  zsh            zsh                 ci?
cmd  fish           fish                ci?
cmd  systemd-tmpfiles systemd-standalone-tmpfiles ci? | the test with systemd-tmpfiles
cmd  gdb            gdb                 ci?         | the tests with a debugger
file /usr/share/i18n/charmaps locales   ci?         | the tests of locales
cmd  parallel       parallel            ci? bench?  | the comparison with GNU parallel
cmd  rsync          rsync        all? bench? field? | the comparison with rsync
cmd  sshfs          sshfs               all? bench? | the comparison with sshfs
cmd  mkfs.xfs       xfsprogs            all? bench? | copies by reflinks
cmd  spin           spin                check?      | the model of the log
cmd  chromium       chromium            ci?         | the tests of the web page
cmd  chromium-headless-shell chromium-headless-shell ci?
cmd  chromedriver   chromium-driver     ci?
file /usr/bin/pvmd  pvm                 ci? bench?  | the comparison with PVM 3.4.6
file /usr/include/pvm3.h         pvm-dev      ci? bench?
file /usr/share/doc/pvm-examples pvm-examples ci?   | the runs of Debian's programs for PVM
cmd  NPpvm          netpipe-pvm         ci? bench?
cmd  slsh           slsh                ci?
file /usr/share/slsh/local-packages/pvm.sl slang-pvm ci?
cmd  tablix2        tablix2             ci?
cmd  Xvfb           xvfb                ci?
file /usr/share/fonts/X11/misc/6x13.pcf.gz xfonts-base ci?
cmd  clang-format-22 clang-format-22    format      | the checks of these linters
cmd  clang-tidy-22  clang-tidy-22       lint?
cmd  clang-query-22 clang-tools-22      lint?
cmd  shellcheck     shellcheck          lint?
cmd  flake8         flake8              lint?
cmd  mypy           mypy                lint?
cmd  yamllint       yamllint            lint?
cmd  mandoc         mandoc              lint?
cmd  clang-22       clang-22 fuzz cross agents ci? | the builds and tests with clang, and fuzzing
file /usr/lib/llvm-22/lib/clang/*/lib/*/libclang_rt.asan*.a libclang-rt-22-dev fuzz?
cmd  ld.lld-22      lld-22              cross       | the builds for macOS and the BSDs
cmd  llvm-ar-22     llvm-22             cross
cmd  strace         strace              all?        | the test that counts system calls
cmd  valgrind       valgrind            all?        | the tests that count instructions or leaks
cmd  slurmctld      slurmctld           field? service | the tests with a real Slurm
cmd  slurmd         slurmd              field? service
cmd  srun           slurm-client        field? service
cmd  slurmdbd       slurmdbd            field? service | the tests with a strict Slurm site
cmd  mariadbd       mariadb-server-core field?
cmd  modulecmd      environment-modules field?
cmd  munged         munge               field? service
cmd  snakemake      snakemake           all? field? | the test with Snakemake
cmd  zstd           zstd                field?      | their cases in tests/field
cmd  zip            zip                 field?
cmd  unzip          unzip               field?
cmd  mogrify        imagemagick         field?
cmd  sox            sox                 field?
cmd  bwa            bwa                 field?
cmd  samtools       samtools            field?
cmd  bcftools       bcftools            field?
cmd  tabix          tabix               field?
cmd  hmmbuild       hmmer               field?
cmd  gdalinfo       gdal-bin            field?
cmd  sqlite3        sqlite3             field?
cmd  makeblastdb    ncbi-blast+         field?
cmd  rrdtool        rrdtool             field?
cmd  h5import       hdf5-tools          field?
cmd  ncgen          netcdf-bin          field?
cmd  hpcc           hpcc                field? bench?
cmd  lmp            lammps              field? bench?
cmd  pw.x           quantum-espresso    field?
file /usr/share/espresso/pseudo quantum-espresso-data field?
cmd  nwchem.openmpi nwchem-openmpi      field?
file /usr/share/nwchem/libraries nwchem-data field?
file /usr/lib/R/site-library/Rmpi r-cran-rmpi field?
cmd  gerris2D       gerris              field?
file /usr/lib/python3/dist-packages/mpi4py_fft python3-mpi4py-fft field?
cmd  ncmpidump      pnetcdf-bin         field?
lib  pnetcdf        libpnetcdf-dev      field?
lib  hdf5-openmpi   libhdf5-openmpi-dev field?
cmd  ffmpeg         ffmpeg              field?
cmd  dot            graphviz            field?
cmd  gnuplot        gnuplot-nox         field?
cmd  gs             ghostscript         field?
cmd  Rscript        r-base-core         ci? field?
cmd  octave-cli     octave              field?
cmd  pdflatex       texlive-latex-base  field?
cmd  gmx            gromacs             field?
cmd  hg             mercurial           field?
cmd  automake       automake            field?
file /usr/bin/cargo cargo               field?
file /usr/lib/locale/de_DE.utf8 locales-all field?
lib  blas           libblas-dev         field?
file /lib/ld-musl-* musl                field?
cmd  musl-gcc       musl-tools          field?      | the build and the test with musl
cmd  qemu-s390x     qemu-user           all?        | the tests of other processors
cmd  s390x-linux-gnu-ld binutils-s390x-linux-gnu all?
cmd  qemu-aarch64-static qemu-user-static all?
cmd  $other-gcc     $other_gcc          agents
file /usr/$other/lib/libc.a $other_libc agents
cmd  qemu-system-x86_64 qemu-system-x86 all?        | the tests in guests with their own kernel
cmd  mmdebstrap     mmdebstrap          all?
cmd  mke2fs         e2fsprogs           all?
cmd  runsc          runsc               all?        | the conformance programs under gVisor
cmd  debootstrap    debootstrap  dist debian slurm13 field? | the check on a bare Debian
file /usr/share/keyrings/debian-archive-keyring.* debian-archive-keyring debian? slurm13?
cmd  xz             xz-utils            dist
file /usr/lib/*/libmariadb.so.3 libmariadb3 slurm13
cmd  mpirun.openmpi openmpi-bin         ci? bench?  | the test and the benchmarks with MPI
cmd  mpirun.mpich   mpich               ci? bench?
cmd  NPopenmpi      netpipe-openmpi     all? bench? | the columns of other systems in the benchmark
cmd  NPmpich2       netpipe-mpich2      bench?
lib  ompi           libopenmpi-dev      ci? bench?
lib  mpich          libmpich-dev        ci? bench?
cmd  ucx_perftest   ucx-utils           bench?
cmd  fi_pingpong    libfabric-bin       bench?
py   distributed    python3-distributed bench?
py   mpi4py         python3-mpi4py      all? bench? field?
END
}

# Sets $package to its name on this system, or fails. That has no use for the tests of Linux.
rename_package() {
    case $system/$package in
    Linux/*) ;;
    */meson) ;;
    Darwin/ninja-build | FreeBSD/ninja-build) package=ninja ;;
    NetBSD/ninja-build) ;;
    */pkg-config) package=pkgconf ;;
    Darwin/python3) package=python ;;
    FreeBSD/python3) ;;
    NetBSD/python3) package='python312 pkg_alternatives' ;;
    Darwin/python3-pytest) # Homebrew's own pytest cannot be imported
        package='python && python3 -m pip install --user --break-system-packages pytest' ;;
    FreeBSD/python3-pytest) package=devel/py-pytest ;;
    NetBSD/python3-pytest) package=py312-test ;;
    */libuv1-dev) package=libuv ;;
    Darwin/libssl-dev) package=openssl@3 ;;
    */libssl-dev) package=openssl ;;
    NetBSD/libedit-dev) package=editline ;;
    */libxxhash-dev) package=xxhash ;;
    */libedit-dev | */libmicrohttpd-dev) package=${package%-dev} ;;
    Darwin/libfabric-dev | FreeBSD/libfabric-dev) package=libfabric ;;
    *) return 1 ;;
    esac
}

is_there() { # kind, probe
    case $1 in
    cmd) PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin command -v "$2" >/dev/null 2>&1 ;;
    lib) command -v pkg-config >/dev/null 2>&1 && pkg-config --exists "$2" ;;
    hdr) echo "#include <$2>" | $compiler -E - >/dev/null 2>&1 ;;
    py) [ -e "/usr/lib/python3/dist-packages/$2" ] ;;
    mod)
        interpreter=python3 # as in tests/meson.build; macOS's own is too old
        if [ "$system" = Linux ] && [ -x /usr/bin/python3 ]; then interpreter=/usr/bin/python3; fi
        $interpreter -c "import importlib.util as u; assert u.find_spec('$2')" >/dev/null 2>&1
        ;;
    file)
        for path in $2; do [ -e "$path" ] && return; done
        return 1
        ;;
    esac
}

# Sets $need to needed, wanted or nothing.
need_of() { # the groups of a thing
    need=''
    for group in $groups; do
        case " $1 " in
        *" $group "*) case $group in *\?) need=${need:-wanted} ;; *) need=needed ;; esac ;;
        *" ${group%\?} "* | *" $group? "*) need=${need:-wanted} ;;
        esac
    done
}

# Sets $needed and $wanted to the packages of the things that are missing, and $losses to lines.
look() {
    needed='' wanted='' missing='' absent='' losses='' loss='' told=''
    while read -r kind probe package uses; do
        case $uses in *'| '*) loss=${uses#*| } uses=${uses%%|*} ;; esac
        need_of "$uses"
        [ -n "$need" ] || [ "$target" = absent ] || continue
        is_there "$kind" "$probe" && continue
        absent="$absent $probe"
        rename_package || [ "$need" = needed ] || continue
        case $need in
        needed) needed="$needed $package" missing="$missing $probe" ;;
        wanted)
            [ "$told" = "$loss" ] || losses="$losses${losses:+
}deps: left out: $loss; install"
            told=$loss losses="$losses $package"
            case $uses in *service*)
                if [ -d /run/systemd/system ]; then
                    losses="$losses (it starts a service)"
                    continue
                fi
                ;;
            esac
            wanted="$wanted $package"
            ;;
        esac
    done <<END
$(things)
END
}

# The least versions, as in the files of Meson: probe, Debian package, version, name.
LEAST='meson meson 1.0 Meson
libcrypto libssl-dev 3.0 OpenSSL
libuv libuv1-dev 1.30 libuv'

# Prints the installed version, or else the one that apt would install, or nothing.
version_of() { # probe, package
    case "$missing /$1" in
    *" $1 "*)
        LC_ALL=C apt-cache policy "$2" |
            awk '$1 == "Candidate:" && $2 ~ /^[0-9]/ { sub(/.*:/, "", $2); print $2 }'
        ;;
    */meson) meson --version ;;
    *) pkg-config --modversion "$1" ;;
    esac 2>/dev/null || true
}

refuse_old_versions() {
    case " $groups " in *' demo '*) ;; *) return 0 ;; esac
    is_old=''
    while read -r probe package least name; do
        version=$(version_of "$probe" "$package")
        [ -n "$version" ] || continue
        awk -v has="$version" -v least="$least" 'BEGIN {
            split(has, a, /[^0-9]/); split(least, b, /[^0-9]/)
            exit (a[1] * 1000 + a[2] < b[1] * 1000 + b[2]) }' && continue
        say "PVM needs $name $least or newer, and this system has $version"
        is_old=yes
    done <<END
$LEAST
END
    [ -n "$is_old" ] || return 0
    say "nothing was installed; build PVM on a newer computer, which can add this one as a host,"
    say "or name newer versions in PATH and PKG_CONFIG_PATH (docs/building.md)"
    exit 1
}

# Prints the words before apt-get, or fails. Only needed things may ask for a password.
root_by() { # needed|wanted
    unasked=DEBIAN_FRONTEND=noninteractive
    if [ "$(id -u)" = 0 ]; then
        echo "env $unasked"
    elif ! command -v sudo >/dev/null 2>&1; then
        return 1
    elif sudo -n $unasked apt-get --version >/dev/null 2>&1; then
        echo "sudo -n $unasked"
    elif sudo -n apt-get --version >/dev/null 2>&1; then # a rule for apt-get, without SETENV
        echo "sudo -n"
    elif [ "$1" = needed ] && [ -t 0 ]; then
        echo "sudo $unasked"
    else
        return 1
    fi
}

# Fails if the lists are fresh already.
update() {
    [ -z "${updated:-}" ] || return 1
    updated=yes
    say "apt-get update"
    $as apt-get -qq update </dev/null >&2 || true
}

# Sets $known to the packages that apt can add, and $unknown to those that it does not have.
sort_out() {
    known='' unknown=''
    states=$(LC_ALL=C apt-cache policy "$@" 2>/dev/null | awk '
        /^[^ ]/ { sub(/:.*/, ""); name = $0 }
        $1 == "Installed:" && $2 != "(none)" { printf " installed:%s ", name }
        $1 == "Candidate:" && $2 != "(none)" { printf " offered:%s ", name }')
    for package; do
        case $states in
        *" installed:$package "*) ;;
        *" offered:$package "*) known="$known $package" ;;
        *) unknown="$unknown $package" ;;
        esac
    done
}

apt_install() { # packages
    set -- -y --no-install-recommends --no-remove install "$@"
    say "installing$known"
    LC_ALL=C apt-get --print-uris "$@" 2>/dev/null | awk '
        / newly installed/ { count = $1 + $3 }
        /^Need to get/ { sub(/\/.*| of .*/, ""); fetch = $4 " " $5 }
        /^After this operation/ { disk = /freed/ ? "0 B" : $4 " " $5 }
        END { if (count) printf "deps: with dependencies %d package%s, %s to fetch, %s on disk\n",
                                count, (count > 1 ? "s" : ""), fetch, disk }' >&2
    said=$($as apt-get -qq "$@" </dev/null 2>&1) && return
    printf '%s\n' "$said" | tail -n 20 >&2
    return 1
}

# The lists are fetched if apt has none, lacks a needed package, or fails with them. An optional
# package that they lack is none of this release.
# shellcheck disable=SC2086 # lists of packages
bring() { # needed|wanted, packages
    what=$1
    shift
    [ "${OFFLINE:-0}" != 1 ] && [ "$system" = Linux ] && command -v apt-get >/dev/null 2>&1 &&
        as=$(root_by "$what") || return 0
    sort_out "$@"
    if [ -n "$unknown" ]; then
        if [ "$what" = needed ] || [ -z "$(apt-get indextargets 'Created-By: Packages')" ]; then
            if update; then sort_out "$@"; fi
        fi
    fi
    refuse_old_versions # the lists may be new
    [ -z "$unknown" ] || say "this system's archive has no$unknown"
    [ -n "$known" ] || return 0
    apt_install $known || { update && apt_install $known; } || true
    look
}

# Debian's package gcc is too old, so only a compiler that CC names by its package is installed.
# That comes first, so that nothing else is installed in vain.
# shellcheck disable=SC2086 # CC may have several words
require_compiler() {
    case " $groups " in *' demo '*) ;; *) return 0 ;; esac
    case $compiler in
    gcc-16 | clang-22) is_there cmd "$compiler" || bring needed "$compiler" ;;
    esac
    problem=$("$tools/compiler.sh" $compiler) && return
    printf '%s\n' "$problem" | while read -r line; do say "$line"; done
    exit 1
}

# npm installs them in the build directory, where no linter and no archive meets them.
bring_page_linters() {
    from=$tools/page-lint into=$build/page-lint
    if cmp -s "$from/package-lock.json" "$into/installed.json" 2>/dev/null; then
        return
    elif ! is_there cmd npm ||
        ! node -e 'process.exitCode = parseInt(process.versions.node) >= 26 ? 0 : 1'; then
        say "left out: the linters of the page; install Node.js 26 or newer, with npm"
    elif [ "${OFFLINE:-0}" = 1 ]; then
        say "left out: the linters of the page, which npm installs without OFFLINE=1"
    else
        say "installing ESLint and TypeScript in $into, with npm"
        mkdir -p "$into"
        rm -f "$into/installed.json"
        cp "$from/package.json" "$from/package-lock.json" "$into"
        if npm ci --prefix "$into" --ignore-scripts --no-audit --no-fund --loglevel=error >&2; then
            cp "$from/package-lock.json" "$into/installed.json"
        else
            say "left out: the linters of the page, because npm has failed"
        fi
    fi
}

look
if [ "$target" = absent ]; then
    echo "$absent"
    exit 0
fi
refuse_old_versions
require_compiler
# shellcheck disable=SC2086
[ -z "$needed" ] || bring needed $needed
if [ -n "$needed" ]; then
    say "missing:$missing"
    say "install the packages that hold them; $where:"
    say "  $installer$needed"
    exit 1
fi
# shellcheck disable=SC2086
[ -z "$wanted" ] || bring wanted $wanted
[ -z "$losses" ] || printf '%s\n' "$losses" >&2
case " $groups " in *' lint '*) bring_page_linters ;; esac

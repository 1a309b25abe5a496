#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Is installed as mpicc, mpicxx, mpifort and mpiexec, and under their other usual names, in a
# directory that is in nobody's PATH by default. See pvm-mpicc(1).
set -euf
name=${0##*/}
bindir=$(dirname "$(readlink -f "$0")")
libdir=${bindir%/*}
pvm_libdir=${libdir%/pvm3/mpi}
# Linkers differ in their default. It precedes the user's options, which may override it.
runpath_option=-Wl,--enable-new-dtags

start_ranks() {
    for pvm in "$libdir/../../../bin/pvm" "$libdir/../../../../bin/pvm"; do
        [ ! -x "$pvm" ] || exec "$pvm" mpirun "$@"
    done
    exec pvm mpirun "$@"
}

print_usage() {
    cat <<END
usage: pvm $name [ compiler options ] file ...
Compiles and links an MPI program with $compiler; set $variable to use another compiler.

  --showme           print the compiler's command line instead of running it
  --showme:compile   print the options for compiling
  --showme:link      print the options for linking
  --showme:bindir    print the directory to put first in PATH for CMake or ./configure

See pvm-mpicc(1).
Example:  pvm $name -O2 -o ring ring.$extension
END
}

# Prints the arguments on one line, quoted for the shell and for CMake.
show() {
    line=
    for word; do
        case $word in
        *[!-[:alnum:]_+=/.,:@%]* | '') word=\"$(printf '%s' "$word" | sed 's/["$`\\]/\\&/g')\" ;;
        esac
        line="$line${line:+ }$word"
    done
    printf '%s\n' "$line"
}

# Runs its arguments as a command, with the options for linking appended. PVM's own libraries are
# linked only into a program that uses them, as for pvm_state(3).
with_libraries() {
    set -- "$@" "-L$libdir" "-Wl,-rpath,$libdir" "-L$pvm_libdir" "-Wl,-rpath,$pvm_libdir" \
        -Wl,--push-state,--as-needed
    for library in fpvm3 gpvm3 pvm3; do
        if [ -e "$pvm_libdir/lib$library.so" ]; then
            set -- "$@" "-l$library"
        elif [ -e "$pvm_libdir/lib$library.so.3" ]; then # a wheel has no links
            set -- "$@" "$pvm_libdir/lib$library.so.3"
        fi
    done
    "$@" -Wl,--pop-state -lmpi
}

# Answers a question of a build system.
answer() {
    case $1 in
    compile) show "-I$libdir/include" ;;
    link) with_libraries show $runpath_option ;;
    incdirs) show "$libdir/include" ;;
    libdirs) show "$libdir" ;;
    libs) echo mpi ;;
    command) printf '%s\n' "$compiler" ;;
    bindir) printf '%s\n' "$bindir" ;;
    version) echo "$name: MPI 3.1.0 of PVM" ;;
    *)
        echo "$name: --showme:$1 is unknown. Use compile, link, incdirs, libdirs, libs," \
            "command, bindir or version." >&2
        return 1
        ;;
    esac
}

# An installation that was built without gfortran has only the sources of the modules.
compile_modules() {
    for module in mpi mpi_f08; do
        if [ ! -e "$libdir/include/$module.mod" ] && [ -w "$libdir/include" ]; then
            # shellcheck disable=SC2086 # as below
            (cd "$libdir/include" && $compiler -fsyntax-only $module.f90) >/dev/null 2>&1 || true
        fi
    done
}

case $name in
mpiexec | mpirun) start_ranks "$@" ;;
mpicxx | mpic++) variable=OMPI_CXX compiler=${OMPI_CXX:-c++} extension=cpp ;;
mpifort | mpif77 | mpif90) variable=OMPI_FC compiler=${OMPI_FC:-gfortran} extension=f90 ;;
*) variable=OMPI_CC compiler=${OMPI_CC:-cc} extension=c ;;
esac
if [ "$*" = --help ]; then
    print_usage
    exit
fi
[ "$variable" != OMPI_FC ] || compile_modules

action=exec links=true has_input=false
for word; do
    shift
    case $word in
    --showme:* | -showme:*)
        answer "${word#*:}"
        exit
        ;;
    --showme | -showme | -show)
        action=show has_input=true
        continue
        ;;
    -c | -E | -M | -MM | -S | -fsyntax-only) links=false ;;
    - | [!-]*) has_input=true ;;
    esac
    set -- "$@" "$word"
done

if [ $action = exec ] && ! command -v "${compiler%% *}" >/dev/null; then
    echo "$name: the compiler ${compiler%% *} is missing. Install it, or set $variable to" \
        "another one." >&2
    exit 127
fi
# A library would turn a question such as -v into an attempt to link.
# shellcheck disable=SC2086 # the compiler may have several words, as in "ccache gcc"
if $has_input && $links; then
    with_libraries $action $compiler "-I$libdir/include" $runpath_option "$@"
else
    $action $compiler "-I$libdir/include" "$@"
fi

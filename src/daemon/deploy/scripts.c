/* SPDX-License-Identifier: BSD-3-Clause */
/* The texts of the two scripts. In both, $h is the bundle's hash, $n its size, $r a row of
 * base/places.def, $c the cache of that row, $d the bundle's folder in the cache, and $q the caches
 * that were tried already. The store script receives into the temporary file $d/$t. cached()
 * sets $y to the daemon that runs on this host; another host that shares $d may need the other. */
#include "deploy/scripts.h"

#include "base/copies.h"
#include "base/loader.h"
#include "base/ranks.h"
#include "base/version.h"

/* The empty line ends a banner that has no line end. pick() takes the row $r, and mine() has the
 * rule of settings/places.h for levels; it follows links if $1 is L. size() sets $s by ls, because
 * `wc -c` of busybox reads the whole file. */
#define COMMON                                                                                     \
    "echo; uid=$(id -u); "                                                                         \
    "pick() { "                                                                                    \
    "c=${r#*:}; c=${c%:*}; case $c in /*) ;; *) return 1;; esac; "                                 \
    "c=${c%/}${r##*:}; d=$c/$h; case $r in :*) o=L;; *) o=;; esac; "                               \
    "case $q in *\":$c:\"*) false;; *) q=$q:$c:;; esac; "                                          \
    "}; "                                                                                          \
    "mine() { "                                                                                    \
    "set -- \"$2\" $(ls -ldn$1 \"$2\"); "                                                          \
    "case $2 in l*|????????w*) false;; ?????w*) test \"$5\" = $uid;; esac && "                     \
    "test \"$4\" = $uid || { echo \"$1 is not yours alone\"; false; }; "                           \
    "}; "                                                                                          \
    "size() { set -- $(LS_BLOCK_SIZE=1 ls -ln \"$1\"); s=$5; }; "                                  \
    "whole() { test -f \"$1\" && size \"$1\" && test $s = $n; }; "                                 \
    "runs() { \"$@\" --version >/dev/null </dev/null; }; "                                         \
    "choose() { "                                                                                  \
    "y=$d/" COPY_FITTED "/pvmd; "                                                                  \
    "if runs \"$d/pvmd\" && if test -f \"$y\"; then runs \"$d/pvm-run\"; fi; "                     \
    "then y=$d/pvmd; else runs \"$y\"; fi; "                                                       \
    "} 2>/dev/null; "                                                                              \
    "owned() { mine \"$o\" \"${c%/*}\" && mine \"$o\" \"$c\" && mine \"\" \"$d\"; }; "             \
    "cached() { whole \"$d/pvmd\" && owned && mine \"\" \"$d/pvmd\" && choose; } >/dev/null; "

/* A row is the word OTHERWISE:VALUE:BELOW. */
#define COPIES(variable, otherwise, below)                                                         \
    " \"" otherwise ":${" variable ":-" otherwise "}:" below "\""
#define STATE(variable, otherwise, below)
#define WORK(variable, otherwise, below)

const char deploy_find_script[] = COMMON
    "p=$1 l=$2; shift 2; "
    /* Without -s, the daemon of PVM 3.4 would take the option for a hostfile and start. */
    "says() { case $(\"$1\" -s --version 2>&1 </dev/null) in *\"$2\"*) ;; *) false;; esac; }; "
    "fits() { test -z \"$l\" || says \"$1\" \"compatible with PVM\"; }; "
    /* A shared folder may hold a daemon for another processor or other libraries. */
    "test -x \"$p\" && fits \"$p\" && exec \"$p\" \"$@\"; "
    /* Our first release lacks the option too. */
    "command -v pvmd >/dev/null && { test \"$(command -v pvmd)\" -ef \"$p\" || { "
    "{ fits pvmd || says pvmd \"usage: pvmd [-dMASK]\"; } && exec pvmd \"$@\"; }; }; "
    "m=$(uname -sm) h=; "
    "for b in $l; do "
    "test \"Linux ${b%%/*}\" = \"$m\" || test \"${b%%/*}\" = \"${m% *}-${m#* }\" || continue; "
    "b=${b#*/}; h=${b%/*} n=${b#*/}; "
    "q=; for r in"
#include "base/places.def"
    "; do pick && cached && exec \"$y\" \"$@\"; done; "
    "done; "
    /* The PATH of ssh lacks ~/.local/bin. Another release serves only if we have no bundle. */
    "p=$HOME/.local/bin/pvmd; "
    "test -x \"$p\" && says \"$p\" \"${h:+" PVM_RELEASE "}, compatible with PVM\" && "
    "exec \"$p\" \"$@\"; "
    "command -v gzip >/dev/null && echo pvm-gzip; "
    "echo \"pvm-agent? $m\"; exit 127";

const char deploy_store_script[] = COMMON
    "h=$1 n=$2 t=new.$3 z=$4 l=$5 k=$6 w=$7 q=; shift 7; "
    "clean() { "
    "rm -rf \"$d/$t\" \"$d/$t.d\"; test -f \"$d/pvmd\" || rm -f \"$d/" COPY_MARK "\"; "
    "rmdir \"$d\" 2>/dev/null; "
    "}; "
    /* Running an empty file detects noexec, which `test -x` of busybox does not. */
    "prepare() { "
    "for f in \"${c%/*}\" \"$c\"; do mkdir -p \"$f\" && mine \"$o\" \"$f\" || return; done; "
    "mkdir -p \"$d\" && mine \"\" \"$d\" || return; "
    "if test -f \"$d/pvmd\"; then mine \"\" \"$d/pvmd\" || return; fi; "
    "true >\"$d/" COPY_MARK "\" && true >\"$d/$t\" && chmod 700 \"$d/$t\" && "
    "{ \"$d/$t\" </dev/null || { echo \": programs may not run there\"; false; }; } || "
    "{ clean; false; }; "
    "}; "
    /* It works in pieces, so that the master can tell a slow line from a dead one. */
    "receive() { "
    "s=0; "
    "while e=$(dd bs=65536 count=8 2>&1 >>\"$1\"); do "
    "b=$s; size \"$1\"; test $s -gt $b || return 0; echo pvm-received $s; "
    "done; "
    "echo \"pvm-unwritten ${e##*: }\"; false; "
    "}; "
    "unzip() { if test $z = gzip; then gzip -dc | receive \"$1\"; else receive \"$1\"; fi; }; "
    "parts() { "
    "mkdir -p \"$x/lib/" RANKS_LIBRARIES "/" RANKS_STUBS "\" \"$x/" LOADER_LIBC_FOLDER "\" && "
    "for f in $l; do "
    "b=${f#*:}; "
    "dd if=\"$1\" of=\"$x/${f%%:*}\" bs=4096 skip=${b%:*} count=${b#*:} || return; "
    "done; "
    "}; "
    "split() { "
    "e=$(umask 077; parts \"$1\" 2>&1) || { echo \"pvm-unwritten ${e##*: }\"; false; }; "
    "}; "
    /* A host can do without the console. The arguments are the words of a loader. */
    "try() { "
    "for f in \"$x\"/pvm?*; do "
    "chmod 700 \"$f\"; "
    "e=$(LC_ALL=C; export LC_ALL; runs \"$@\" \"$f\" 2>&1) && continue; "
    "echo \"status $?${e:+: }${e#*\"$f\": }\" | { read -r e; echo \"pvm-unfit $e\"; }; "
    "test $w = first && trap - EXIT; return 1; "
    "done; "
    "}; "
    "bundle() { "
    "unzip \"$d/$t\" && whole \"$d/$t\" && y=$d/$t && "
    "{ test -z \"$l\" || { split \"$y\" && try && y=$x/pvmd; }; } && "
    "\"$y\" -bundle unpack \"$d/$t\"; "
    "}; "
    "libc() { "
    "y=$x/" LOADER_LIBC_FOLDER "; set -- \"$y/" LOADER_NAME "\" --library-path \"$y\"; "
    "unzip \"$x/all\" && read n l <\"$x/all\" && whole \"$x/all\" && split \"$x/all\" && "
    "chmod 700 \"$1\" && try \"$@\" && \"$@\" \"$x/pvmd\" -bundle fit \"$d/$t\" \"$y\"; "
    "}; "
    "store() ( "
    "trap clean EXIT; trap \"exit 1\" HUP INT PIPE TERM; trap \"\" XFSZ; "
    "echo \"pvm-folder $d\"; x=$d/$t.d; $1 && echo pvm-stored; "
    "); "
    "for r in"
#include "base/places.def"
    "; do "
    "k=$(($k - 1)); "
    "pick || { test $k -ge 0 || echo pvm-refused; continue; }; "
    "test $k -lt 0 || continue; "
    "if cached; then echo pvm-cached; test $w = libc && clean; "
    "elif test $w = libc; then owned && store libc && choose || exit; "
    "elif e=$(umask 077; prepare 2>&1); then store bundle || exit; y=$d/pvmd; "
    "else echo \"pvm-refused $c: ${e##*: }\"; continue; fi; "
    "exec \"$y\" \"$@\" </dev/null; "
    "done; exit 1";

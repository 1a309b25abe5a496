# SPDX-License-Identifier: BSD-3-Clause
"""Stands in for ssh. Each login is a computer of its own, whose files lie in the folder LOGIN of
the caller's home, which is also its PVM_TMP.

Its home is LOGIN/home. Where the kernel allows user namespaces it also has its own /tmp and
/dev/shm, and in the place of the caller's home, the tests' working folder, it sees own_view(). The
file LOGIN.env may end the login, set variables, and put further mounts into the variable `setup`.
A login cannot use FUSE unless that file exports `has_fuse`.
"""
import functools
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

import pvmtest

LOGIN = r"""#!/bin/sh
login=$1
while [ $# -gt 1 ]; do
    if [ "$1" = -l ]; then login=$2; fi
    shift
done
unset PVMSOCK
top=$HOME
export PVM_TMP="$top/$login"
mkdir -p "$PVM_TMP/home" "$PVM_TMP/tmp"
%s
if [ -e "$top/$login.env" ]; then . "$top/$login.env"; fi
exec %s sh -c "$1"
"""
MOUNTS = r"""for folder in "$PVM_TMP" %s; do
    mount --bind -o X-mount.mkdir "$folder" "$PVM_TMP$folder"
done
mount -t tmpfs none /dev/shm
test ! -d /etc/profile.d || mount -t tmpfs none /etc/profile.d
mount --rbind "$PVM_TMP/tmp" /tmp
case $top in /tmp/*) ;; *) mount --rbind "$PVM_TMP$top" "$top"; esac
test "$has_fuse" || test ! -e /dev/fuse || mount --bind /dev/null /dev/fuse
eval "$setup"
unset top setup has_fuse
cd "$HOME"
"""


def in_namespaces(letters, setup=":"):
    """Words that run a command in the namespaces of these options of unshare(1). Only the lines
    |setup| are root there: the command has the caller's uid, and no capability."""
    unshare = shutil.which("unshare") or "unshare"
    return [unshare, "-r" + letters, "sh", "-ec", '%s\nexec %s --map-user=%d --map-group=%d "$@"' %
            (setup, unshare, os.geteuid(), os.getegid()), "sh"]


@functools.cache
def has_namespaces():
    probe = in_namespaces("mnu", "mount -t tmpfs none /dev/shm") + ["true"]
    return bool(shutil.which("unshare")) and not subprocess.call(probe, stderr=subprocess.DEVNULL)


def own_view(home, login, name=""):
    """The file that |login| sees as |name| in the caller's |home|."""
    return pathlib.Path(f"{home}/{login}{home}", name)


def script(*, shared=(), shares_home=False, has_own_name=False):
    """All logins see the folders |shared|. With |shares_home| they have the caller's home, /tmp and
    working folder, as on a cluster. With |has_own_name| `setup` may set the host's name, without
    which `pvm run` takes a login for the caller's computer."""
    if shares_home:
        return LOGIN % ("", "")
    if not has_namespaces():
        return LOGIN % ('export HOME="$PVM_TMP/home" TMPDIR="$PVM_TMP/tmp"; cd', "")
    build = pvmtest.Build()
    system = [str(folder) for folder in (build.source, build.folder, sys.prefix)]
    seen = [*map(str, shared), *(folder for folder in system if folder.startswith("/tmp/"))]
    return LOGIN % ('export HOME="$PVM_TMP/home" top setup=',
                    shlex.join(in_namespaces("m" + "u" * has_own_name, MOUNTS % shlex.join(seen))))


def host_lines(names, mark=""):
    """Lines of a hostfile that put these hosts on this computer, without a name being looked up."""
    return "".join(f"{mark}${name} ip=127.0.0.{number} lo={name}\n"
                   for number, name in enumerate(names, 2))

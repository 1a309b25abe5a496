# SPDX-License-Identifier: BSD-3-Clause
"""Builds the last release from the git history, once for each Build.cache()."""
import os
import shutil
import subprocess

import pvmtest

TARGETS = [name + ".staged" for name in ("pvmd", "pvm", "pvm-run", "libpvm3", "libgpvm3",
                                         "libpvm3.a", "libgpvm3.a", "libpvm3seal")]


def run(command, **more):
    """The output of a build step. The flags of the current build do not apply to it."""
    env = {name: value for name, value in os.environ.items() if not name.endswith("FLAGS")}
    env["CCACHE_DISABLE"] = "1"  # a test's home is new each time, and a miss costs a third more
    done = subprocess.run([str(word) for word in command], capture_output=True, env=env,
                          timeout=900, check=False, **more)
    if done.returncode:
        raise pvmtest.Failure("%s: %s" % (command[0], (done.stdout + done.stderr)[-2000:].decode(
            errors="replace")))
    return done.stdout


def git(build, *words):
    return run(["git", "-c", "safe.directory=%s" % build.source, "-C", build.source, *words])


def commit_of(build):
    return (build.source / "tools/last-release.txt").read_text().strip()


def missing(build):
    """Why the release cannot be built here, or None."""
    try:
        git(build, "cat-file", "-e", commit_of(build) + "^{commit}")
    except (OSError, pvmtest.Failure):
        return "no git history with the release %s; `git fetch --unshallow` gets it" % (
            commit_of(build))
    return None


def make(build):
    """A Build of the release with the targets above, not optimised."""
    source = build.cache() / "releases" / commit_of(build)
    old = pvmtest.Build(source / "build")
    old.source, old.include = source, source / "include"
    if (source / "built").exists() and (source / "built").read_text() == str(source):
        return old
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    run(["tar", "x", "-C", source], input=git(build, "archive", commit_of(build)))
    run(["meson", "setup", old.folder, source, "-Doptimization=0", "-Ddebug=false",
         "-Dwerror=false", "-Dfortran=disabled", "-Dfabric=disabled", "-Dtests=false", "--prefix",
         source / "prefix", "--libdir", "lib"])
    run(["ninja", "-C", old.folder, *TARGETS])
    (source / "built").write_text(str(source))
    return old

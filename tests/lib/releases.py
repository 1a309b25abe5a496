# SPDX-License-Identifier: BSD-3-Clause
"""Builds earlier releases from the git history, once for each Build.cache()."""
import collections
import os
import shutil
import subprocess

import pvmtest

Release = collections.namedtuple("Release", "commit name protocol")
RELEASES = {release.commit: release for release in (Release("7c5368b", "0.1.0", 3),
                                                    Release("5b8655f", "0.1.0", 4),
                                                    Release("b334562", "4.0.0", 5),
                                                    Release("ad275017", "4.0.0", 5),
                                                    Release("94cf1c89", "4.0.0", 6),
                                                    Release("22b44357", "4.0.0", 7),
                                                    Release("7f6cdc14", "4.0.0", 9),
                                                    Release("cb905f9f", "4.0.0", 9),
                                                    Release("f62fb806", "4.0.0", 10),
                                                    Release("a97ca6ee", "4.1.0", 11),
                                                    Release("e3ef5487", "4.2.0", 12),
                                                    Release("d4f1ba1f", "4.3.0", 13),
                                                    Release("45414e0d", "4.4.0", 14))}
# A release that makes its own stage, and one that does not.
STAGED_TARGETS = ["examples/farm/farm", *(name + ".staged" for name in (
    "pvmd", "pvm", "tracer", "libpvm3", "libgpvm3", "libpvm3.a", "libgpvm3.a", "libpvm3seal"))]
TARGETS = ["src/pvmd/pvmd", "src/console/pvm", "src/tracer/tracer", "examples/farm/farm",
           "src/libpvm/libpvm3.a", "src/libpvm/libpvm3seal.so", "src/libgpvm/libgpvm3.a",
           "src/libgpvm/libgpvm3.so.3.4.6"]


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


def missing(build, release):
    """Why |release| cannot be built here, or None."""
    try:
        git(build, "cat-file", "-e", release.commit + "^{commit}")
    except (OSError, pvmtest.Failure):
        return "no git history with the release %s; `git fetch --unshallow` gets it" % (
            release.commit)
    return None


def stage(old):
    """These releases look for their parts in the build folder, so their stage is made of links."""
    old.bin.mkdir(parents=True)
    old.lib.mkdir()
    for target in TARGETS:
        path = old.folder / target
        if not path.name.startswith("lib"):
            (old.bin / path.name).symlink_to(path)
    for path in old.folder.glob("src/lib*pvm/lib*pvm3*"):
        if path.is_file():
            (old.lib / path.name).symlink_to(path)


def make(build, release):
    """A Build of |release| with the targets above, not optimised. Its libraries believe that they
    are installed in |prefix|, which does not exist."""
    has_stage = release.protocol >= 10
    source = build.cache() / "releases" / release.commit
    old = pvmtest.Build(source / "build")
    old.source, old.include = source, source / "include"
    if not has_stage:
        old.pvmd = old.folder / "src/pvmd/pvmd"  # as it names itself
    old.prefix = source / "prefix"
    if old.stage.exists() and (source / "built").exists() and (
            source / "built").read_text() == str(old.prefix):
        return old
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    run(["tar", "x", "-C", source], input=git(build, "archive", release.commit))
    no_tests = ["-Dtests=false"] * ("'tests'" in (source / "meson_options.txt").read_text())
    run(["meson", "setup", old.folder, source, "-Doptimization=0", "-Ddebug=false",
         "-Dwerror=false", "-Dfortran=disabled", "-Dfabric=disabled", *no_tests, "--prefix",
         old.prefix, "--libdir", "lib"])
    of_copies = ["pvm-run.staged"] if release.protocol >= 12 else []
    run(["ninja", "-C", old.folder, *(STAGED_TARGETS if has_stage else TARGETS), *of_copies])
    if not has_stage:
        stage(old)
    (source / "built").write_text(str(old.prefix))
    return old

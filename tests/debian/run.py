#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs Debian's own PVM programs, as they are packaged, on our libraries and daemon.

All programs of pvm-examples, and some others, were linked with the original libpvm3.so.3; here they
find ours. Each story says what they must print, as a function of the number of hosts; --original
runs the same stories on Debian's PVM with one host, which proves that they tell the truth. Every
task leaves a note of the libraries it has mapped (helpers/witness.c). Output is TAP.
Next: stage.py, what stories are told with; then any of them, for instance examples.py.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time

import examples
import groups
import mailboxes
import others
import tools
from stage import CONFORMANCE, DEBIAN, HERE, Stage, Wrong, expect, machine, mppbed

STORIES = examples.STORIES + tools.STORIES + groups.STORIES + mailboxes.STORIES + others.STORIES
PACKAGES = {others.FONT: "xfonts-base", "Xvfb": "xvfb"}


class Tap:
    def __init__(self):
        self.count = 0
        self.failed = 0

    def result(self, good, name, detail=""):
        self.count += 1
        self.failed += not good
        print("%s %d - %s" % ("ok" if good else "not ok", self.count, name))
        for line in str(detail).splitlines():
            print("#   " + line)
        sys.stdout.flush()

    def skip(self, name, reason):
        self.count += 1
        print("ok %d - %s # SKIP %s" % (self.count, name, reason), flush=True)


def cannot_run(side, programs):
    """Words on why these programs cannot be run here, or None."""
    for name in programs:
        path = DEBIAN / name
        if not path.exists():
            return "%s is not installed" % PACKAGES.get(name, name)
        linked = subprocess.run(["ldd", str(path)], stdout=subprocess.PIPE,
                                stderr=subprocess.DEVNULL, text=True,
                                env=dict(os.environ, LD_LIBRARY_PATH=str(side.lib))).stdout
        missing = re.findall(r"(\S+) => not found", linked)
        if missing:
            return "%s needs %s" % (name, ", ".join(missing))
    return None


def untold():
    """Programs of pvm-examples that no story runs; None where the package is not installed."""
    files = subprocess.run(["dpkg-query", "-L", "pvm-examples"], stdout=subprocess.PIPE,
                           stderr=subprocess.DEVNULL, text=True).stdout
    told = {name for _, programs in STORIES for name in programs}
    return sorted(set(re.findall(r"^/usr/bin/(.+)$", files, re.M)) - told) if files else None


PRELOADED = ("witness", "reopen")  # helpers that are libraries


def build_preloaded(side):
    for name in PRELOADED:
        subprocess.run([os.environ.get("CC", "cc"), "-shared", "-fPIC", "-O1", "-Wall", "-o",
                        str(side.bin / (name + ".so")), str(HERE / "helpers" / (name + ".c"))],
                       check=True)


def tell_stories(side, hosts, tap, options):
    only, record = options.only, options.original and options.record
    begin = time.monotonic()
    environment = {"PVM_PATH": "%s:%s" % (DEBIAN, side.bin),
                   "LD_PRELOAD": str(side.bin / "witness.so")}
    if options.nodes:
        environment.update(mppbed.environment(options.nodes, size=64))
    with machine.Machine(side, environment=environment, hosts=hosts) as vm:
        stage = Stage(vm, hosts)
        stage.witness.mkdir()
        vm.env["PVM_TEST_WITNESS"] = str(stage.witness)
        trouble = []
        for story, programs in STORIES:
            name = "%s, %d host%s: %s" % (side.name, hosts, "s" if hosts > 1 else "",
                                          story.__name__.replace("_", " "))
            if (only and story.__name__ not in only) or story.__name__ in options.without:
                continue
            reason = cannot_run(side, programs)
            if reason:
                tap.skip(name, reason)
                continue
            try:
                vm.surround("groups" if story.__module__ == "groups" else "vm")
                stage.forget()
                story(stage)
                stage.check_transcript(HERE / "expected" / (story.__name__ + ".txt"), record)
                left = vm.wait_for_end(vm.baseline)
                expect(len(left), 0, "processes left behind")
                tap.result(True, name)
            except (Wrong, OSError, ValueError, IndexError) as problem:
                tap.result(False, name, "%s: %s" % (type(problem).__name__, problem))
                trouble += vm.stop()
        trouble += vm.stop()
        tap.result(not trouble, "%s, %d hosts: the machine ends and nothing remains" %
                   (side.name, hosts), "\n".join(trouble))
    print("# %s, %d hosts: %.1f s" % (side.name, hosts, time.monotonic() - begin))


def arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--tree", default=os.environ.get("PVM_TEST_BUILD"),
                        help="our build folder; the next three are found there")
    parser.add_argument("--include", help="our header directory")
    parser.add_argument("--lib", help="our library directory")
    parser.add_argument("--pvmd", help="our daemon")
    parser.add_argument("--original", action="store_true",
                        help="run the stories on the original PVM, one host")
    parser.add_argument("--record", action="store_true",
                        help="with --original: store the transcripts in expected/")
    parser.add_argument("--hosts", type=int, action="append", help="how many hosts (1 and 4)")
    parser.add_argument("--nodes", choices=["local", "far"],
                        help="spawned tasks are on compute nodes of the first host")
    parser.add_argument("--without", nargs="+", default=[], help="stories to leave out")
    parser.add_argument("only", nargs="*", help="stories to tell")
    return parser.parse_args()


def main():
    machine.end_orderly_on_signals()
    options = arguments()
    tap = Tap()
    scratch = tempfile.mkdtemp(prefix="pvm-debian-")
    build = os.environ.get("PVM_TEST_CACHE", scratch)
    begin = time.monotonic()
    try:
        if options.original:
            side = machine.original("original", build)
            hosts = [1]
        else:
            side = machine.ours(options.tree, options.include, options.lib, options.pvmd, build)
            hosts = options.hosts or [1, 4]
        if not side:
            print("1..0 # SKIP %s" % ("the original is not installed" if options.original else
                                      "no build folder given (--tree)"))
            return 0
        helpers = sorted((HERE / "helpers").glob("*.c"))
        shared = sorted((CONFORMANCE / "helpers").glob("*.c"))
        if any(not cannot_run(side, programs) for _, programs in STORIES):
            side.build([h for h in helpers if h.stem not in PRELOADED] + shared, CONFORMANCE)
            build_preloaded(side)
        else:
            print("1..0 # SKIP pvm-examples is not installed")
            return 0
        if untold() is None:
            tap.skip("every example has a story", "pvm-examples is not installed")
        else:
            tap.result(not untold(), "every example has a story", "\n".join(untold()))
        for count in hosts:
            tell_stories(side, count, tap, options)
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
    print("1..%d" % tap.count)
    print("# suite debian: %.1f s, %d failed" % (time.monotonic() - begin, tap.failed))
    return 1 if tap.failed else 0


if __name__ == "__main__":
    sys.exit(main())

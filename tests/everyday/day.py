# SPDX-License-Identifier: BSD-3-Clause
"""Goes through the steps of a story, in one way and in one place."""
import pathlib
import shutil
import subprocess
import sys

import judge
import sites
from computers import Hosts, VirtualMachine

HERE = pathlib.Path(__file__).resolve().parent
# The options of `pvm run` and `pvm -np`. pool.py has those of an executor.
PLACES = {"alone": "",
          "shared": "-S :,north",
          "copies": "-S north,south --no-local --copy-folder",
          "beside": "-S :,north --copy-folder",
          "unasked": "-S north --no-local",
          "outdated": "-S :,north",
          "sshfs": "-S north --no-local --copy-folder"}


def mount_sshfs(vm, north):
    """Both computers get a project that seems to be on sshfs, each from a server of its own."""
    library = north.home / "sshfs.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, HERE / "sshfs.c"], check=True)
    vm.env["LD_PRELOAD"] = shutil.copy(library, vm.home)
    north.write("project/.keep", "")
    north.as_root(f"cp {library} {vm.home}")  # jobs get the user's variable
    north.at_login(f"export LD_PRELOAD={library}")


def make_hosts(vm, story, place):
    hosts = Hosts(vm)
    if place == "shared":
        # The user's home is hidden from a login, so the folder comes in as its current one.
        north = hosts.make("north")
        north.at_login(f"cd {vm.folder}")
        north.as_root(f"mount --no-canonicalize --bind -o X-mount.mkdir . {vm.folder}")
        return
    if place == "outdated":
        north = hosts.make("north")
        north.write("project/job", story.files["job"])
        return
    if place == "sshfs":
        mount_sshfs(vm, hosts.make("north"))
        return
    for name in "north", "south":
        if name in PLACES[place]:
            sites.make(hosts, name, sites.drawn(f"{story.name} {name}"))


def results(build, story, way, place):
    """A judge.Result for each step. The way "plain" is the oracle: see verbs.sh."""
    with VirtualMachine(build) as vm:
        if place != "alone":
            make_hosts(vm, story, place)
        vm.env.update(WAY=way, PLACE=place, HOSTS=PLACES[place], PYTHON=sys.executable,
                      EVERYDAY=str(HERE), CPATH=str(build.include), LIBRARY_PATH=str(build.lib),
                      PYTHONDONTWRITEBYTECODE="1")
        for name, text in story.files.items():
            vm.write(name, text)
        found = []
        for step in story.steps:
            done = vm.sh(f'. "$EVERYDAY/verbs.sh"\n{step}', status=None)
            found.append(judge.Result(done.status, done.out, done.err, judge.tree_of(vm.folder)))
        return found

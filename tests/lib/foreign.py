# SPDX-License-Identifier: BSD-3-Clause
"""Cross-compiles this tree and runs it here (tools/foreign.sh). The results stay in
Build.cache(), so the next run is incremental."""
import fcntl
import json
import os
import subprocess

from pvmtest import Failure, size

PREPARE_LIMIT_S = 400
BUILD_LIMIT_S = 600
TEST_LIMIT_S = 1200
PATIENCE = 30  # times the limit of a test, which is meant for the processor here

# Pure layers must not depend on the processor, and system code must work in an emulator.
LAYERS = ("base", "wire", "link", "log", "detect", "core", "client", "shm", "crypto", "os", "pvmd")
# Simulations of thousands of steps: minutes under an emulator, and no bytes in them that the others
# do not see.
LONG = {"core_mailbox", "core_memory", "detect_crowd", "link_mesh_bulk", "link_mesh_chaos",
        "link_mesh_crowd", "link_mesh_faults", "link_paths", "link_recipes", "link_relay",
        "link_rest", "log_cluster", "log_splits"}
# Drawn runs whose code the other tests of their layer reach too; for `make night`.
SLOW = {"client_queue", "client_seq", "core_groups", "core_mbox", "link_far", "link_mesh",
        "shm_corrupt", "shm_memory"}
LEFT_OUT = size(LONG | SLOW, LONG | SLOW, LONG)
# Further seeds find no further fault of a processor, and client_chain's take ten minutes there.
AT_FULL_SIZE = size("0", "0", "1")


class Foreign:
    """One processor; |name| is Debian's word for it."""

    def __init__(self, build, name):
        self.source = build.source
        self.folder = build.cache() / "foreign" / name
        self.tree = self.folder / "build"
        self.name = name

    def run_alone(self, command, limit_s):
        """Tests that are started by hand share the folder."""
        self.folder.parent.mkdir(parents=True, exist_ok=True)
        with open(self.folder.with_suffix(".lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            return subprocess.run(command, capture_output=True, text=True, check=False,
                                  timeout=limit_s)

    def prepare(self):
        """None, or words about what is missing here."""
        done = self.run_alone([str(self.source / "tools" / "foreign.sh"), self.name,
                               str(self.folder)], PREPARE_LIMIT_S)
        if done.returncode == 77:
            return done.stdout.strip()
        if done.returncode != 0:
            raise Failure("tools/foreign.sh: " + (done.stderr or done.stdout)[-1500:])
        return None

    def make(self, targets):
        done = self.run_alone(["ninja", "-C", str(self.tree), "--quiet"] + targets, BUILD_LIMIT_S)
        if done.returncode != 0:
            raise Failure("ninja for %s: %s" % (self.name, (done.stderr + done.stdout)[-1500:]))

    def layer_tests(self):
        """{name: target} of the tests that mean something here."""
        text = subprocess.run(["meson", "introspect", "--tests", str(self.tree)], text=True,
                              check=True, stdout=subprocess.PIPE).stdout
        found = {}
        for test in json.loads(text):
            paths = [word for word in test["cmd"] if word.startswith(str(self.tree))]
            target = paths[0][len(str(self.tree)) + 1:] if paths else ""
            _, suite, _, layer, program = (target.split("/") + [""] * 4)[:5]
            if suite == "unit" and layer in LAYERS and program.replace("_test", "") not in LEFT_OUT:
                found[test["name"]] = target
        return found

    def test_layers(self):
        """Runs the unit tests of the layers; Failure with what they said."""
        tests = self.layer_tests()
        self.make(list(tests.values()))
        done = subprocess.run(["meson", "test", "-C", str(self.tree), "--no-rebuild", "-t",
                               str(PATIENCE), "--print-errorlogs"] + list(tests), text=True,
                              capture_output=True, check=False, timeout=TEST_LIMIT_S,
                              env=dict(os.environ, PVM_TEST_FULL=AT_FULL_SIZE))
        if done.returncode != 0:
            raise Failure(done.stdout[-3000:] + done.stderr[-500:])

    def command(self, target):
        """How a program of this tree is run from here."""
        return [str(self.folder / "run"), str(self.tree / target)]

    def wrap(self, target, path):
        """Makes |path| a program that is |target|: for daemons, which execute files."""
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("#!/bin/sh\nexec '%s' '%s' \"$@\"\n" % tuple(self.command(target)))
        path.chmod(0o755)

# SPDX-License-Identifier: BSD-3-Clause
"""The surroundings of the tests of the Python package."""
import os
import pathlib
import subprocess
import sys
import textwrap

import pytest

import fakessh
import pvmtest

HERE = pathlib.Path(__file__).resolve().parent
SOURCE = HERE.parent.parent

REFUSAL = "echo 'me@node3: Permission denied (publickey).' >&2; exit 255"
# Uses a pool, hosts that join, and the worker solver.c. No fit() ends before two hosts have begun.
GALLERY = """import array, pathlib, time, pvm
def fit(x, here=pathlib.Path.cwd()):
    (here / f"fits-on-{pvm.me().host}").touch()
    while len(list(here.glob("fits-on-*"))) < 2:
        time.sleep(0.01)
    return pvm.me().host
with pvm.Executor() as ex:
    assert list(ex.map(lambda x: x ** 2, range(1000))) == [x * x for x in range(1000)]
ex = pvm.Executor(hosts=["node1", "node2"])
scores = list(ex.map(fit, range(64), progress=True))
assert len(scores) == 64 and len(set(scores)) > 1, scores
pvm.add_hosts("node3")
worker, = pvm.spawn("solver")
worker.send(pvm.pack(2, array.array("d", [1, 2.5])), tag=1)
assert list(pvm.recv(worker, tag=2).array(2, "f8")) == [2, 5]
assert ex.options(host="node3").submit(fit, 0).result() == "node3"
"""


class Sandbox(pvmtest.Machine):
    def __init__(self, build):
        super().__init__(build)
        for name in "PVM_DPATH", "LD_LIBRARY_PATH", "OMP_NUM_THREADS":
            self.env.pop(name, None)
        self.env["SETUPTOOLS_USE_DISTUTILS"] = "stdlib"  # an old joblib imports all of setuptools

    def write(self, name, text, mode=0o644):
        path = self.tmp / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(textwrap.dedent(text))
        path.chmod(mode)
        return path

    def python(self, text, python=sys.executable):
        """Runs a script that must succeed, and returns its output."""
        outcome = self.run([python, self.write("script.py", text)], 180)
        assert outcome.status == 0, str(outcome)
        return outcome.out

    def background(self, text, **more):
        """Starts a script. Returns the process and a reader of its lines."""
        process = self.popen([sys.executable, "-u", self.write("client.py", text)], bufsize=0,
                             **{"stderr": None, **more})
        return process, pvmtest.Lines(process)

    def started(self, module):
        """Pids of the daemons' descendants that run `module`."""
        return [pid for pid in self.descendants() if module in pvmtest.words_of(pid)]

    def running(self, module):
        """The same with orphans, to see that all have ended."""
        return [pid for pid in self.processes() if module in pvmtest.words_of(pid)]

    def await_file(self, name):
        pvmtest.wait_until((self.tmp / name).exists, f"{name} is there")

    def fake_nodes(self, *, shared=(), shares_home=False):
        """Lets daemons reach node1 to node3 on this computer, without a name being looked up. They
        share nothing but the folders `shared` of this machine's; see fakessh.script()."""
        lines = fakessh.host_lines(["node1", "node2", "node3"], "&")
        ssh = fakessh.script(shared=[self.tmp / name for name in shared], shares_home=shares_home)
        more = dict(PVM_RSH=str(self.write("fake-ssh", ssh, 0o755)),
                    PVMHOSTFILE=str(self.write("hostfile", lines)))
        self.env.update(more)
        os.environ.update(more)

    def old_python_on(self, node):
        self.write(node + "/old/sitecustomize.py", "import sys; sys.version_info = 3, 9, 0")
        self.write(node + ".env", "export PYTHONPATH=$PVM_TMP/old")

    def need_own_folders(self):
        if not fakessh.has_namespaces():
            pytest.skip("the kernel allows no namespaces here")

    def use_own_directory(self, node):
        """The node works in its own version of this machine's directory, as with wd=."""
        self.need_own_folders()
        self.fake_nodes()
        self.view_of(node, "").mkdir(parents=True, exist_ok=True)
        self.write(node + ".env", f"export PVM_WD={self.tmp}")

    def view_of(self, node, name):
        """The file that the node sees in the place of this machine's `name`."""
        return fakessh.own_view(self.tmp, node, name)

    def compile(self, source, compiler="cc", *libraries):
        """A program in the current folder. It needs no file of the build folder to run."""
        archives = [self.build.lib / name for name in (*libraries, "libpvm3.a")]
        subprocess.run([*compiler.split(), "-I", self.build.include, HERE / source, *archives, "-o",
                        self.tmp / pathlib.Path(source).stem], check=True)


def only_in_full(test):
    """Leaves it to `make check-all`."""
    test.__test__ = pvmtest.FULL
    return test


def need(module):
    """Imports an optional module, or skips the test."""
    return pytest.importorskip(module, reason=f"the Python module {module} is not installed")

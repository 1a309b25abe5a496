# SPDX-License-Identifier: BSD-3-Clause
"""README.md works from its first command, which compiles PVM, and the tutorial works with the
result. test_guides.py follows the same pages, but installs the build folder instead of compiling.

The reader has a copy of the source, ~/pvm of a fresh home folder; under root it belongs to the user
nobody. The copy is compiled without optimisation to save time, and then serves to check what
`make install` builds.

With PVM_TEST_HERE=1 it uses the source itself, with its folder build; that is for tools/debian.sh.
"""
import os
import pathlib
import re
import shlex
import shutil
import subprocess

import pytest

import fakessh
import pvmtest
import transcripts
from transcripts import SYSTEM_PATH

pytestmark = [pytest.mark.full, pytest.mark.generic, pytest.mark.seconds(100)]

IS_HERE = pvmtest.setting("HERE", 0)
NOBODY = 65534
AS_NOBODY = ["setpriv", "--reuid=%d" % NOBODY, "--regid=%d" % NOBODY, "--clear-groups"]


def copy_source(machine):
    source = machine.tmp / "pvm"
    shutil.copytree(machine.build.source, source, ignore=lambda folder, names: [
        n for n in names if n in (".git", "dist", "build-release")
        or os.path.exists("%s/%s/build.ninja" % (folder, n))])
    return source


def link_programs(folder):
    """Fills |folder| with every program of the system but gfortran and the compiler cache."""
    folder.mkdir()
    found = {path.name: path for system in reversed(SYSTEM_PATH.split(":"))
             for path in pathlib.Path(system).glob("*")}
    for name in found.keys() - {"gfortran", "ccache"}:
        (folder / name).symlink_to(found[name])
    return folder


class Installer(transcripts.Reader):
    """Installs the Python package before the first block that needs it, without PyPI."""

    def lacks(self, block):
        if "$ python" not in block.text:
            return []
        if self.type("/usr/bin/python3 -c 'import mesonpy, cloudpickle, ensurepip'")[0]:
            return ["the packages of `tools/deps.sh python`"]
        self.run("/usr/bin/python3 -m venv --system-site-packages ~/env && . ~/env/bin/activate")
        self.run("pip install --no-index --no-build-isolation '%s/python'" % self.source)
        return []

    def run(self, command, status=0):
        lines = super().run(command, status)
        said = [line for line in lines if not line.startswith("compiling: ")]
        assert not command.startswith("make install") or len(said) <= 10, lines
        if command.startswith("make install"):  # the examples leave their files outside the source
            super().run("mkdir -p ~/work && cd ~/work")
        return lines


@pytest.fixture
def reader():
    """It needs no build, so it does without `vm`."""
    wrap = AS_NOBODY if os.geteuid() == 0 and not IS_HERE else []
    if pvmtest.Build().is_sanitized():
        pytest.skip("it makes a build of its own, without sanitizers")
    for tool in ["bash", "make", "meson", "ninja", "python3", *wrap[:1]]:
        if not shutil.which(tool, path=SYSTEM_PATH):
            pytest.skip(f"{tool} is not installed for all users")
    if subprocess.call([*wrap, "true"]):
        pytest.skip("root cannot become another user here")
    with pvmtest.Machine(pvmtest.Build(), wrap=wrap) as machine:
        machine.env = dict(HOME=machine.tmp, PVM_TMP=machine.tmp, TMPDIR=machine.tmp, OFFLINE="1")
        if IS_HERE:
            source = machine.build.source
            machine.env.update(PATH=SYSTEM_PATH, PVM_ALLOW_ROOT="1", PYTHONDONTWRITEBYTECODE="1")
        else:
            source = copy_source(machine)
            machine.env.update(PATH=str(link_programs(machine.tmp / "programs")),
                               MESON_OPTIONS="--buildtype=plain")
        if wrap:
            subprocess.run(["chown", "-hR", str(NOBODY), machine.tmp], check=True)
        transcripts.give_hosts(machine, fakessh.script(shares_home=True), ["north", "south"])
        reader = Installer(machine, source)
        reader.source = source
        yield reader


def expect_little_compiled(source):
    """No test was compiled, and only files that name the prefix were compiled twice."""
    objects = re.findall(r"\t(\S+\.o)\t", (source / "build/.ninja_log").read_text())
    assert objects and not [o for o in objects if o.startswith(("tests/", "sim/"))]
    demo_ns = (source / "picture.png").stat().st_mtime_ns
    again = [o for o in source.glob("build/src/library/libpvm/liblibpvm.a.p/*.o")
             if o.stat().st_mtime_ns > demo_ns]
    assert 1 <= len(again) <= 2


def add_fortran(reader):
    """A Fortran compiler that comes later gets its module, in a prefix with a blank."""
    if not (compiler := shutil.which("gfortran", path=SYSTEM_PATH)):
        reader.obstacles.add("gfortran is not installed")
        return
    reader.run("! test -e ~/.local/include/pvm3.mod")
    (reader.machine.tmp / "programs/gfortran").symlink_to(compiler)
    reader.run("cd " + shlex.quote(str(reader.source)))
    reader.run('to="$HOME/my pvm"; make install PREFIX="$to"')
    reader.run('gfortran examples/hello.f90 -I"$to/include" -L"$to/lib" -lfpvm3 -lgpvm3 -lpvm3')


def test_readme_and_tutorial_work_from_a_bare_source(reader):
    reader.follow("README.md", test=__file__)
    reader.follow("docs/tutorial.md")
    if not IS_HERE:
        expect_little_compiled(reader.source)
        add_fortran(reader)
    reader.expect_nothing_left()
    reader.skip_if_incomplete()

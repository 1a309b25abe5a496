# SPDX-License-Identifier: BSD-3-Clause
"""Daemons on the false file server of file_server.c: no loop touches it, an outage holds up only
what needs it, and hosts look again at its names. guests/test_nfs.py has one."""
import contextlib
import re
import shutil

import pytest

import mppbed
import pvmtest
from computers import VirtualMachine

pytestmark = [pytest.mark.sanitize, pytest.mark.threads, pytest.mark.generic]

FAR = "h0-1"


class Site(VirtualMachine):
    """|folder| is on the server, which only the daemons and their tasks see as one."""

    def __init__(self, build):
        if not build.is_linux():
            pytest.skip("needs the Linux build")
        super().__init__(build, folder="server")

    def popen(self, command, **options):
        return super().popen(command, **{"cwd": self.tmp, **options})

    def boot(self, **variables):
        plain = dict(self.env)
        self.env.update(variables, FILE_SERVER=str(self.folder), HOME=str(self.make("home")),
                        LD_PRELOAD=f"{self.build.helpers}/libfile_server.so "
                                   + plain.get("LD_PRELOAD", ""))
        self.start()
        self.env = plain
        self.sh("pvm conf")  # the loop runs

    def make(self, name):
        (self.folder / name).mkdir(parents=True)
        return self.folder / name

    def script(self, name, text):
        return self.write(name, f"#!/bin/sh\n{text}\n")

    def spawn(self, words):
        return self.sh(f"pvm spawn '->' {words}").out

    @contextlib.contextmanager
    def outage(self):
        mark = self.folder.with_suffix(".away")
        mark.touch()
        try:
            yield
        finally:
            mark.unlink()

    def record(self, kind):
        path = self.folder.with_suffix("." + kind)
        return path.read_text() if path.exists() else ""

    def await_problem(self, host, path):
        pattern = f"host {host} waits for a file system. It has waited .* for {path}"
        pvmtest.wait_until(lambda: re.search(pattern, self.run(["pvm", "status"]).out), pattern,
                           step_s=0.7)


@pytest.fixture(scope="module")
def site(build):
    """Two hosts, of which FAR has its daemon from the server."""
    with Site(build) as site:
        server = site.folder
        site.boot(PATH=f"{server}/bin:{site.env['PATH']}", PVM_PATH=str(server / "search"),
                  SSH_AUTH_SOCK=str(server / "agent"))
        site.script("bin/gdb", "echo a false gdb")
        shutil.copytree(build.bin, server / "pvm", symlinks=True)
        site.env["SSH_AUTH_SOCK"] = str(server / "other_agent")
        site.sh(f"pvm add 'local:1 dx={server}/pvm/pvmd wd={site.make('work')}'")
        yield site
        assert not site.record("loop"), "a loop has touched the server"


def test_only_a_daemon_from_the_server_is_locked_in_memory(site):
    if site.build.is_sanitized():
        pytest.skip("a sanitizer locks nothing")
    locked = {host: pvmtest.number_of(pid, "VmLck") > 0 for host, pid in site.daemons().items()}
    assert locked == {"h0": False, FAR: True}


def test_its_tasks_begin_in_the_folder_of_wd(site):
    assert f"{site.folder}/work" in site.spawn(f"-{FAR} /bin/pwd")


def test_an_outage_holds_up_only_what_needs_the_server_and_status_names_the_path(site):
    program, folder = site.script("bin/program", "echo from the server"), site.make("folder")
    task = re.search(r"\bt[0-9a-f]+", site.sh("pvm spawn /bin/sleep 3600").out)[0]
    with site.outage():
        waiting = {"from the server": site.begin(f"pvm spawn '->' {program}"),
                   str(folder): site.begin(f"pvm spawn '->' -{FAR}:{folder} /bin/pwd"),
                   "a false gdb": site.begin(f"pvm stack {task}")}
        site.await_problem("h0", program)
        site.await_problem(FAR, folder)
        for host in "h0", FAR:
            assert "goes on" in site.spawn(f"-{host} /bin/echo goes on")
    for words, child in waiting.items():
        assert words in site.end(child, status=None).out


def test_a_spawn_finds_a_new_folder_program_and_script(site):
    folder = site.make("a/new/newer")
    assert str(folder) in site.spawn(f"-{FAR}:{folder} /bin/pwd")
    assert "found" in site.spawn(f"-{FAR} {site.script('b/new/new', 'echo found')}")
    assert "found" in site.spawn(f"-{FAR} /bin/sh {site.script('c/new', 'echo found')}")
    site.script("search/new_name", "echo found")
    assert "found" in site.spawn(f"-{FAR} new_name")


def test_a_run_finds_its_new_folder_and_those_that_its_command_and_values_name(site):
    folder = site.script("d/new/scripts/job", "pwd").parent.parent
    data = site.make("d/new/data")
    site.sh("pvm run 'sh scripts/job; echo {}' ::: data/in", f"{folder}\ndata/in\n", cwd=folder)
    assert (folder / "scripts/.opened").exists() and (data / ".opened").exists()


def test_a_node_agent_does_not_wait_for_the_folder_of_a_task(build):
    with Site(build) as site:
        site.boot(PVM_WD=str(site.tmp), **mppbed.environment("far", size=2, fabric="off"))
        folder = site.make("folder")
        with site.outage():
            waiting = site.begin(f"pvm spawn '->' -h0:{folder} /bin/pwd")
            pvmtest.wait_until(lambda: str(folder) in site.record("waiting"), "the start waits")
        assert str(folder) in site.end(waiting).out
        assert not site.record("loop")
        assert "node" in site.spawn("/bin/sh -c 'echo $PVMAGENT'")


def test_a_log_on_the_server_waits_for_it_and_loses_nothing(build):
    with Site(build) as site:
        site.env["PVM_TMP"] = str(site.folder)
        site.boot()
        with site.outage():
            site.sh("pvm spawn /bin/echo 'logged meanwhile'")
            site.await_problem("h0", site.folder)
            assert "goes on" in site.spawn("/bin/echo goes on")
        site.await_log("] logged meanwhile")
        site.halt()

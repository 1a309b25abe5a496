#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A daemon leaves a login that systemd would end, or the terminal says what to type; and a job that
the kernel kills for memory is reported so. A script replaces busctl."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import falseroot  # noqa: E402
import pvmtest  # noqa: E402
from falseroot import CGROUP  # noqa: E402

LOGIN = "/user.slice/user-7.slice/session-3.scope"
MANAGER = "/user.slice/user-7.slice/user@7.service/app.slice/"
LINGER = "/var/lib/systemd/linger/ann"
ADVICE = "type `loginctl enable-linger` on"
BUSCTL = """#!/bin/sh
cd "$FALSE_ROOT"
[ ! -e refusal ] || { cat refusal >&2; exit 1; }
echo "$*" >>requests
echo "0::%s$9" >proc/self/cgroup
""" % MANAGER


def log_in(site, host):
    site.put(host, "/etc/systemd/logind.conf", "[Login]\nKillUserProcesses=yes\n")
    site.put(host, CGROUP, "0::%s\n" % LOGIN)


def lingering(site):
    """a daemon leaves the login in silence if the user lingers, and its local hosts stay with it"""
    site.put("laptop", LINGER, "")
    assert "systemd" not in site.sh("pvm add local")
    request, = site.get("laptop", "/requests").splitlines()
    assert any("PIDs au 1 %d " % pid in request for pid in site.machine.daemons().values()), request
    assert "OOMPolicy s continue" in request, request


def advice(site):
    """without lingering the console and --detach say what to type, and an attached run does not"""
    assert site.sh("pvm run echo ::: a") == "a\n"
    said = site.sh("pvm run --detach --name d true ::: 1 && pvm runs d wait")
    assert said.count(ADVICE) == 1 and "continues without" not in said, said
    site.machine.end_all()
    assert site.sh("pvm add local").count(ADVICE) == 1
    site.put("laptop", LINGER, "")
    said = site.sh("pvm run --detach --name e true ::: 1")
    assert ADVICE not in said and "continues without this terminal" in said, said


def servers(site):
    """the warning of a server reaches the terminal, also for a run"""
    site.put("laptop", LINGER, "")
    for line in "pvm run -S north true ::: 1", "pvm add north":
        log_in(site, "north")
        said = site.sh(line)
        assert said.count(ADVICE) == 1 and 'host "north": warning: systemd ends' in said, said


def both(site):
    """a detached run on this computer and a server warns of each"""
    log_in(site, "north")
    said = site.sh("pvm run --detach --name d -S north sleep ::: 100")
    assert said.count(ADVICE) == 2 and "pvm run: systemd ends" in said, said
    assert "continues without" not in said, said


def python(site):
    """Python tells of this computer at start() and for a job, and of a server"""
    if not (site.machine.build.folder / "python/pvm/__init__.py").exists():
        return "the Python package is not built"
    log_in(site, "north")
    site.write("use.py", "import pvm\npvm.start()\npvm.Executor(job='j').shutdown()\n"
                         "pvm.add_hosts('north')\n")
    said = site.sh("PYTHONPATH=%s/python %s use.py" % (site.machine.build.folder, sys.executable))
    assert said.count(ADVICE) == 3 and "north: systemd ends" in said, said


def refused(site):
    """a daemon that cannot leave names the cause, and a lost limit is told"""
    refusal = site.put("laptop", "/refusal", "Failed to connect to bus\n")
    said = site.sh("pvm add local; pvm halt")
    assert "cannot leave (busctl: Failed to connect to bus)" in said and "=ann" in said, said
    site.put("laptop", CGROUP, "0::%sterminal.scope\n" % MANAGER)
    assert "when one runs out of memory" in site.sh("pvm run true ::: 1")
    assert site.sh("PVM_SCOPE=off pvm run true ::: 1") == ""
    refusal.unlink()
    site.put("laptop", "/sys/fs/cgroup%sterminal.scope/memory.max" % MANAGER, "209715200\n")
    assert "without its caller's limit" in site.sh("pvm run true ::: 1")


def memory(site):
    """a job that the kernel kills is blamed on memory, and one that another kills is not"""
    site.put("laptop", CGROUP, "0::/box\n")
    events = site.put("laptop", "/sys/fs/cgroup/box/memory.events", "oom 3\noom_kill 3\n")
    site.write("job", "[ $1 != big ] || printf 'oom 4\\noom_kill 4\\n' >%s\nkill -9 $$\n" % events)
    said = site.sh("pvm run -j1 --log log sh job ::: first big last", 3)
    assert said.count("signal 9") == 2 and said.count("when memory ran out") == 1, said
    rows = [row.split("\t") for row in (site.tmp / "log").read_text().splitlines()[1:]]
    assert [row[6:8] for row in rows] == [["0", "9"]] * 3, rows


def main():
    build = pvmtest.require_build()
    falseroot.require(build)
    tap = pvmtest.Tap()
    for story in lingering, advice, servers, both, python, refused, memory:
        with tap.story(story.__doc__), pvmtest.Machine(build, {"PVM_SCOPE": "on"}) as machine:
            site = falseroot.Site(machine)
            site.write("bin/busctl", BUSCTL).chmod(0o755)
            log_in(site, "laptop")
            if reason := story(site):
                tap.skip(story.__doc__, reason)
            machine.end_all()
    return tap.done()


sys.exit(main())

# SPDX-License-Identifier: BSD-3-Clause
"""A daemon leaves a login that systemd would end, or the terminal says what to type; and a job that
the kernel kills for memory is reported so. A script replaces busctl."""
import sys

import pytest

import falseroot
from falseroot import CGROUP

pytestmark = [pytest.mark.newer, pytest.mark.generic, pytest.mark.faults]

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


@pytest.fixture
def site(vm):
    falseroot.require(vm.build)
    vm.env["PVM_SCOPE"] = "on"
    vm.folder = vm.home  # where Site writes
    site = falseroot.Site(vm)
    site.write("bin/busctl", BUSCTL).chmod(0o755)
    log_in(site, "laptop")
    return site


def test_a_daemon_leaves_the_login_in_silence_if_the_user_lingers(site):
    """Its local hosts stay with it."""
    site.put("laptop", LINGER, "")
    assert "systemd" not in site.sh("pvm add local")
    request, = site.get("laptop", "/requests").splitlines()
    assert any("PIDs au 1 %d " % pid in request for pid in site.machine.daemons().values())
    assert "OOMPolicy s continue" in request


def test_without_lingering_console_and_detach_say_what_to_type(site):
    assert site.sh("pvm run echo ::: a") == "a\n"
    said = site.sh("pvm run --detach --name d true ::: 1 && pvm runs d wait")
    assert said.count(ADVICE) == 1 and "continues without" not in said
    site.machine.end_all()
    assert site.sh("pvm add local").count(ADVICE) == 1
    site.put("laptop", LINGER, "")
    said = site.sh("pvm run --detach --name e true ::: 1")
    assert ADVICE not in said and "continues without this terminal" in said


def test_the_warning_of_a_server_reaches_the_terminal(site):
    site.put("laptop", LINGER, "")
    for line in "pvm run -S north true ::: 1", "pvm add north":
        log_in(site, "north")
        said = site.sh(line)
        assert said.count(ADVICE) == 1 and 'host "north": warning: systemd ends' in said, said


def test_a_detached_run_on_this_computer_and_a_server_warns_of_each(site):
    log_in(site, "north")
    said = site.sh("pvm run --detach --name d -S north sleep ::: 100")
    assert said.count(ADVICE) == 2 and "pvm run: systemd ends" in said
    assert "continues without" not in said


def test_python_tells_of_this_computer_at_start_and_for_a_job_and_of_a_server(site):
    if not (site.machine.build.folder / "python/pvm/__init__.py").exists():
        pytest.skip("the Python package is not built")
    log_in(site, "north")
    site.write("use.py", "import pvm\npvm.start()\npvm.Executor(job='j').shutdown()\n"
                         "pvm.add_hosts('north')\n")
    said = site.sh(f"{sys.executable} use.py")
    assert said.count(ADVICE) == 3 and "north: systemd ends" in said


def test_a_daemon_that_cannot_leave_names_the_cause_and_a_lost_limit_is_told(site):
    refusal = site.put("laptop", "/refusal", "Failed to connect to bus\n")
    said = site.sh("pvm add local; pvm halt")
    assert "cannot leave (busctl: Failed to connect to bus)" in said and "=ann" in said
    site.put("laptop", CGROUP, "0::%sterminal.scope\n" % MANAGER)
    assert "when one runs out of memory" in site.sh("pvm run true ::: 1")
    assert site.sh("PVM_SCOPE=off pvm run true ::: 1") == ""
    refusal.unlink()
    site.put("laptop", "/sys/fs/cgroup%sterminal.scope/memory.max" % MANAGER, "209715200\n")
    assert "without its caller's limit" in site.sh("pvm run true ::: 1")


def test_only_a_job_that_the_kernel_kills_is_blamed_on_memory(site):
    site.put("laptop", CGROUP, "0::/box\n")
    events = site.put("laptop", "/sys/fs/cgroup/box/memory.events", "oom 3\noom_kill 3\n")
    site.write("job", "[ $1 != big ] || printf 'oom 4\\noom_kill 4\\n' >%s\nkill -9 $$\n" % events)
    said = site.sh("pvm run -j1 --log log sh job ::: first big last", 3)
    assert said.count("signal 9") == 2 and said.count("when memory ran out") == 1
    rows = [row.split("\t") for row in (site.tmp / "log").read_text().splitlines()[1:]]
    assert [row[6:8] for row in rows] == [["0", "9"]] * 3

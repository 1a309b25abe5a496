#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm check` with real sshd and firewalls: each line's outcomes, and that nothing stays. The
commands of docs/hosts.md run here too."""
import contextlib
import json
import os
import re
import shutil
import signal
import sys

from walls_lib import main, pvmtest, wallbed
import transcripts  # walls_lib has put its folder into the path

STEPS = ["name", "login", "daemon", "udp", "ssh", "direct", "clock", "folder"]
GOOD = "ok ok ok ok - ok ok ok"
LIMIT_S = 150
DOCS = pvmtest.Build().source / "docs"
HOME = wallbed.sshbed.HOME


def command(site, *words, folder=DOCS):
    return ["env", "-C", folder, site.machine.build.pvm, *words]


def hosts_with_docs(hosts, **sharing):
    """The last step of a check is `ok` only in a shared folder."""
    return wallbed.site(hosts, shared=[DOCS], **sharing)


class Check:
    """One run of it."""

    def __init__(self, site, *words, folder=DOCS, **variables):
        self.outcome = site.machine.run(command(site, "check", *words, folder=folder), LIMIT_S,
                                        env=dict(site.machine.env, **variables))
        self.status = self.outcome.status
        self.rows = re.findall(r"(?m)^(\S+) +(%s) +(\S+) +(.*)" % "|".join(STEPS), self.outcome.out)

    def expect(self, host, results, **patterns):
        """|results| are those of the first steps; no further one may have a line."""
        rows = [row[1:] for row in self.rows if row[0] == host]
        assert [row[:2] for row in rows] == list(zip(STEPS, results.split())), self.outcome
        for step, pattern in patterns.items():
            assert re.search(pattern, rows[STEPS.index(step)][2]), self.outcome


def expect_clean(site):
    site.expect_empty(*site.bed.hosts)
    for host in site.bed.hosts:
        assert not site.temporary_files(host, "*/pvm-%d/check-*" % pvmtest.UID)


def write(site, name, text):
    path = site.machine.tmp / name
    path.write_text(text)
    path.chmod(0o755)
    return path


def every_line(tap):
    hosts = ["home", "north", "south", "inner", "late", "shut", "denied", "bare", "old"]
    # The lines name the installed daemon, and two hosts run changed copies of it.
    with hosts_with_docs(hosts, shares_product=True) as site:
        build = site.machine.build
        with tap.story("a good host passes all steps, and nothing stays when the command ends"):
            check = Check(site, "north")
            assert not site.pids("home", "pvm") and not site.pids("north", "pvm-run")
            check.expect("north", GOOD, name=site.bed.address("north"), daemon=str(build.pvmd),
                         folder="docs is shared")
            assert check.status == 0 and "1 of 1 host can join" in check.outcome.out, check.outcome
            expect_clean(site)
        if tap.failed:
            return
        site.wall("south")
        site.wall("inner", ["home"], passes_ssh=False)
        site.bed.stop_server("shut")
        skewed = write(site, "skewed", '#!/bin/sh\nLD_PRELOAD=%s exec %s "$@"\n'
                       % (build.helpers / "libskew.so", build.pvmd))
        site.bed.copy(skewed, write(site, "pvm-run", "#!/bin/sh\nexit 255\n"),
                      shutil.copy(build.pvmd, site.machine.tmp))
        check = Check(site, "north", "south", "inner", "via=south", "late", "dx=%s" % skewed,
                      "shut", "denied lo=nobody", "bare", "dx=/none/pvmd", "nowhere.invalid",
                      "north", "odd", "sp=fast", "old", "dx=%s/pvmd" % site.machine.tmp,
                      "ep=%s" % site.machine.tmp, folder=HOME)
        with tap.story("where only ssh passes, it carries the traffic"):
            check.expect("south", "ok ok ok note ok note ok note", ssh="carries",
                         udp=r"port \d+ of %s.*PVM_PORTS" % site.bed.address("south"),
                         direct="no TCP connection.*PVM_PORTS", folder=HOME + " is there, with")
        with tap.story("a host behind a gateway needs no address here"):
            assert ("inner", "name", "-") in [row[:3] for row in check.rows], check.outcome
            assert ("inner", "clock", "ok") in [row[:3] for row in check.rows], check.outcome
        with tap.story("a wrong clock is a note"):
            check.expect("late", "ok ok ok ok - ok note note", clock="1 h 0 min behind")
        with tap.story("so is a pvm-run that cannot probe"):
            check.expect("old", "ok ok ok ok - note note note", direct="not tried.*ended too early")
        with tap.story("bad names, logins and daemons each fail at their step"):
            check.expect("nowhere.invalid", "FAILED", name="no address for")
            check.expect("odd", "FAILED", name="sp=")
            check.expect("shut", "ok FAILED", login="Connection refused.*start sshd")
            check.expect("denied", "ok FAILED", login="Permission denied.*ssh-copy-id")
            check.expect("bare", "ok ok FAILED", daemon="/none/pvmd.*dx=")
            assert check.status == 1 and "5 of 11 hosts" in check.outcome.out, check.outcome
            expect_clean(site)
        with tap.story("a hostfile, JSON, and a folder that is not there"):
            site.bed.sh("home", "mkdir /tmp/only-here")
            hostfile = write(site, "hosts", "home\nnorth\n&shut\nlocal\n")
            check = Check(site, hostfile, "--json", folder="/tmp/only-here")
            check.rows = [tuple(row.values()) for row in json.loads(check.outcome.out)["steps"]]
            check.expect("home", "-", name="this computer")
            check.expect("north", "ok ok ok ok - ok ok note", folder="is not there")
            check.expect("home-1", "- - ok ok - ok ok ok")
            assert check.status == 0 and len(check.rows) == 17, check.outcome
        with tap.story("a bad line, a missing file, a bad limit and no hosts are errors"):
            for words, said in [([write(site, "bad", "local\nnorth sp=fast\n")], "bad:2"),
                                (["./none"], "none"), (["-5"], "no host was tried")]:
                check = Check(site, *words)
                assert check.status == 1 and said in check.outcome.out, check.outcome
            check = Check(site, "-x", "north")
            assert check.status == 1 and "unknown option -x" in check.outcome.err, check.outcome
            expect_clean(site)


def no_path(tap):
    with hosts_with_docs(["home", "north"]) as site:
        site.wall("north")
        cases = [({"PVM_CARRY": "0"}, "PVM_CARRY forbids"), ({"PVM_RSH": "ssh -n"}, "no -n")]
        for setting, said in cases[:pvmtest.size(1, 2)]:
            with tap.story("with %s a host without UDP fails" % setting):
                check = Check(site, "north", **setting)
                check.expect("north", "ok ok ok FAILED FAILED", udp=site.bed.address("north"),
                             ssh=said)
                assert check.status == 1, check.outcome
                expect_clean(site)


def running_machine(tap):
    with hosts_with_docs(["home", "north", "south"]) as site:
        machine = site.machine
        with tap.story("a running machine is left as it is, also by its own console"):
            machine.start()
            site.add("north")
            daemons = [site.daemon("home"), site.daemon("north")]
            check = Check(site, "north", "south")
            check.expect("north", GOOD, daemon="in your virtual machine already")
            check.expect("south", GOOD)
            assert check.status == 0, check.outcome
            outcome = machine.console("check south\nconf", LIMIT_S)
            assert "1 of 1 host can join" in outcome.out and "2 hosts" in outcome.out, outcome
            assert daemons == [site.daemon("home"), site.daemon("north")]
            assert "south" not in site.log(), site.log()
        with tap.story("a host of another machine is a note, and a failed add names check"):
            other = machine.tmp / "other"
            other.mkdir()
            pvmtest.give(other)
            check = Check(site, "north", PVM_TMP=str(other))
            check.expect("north", "ok ok note ok - ok ok ok",
                         daemon="another virtual machine")
            variables = dict(machine.env, PVM_TMP=str(other))
            outcome = machine.run(command(site, "add", "nowhere.invalid"), env=variables)
            assert check.status == 0 and "0 successful" in outcome.out, outcome
            assert "`pvm check nowhere.invalid`" in outcome.err, outcome


def endings(tap):
    with hosts_with_docs(["home", "north", "silent"]) as site:
        site.wall("silent", passes_ssh=False)
        with tap.story("at the time limit a silent host fails at its step"):
            check = Check(site, "-3", "silent")
            check.expect("silent", "ok FAILED", login="time ran out")
            assert check.status == 1 and "-SECONDS" in check.outcome.out, check.outcome
            expect_clean(site)
        for number in signal.SIGINT, signal.SIGKILL:
            with tap.story("%s leaves nothing" % number.name):
                child = site.machine.popen(command(site, "check", "north", "silent"))
                pvmtest.wait_until(lambda: site.pids("north", "pvmd"), "north has a daemon")
                pids = site.pids("home", "pvm")
                console = next(pid for pid in pids if pvmtest.parent_of(pid) not in pids)
                for pid in pids if number == signal.SIGINT else [console]:  # as a terminal does
                    with contextlib.suppress(ProcessLookupError):  # it has followed its parent
                        os.kill(pid, number)
                assert child.wait(LIMIT_S) in (-number, 128 + number), child.communicate()
                assert number == signal.SIGKILL or not site.pids("home", "pvm")
                expect_clean(site)


def usual_hostfile(tap):
    with hosts_with_docs(["home", "north"]) as site:
        lines = "\ufeff# lab\r\n * ip=%s\r\nalias\r\n" % site.bed.address("north")
        with tap.story("PVMHOSTFILE gives a named host its options, and starts no other"):
            path = write(site, "usual", lines + "other ip=nowhere.invalid\n")
            check = Check(site, "alias", PVMHOSTFILE=str(path))
            check.expect("alias", GOOD)
            assert check.status == 0 and "1 of 1 host" in check.outcome.out, check.outcome
            assert not list(site.machine.tmp.glob("pvm-check-*"))
        with tap.story("it is checked if nothing is named"):
            Check(site, PVMHOSTFILE=str(write(site, "usual", lines))).expect("alias", GOOD)
            assert "a word is missing" in Check(site).outcome.err
        with tap.story("its faults are named"):
            check = Check(site, "local", PVMHOSTFILE=str(write(site, "usual", "\nx no=1\n")))
            assert check.status == 1 and "%s:2: " % path in check.outcome.out, check.outcome
            check = Check(site, "local", PVMHOSTFILE="absent")
            assert check.status == 1 and "absent: No such" in check.outcome.out, check.outcome
            expect_clean(site)


def manual(tap):
    with hosts_with_docs(["laptop", "north", "south", "login", "gpu1", "gpu7"]) as site:
        machine = site.machine
        site.wall("south")
        for node in "gpu1", "gpu7":
            site.wall(node, ["laptop"], passes_ssh=False)
        machine.env["PATH"] = "%s:%s" % (machine.build.pvm.parent, machine.env["PATH"])
        reader = transcripts.Reader(machine, DOCS)
        reader.save = lambda _name, text: site.configure(text)  # the page has only ~/.ssh/config
        reader.follow(tap, "docs/hosts.md")


if __name__ == "__main__":
    sys.exit(main([every_line, no_path, running_machine, endings, usual_hostfile] +
                  [manual] * (pvmtest.FULL or "manual" in sys.argv)))

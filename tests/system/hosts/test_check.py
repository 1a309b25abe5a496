# SPDX-License-Identifier: BSD-3-Clause
"""`pvm check` with real sshd and firewalls: each line's outcomes, and that nothing stays. The
commands of docs/hosts.md run here too."""
import contextlib
import json
import os
import re
import shutil
import signal

import pytest

import pvmtest
import transcripts
import wallbed
from computers import write
from sshbed import HOME

pytestmark = [pytest.mark.root, pytest.mark.seconds(40)]

STEPS = ["name", "login", "daemon", "udp", "ssh", "direct", "clock", "folder", "mount"]
GOOD = "ok ok ok ok - ok ok ok ok"
DOCS = pvmtest.Build().source / "docs"  # the step `folder` is `ok` only in a shared folder


def command(site, *words, folder=DOCS):
    return ["env", "-C", folder, site.machine.build.pvm, *words]


class Check:
    """One run of it."""

    def __init__(self, site, *words, folder=DOCS, **variables):
        self.outcome = site.machine.run(command(site, "check", *words, folder=folder),
                                        wallbed.LIMIT_S, env=dict(site.machine.env, **variables))
        self.status, self.out = self.outcome.status, self.outcome.out
        self.rows = re.findall(r"(?m)^(\S+) +(%s) +(\S+) +(.*)" % "|".join(STEPS), self.out)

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


@pytest.fixture(scope="module")
def lab(build):
    """The lines name the installed daemon, and two hosts run changed copies of it."""
    wallbed.require()
    hosts = ["home", "north", "south", "inner", "late", "shut", "denied", "bare", "old"]
    with wallbed.site(hosts, shared=[DOCS], shares_product=True) as site:
        site.wall("south")
        site.wall("inner", ["home"], passes_ssh=False)
        site.bed.stop_server("shut")
        yield site


@pytest.fixture(scope="module")
def survey(build, lab):
    """One check of all hosts of the lab."""
    tmp = lab.machine.tmp
    skewed = write(tmp / "skewed",
                   f'#!/bin/sh\nLD_PRELOAD={build.helpers}/libskew.so exec {build.pvmd} "$@"\n')
    lab.bed.copy(skewed, write(tmp / "pvm-run", "#!/bin/sh\nexit 255\n"),
                 shutil.copy(build.pvmd, tmp))
    check = Check(lab, "north", "south", "inner", "via=south", "late", f"dx={skewed}", "shut",
                  "denied lo=nobody", "bare", "dx=/none/pvmd", "nowhere.invalid", "north", "odd",
                  "sp=fast", "old", f"dx={tmp}/pvmd", f"ep={tmp}", folder=HOME)
    expect_clean(lab)
    return check


@pytest.fixture(scope="module")
def site(build):
    """Only ssh reaches `walled`, and nothing `silent`."""
    wallbed.require()
    with wallbed.site(["home", "north", "walled", "silent"], shared=[DOCS]) as site:
        site.wall("walled")
        site.wall("silent", passes_ssh=False)
        yield site


def test_a_good_host_passes_all_steps_and_nothing_stays_when_the_command_ends(build, lab):
    check = Check(lab, "north")
    assert not lab.pids("home", "pvm") and not lab.pids("north", "pvm-run")
    check.expect("north", GOOD, name=lab.bed.address("north"), daemon=str(build.pvmd),
                 folder="docs is shared")
    assert check.status == 0 and "1 of 1 host can join" in check.out
    expect_clean(lab)


def test_where_only_ssh_passes_it_carries_the_traffic(lab, survey):
    survey.expect("south", "ok ok ok note ok note ok note ok", ssh="carries",
                  udp=r"port \d+ of %s.*PVM_PORTS" % lab.bed.address("south"),
                  direct="no TCP connection.*PVM_PORTS", folder=HOME + " is there, with")


def test_a_host_behind_a_gateway_needs_no_address_here(survey):
    assert {("inner", "name", "-"), ("inner", "clock", "ok")} < {row[:3] for row in survey.rows}


def test_a_wrong_clock_and_a_worker_that_cannot_probe_are_notes(survey):
    survey.expect("late", "ok ok ok ok - ok note note ok", clock="1 h 0 min behind")
    survey.expect("old", "ok ok ok ok - note note note note",
                  direct="not tried.*ended too early")


def test_bad_names_logins_and_daemons_each_fail_at_their_step(survey):
    survey.expect("nowhere.invalid", "FAILED", name="no address for")
    survey.expect("odd", "FAILED", name="sp=")
    survey.expect("shut", "ok FAILED", login="Connection refused.*start sshd")
    survey.expect("denied", "ok FAILED", login="Permission denied.*ssh-copy-id")
    survey.expect("bare", "ok ok FAILED", daemon="/none/pvmd.*dx=")
    assert survey.status == 1 and "5 of 11 hosts" in survey.out


def test_a_hostfile_json_and_a_folder_that_is_not_there(lab):
    lab.bed.sh("home", "mkdir /tmp/only-here")
    hostfile = write(lab.machine.tmp / "hosts", "home\nnorth\n&shut\nlocal\n")
    check = Check(lab, hostfile, "--json", folder="/tmp/only-here")
    check.rows = [tuple(row.values())
                  for row in json.loads(check.out)["steps"] if row["step"] in STEPS]
    check.expect("home", "-", name="this computer")
    check.expect("north", "ok ok ok ok - ok ok note ok", folder="sends a copy")
    check.expect("home-1", "- - ok ok - ok ok ok ok")
    assert check.status == 0 and len(check.rows) == 19
    expect_clean(lab)


def test_a_bad_line_a_missing_file_a_bad_option_and_no_hosts_are_errors(site):
    bad = write(site.machine.tmp / "bad", "local\nnorth sp=fast\n")
    for word, said in (bad, "bad:2"), ("./none", "none"), ("-5", "no host was tried"):
        check = Check(site, word)
        assert check.status == 1 and said in check.out
    check = Check(site, "-x", "north")
    assert check.status == 1 and "unknown option -x" in check.outcome.err
    assert "a word is missing" in Check(site).outcome.err
    expect_clean(site)


def expect_no_path(site, host, said, **variables):
    check = Check(site, host, **variables)
    check.expect(host, "ok ok ok FAILED FAILED", udp=site.bed.address(host), ssh=said)
    assert check.status == 1
    expect_clean(site)


@pytest.mark.full  # test_walls.py has this refusal for `pvm add`
def test_without_a_carrier_a_host_without_udp_fails(site):
    expect_no_path(site, "walled", "PVM_CARRY forbids", PVM_CARRY="0")


@pytest.mark.full
def test_an_ssh_without_input_is_no_carrier(lab):
    """No copy of the daemon would pass it either, so the host has one installed."""
    expect_no_path(lab, "south", "no -n", PVM_RSH="ssh -n")


def test_a_running_machine_is_left_as_it_is_and_for_another_one_its_host_is_a_note(make_site):
    site = make_site(["home", "north", "south"], shared=[DOCS])
    site.machine.start()
    site.add("north")
    daemons = [site.daemon("home"), site.daemon("north")]
    check = Check(site, "north", "south")
    check.expect("north", GOOD, daemon="in your virtual machine already")
    check.expect("south", GOOD)
    assert check.status == 0
    said = site.machine.console("check south\nconf", wallbed.LIMIT_S).out
    assert "1 of 1 host can join" in said and "2 hosts" in said
    assert daemons == [site.daemon("home"), site.daemon("north")]
    assert "south" not in site.log()
    site.bed.sh("home", f"mkdir {site.machine.tmp}/other")
    site.machine.env["PVM_TMP"] += "/other"
    check = Check(site, "north")
    check.expect("north", "ok ok note ok - ok ok ok ok", daemon="another virtual machine")
    assert check.status == 0
    outcome = site.pvm("add", "nowhere.invalid")
    assert "0 successful" in outcome.out and "`pvm check nowhere.invalid`" in outcome.err


def test_at_the_time_limit_a_silent_host_fails_at_its_step(site):
    check = Check(site, "-3", "silent")
    check.expect("silent", "ok FAILED", login="time ran out")
    assert check.status == 1 and "-SECONDS" in check.out
    expect_clean(site)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL], ids=["SIGINT", "SIGKILL"])
def test_a_signal_leaves_nothing(site, number):
    child = site.machine.popen(command(site, "check", "north", "silent"))
    pvmtest.wait_until(lambda: site.pids("north", "pvmd"), "north has a daemon")
    pids = site.pids("home", "pvm")
    console = next(pid for pid in pids if pvmtest.parent_of(pid) not in pids)
    for pid in pids if number == signal.SIGINT else [console]:  # as a terminal does
        with contextlib.suppress(ProcessLookupError):  # it has followed its parent
            os.kill(pid, number)
    assert child.wait(wallbed.LIMIT_S) in (-number, 128 + number), child.communicate()
    assert number == signal.SIGKILL or not site.pids("home", "pvm")
    expect_clean(site)


def test_pvmhostfile_gives_a_named_host_its_options_and_is_checked_if_nothing_is_named(site):
    lines = "\ufeff# lab\r\n * ip=%s\r\nalias\r\n" % site.bed.address("north")
    path = write(site.machine.tmp / "usual", lines + "other ip=nowhere.invalid\n")
    check = Check(site, "alias", PVMHOSTFILE=str(path))
    check.expect("alias", GOOD)
    assert check.status == 0 and "1 of 1 host" in check.out
    assert not list(site.machine.tmp.glob("pvm-check-*"))
    Check(site, PVMHOSTFILE=str(write(path, lines))).expect("alias", GOOD)
    expect_clean(site)


def test_the_faults_of_pvmhostfile_are_named(site):
    (path := site.machine.tmp / "usual").write_text("\nx no=1\n")
    for name, said in (path, f"{path}:2: "), ("absent", "absent: No such"):
        check = Check(site, "local", PVMHOSTFILE=str(name))
        assert check.status == 1 and said in check.out
    expect_clean(site)


@pytest.mark.full
def test_the_commands_of_the_manual(build, make_site):
    site = make_site(["laptop", "north", "south", "login", "gpu1", "gpu7"], shared=[DOCS])
    site.wall("south")
    for node in "gpu1", "gpu7":
        site.wall(node, ["laptop"], passes_ssh=False)
    site.machine.env["PATH"] = "%s:%s" % (build.bin, site.machine.env["PATH"])
    reader = transcripts.Reader(site.machine, DOCS)
    reader.save = lambda _name, text: site.configure(text)  # the page has only ~/.ssh/config
    reader.follow("docs/hosts.md")
    reader.skip_if_incomplete()

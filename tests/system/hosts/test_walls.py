# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that only ssh reaches, with real sshd and firewalls. test_walls_long.py has the rest."""
import pathlib
import signal

import pytest

import pvmtest
from pvmtest import NEVER_SILENT, wait_until
from walled import CARRIED, Rounds, expect_no_ssh, expect_path, paths, start_walled

pytestmark = [pytest.mark.root, pytest.mark.generic, pytest.mark.seconds(35)]

HOSTS = ["home", "north"]


def kill_ssh(site):
    assert (pids := site.pids("home", "ssh"))
    for pid in pids:
        pvmtest.end_pid(pid)


def control_masters(site):
    return [pid for pid in site.bed.processes("home") if "[mux]" in " ".join(pvmtest.words_of(pid))]


def log_in_by_hand(site):
    site.configure("Host north\n    ControlMaster auto\n    ControlPath /tmp/login\n"
                   "    ControlPersist yes")
    site.bed.sh("home", "ssh north true >/dev/null 2>&1")


def test_hosts_work_where_only_ssh_passes_one_of_them_behind_a_jump_host(make_site):
    hosts = ["home", "north", "south", "east"]
    site = make_site(hosts, NEVER_SILENT)
    machine = site.machine
    for host in hosts:
        site.wall(host)
    site.wall("east", ["home"], passes_ssh=False)
    site.configure("Host east\n    ProxyJump south")
    machine.env.pop("PVM_DPATH", None)
    machine.start()
    site.add("north", "south", "east")
    rounds = Rounds(site, hosts)
    rounds.expect_more()
    site.bed.copy(across := machine.build.helpers / "across")
    assert machine.run([across, "east", 8, 1 << 20, 1000], 90).out.startswith("ok")
    assert paths(site) == {"home": "-", "north": "ssh", "south": "ssh", "east": "ssh"}
    site.expect_log('host "north": ' + CARRIED)
    # Killed ssh are replaced, and no task notices; also after the daemon's files were removed.
    kill_ssh(site)
    rounds.expect_more()
    site.expect_hosts(hosts)
    site.run("north", "sh", "-c", "rm -r /tmp/pvm-*")
    site.expect_log("made them again", "north")
    kill_ssh(site)
    rounds.expect_more()
    # Bytes that are no record close a carrier, and nothing else.
    ssh, = [pid for pid in site.pids("home", "ssh") if "north" in pvmtest.words_of(pid)]
    pathlib.Path("/proc/%d/fd/0" % ssh).write_bytes(b"x" * 10000)
    site.expect_log("bytes that are no record", "north")
    rounds.expect_more()
    site.delete("east")
    wait_until(lambda: len(site.pids("home", "ssh")) == 2, "two ssh are left")
    # The death notice of a killed daemon comes through ssh.
    pvmtest.end_pid(site.daemon("south"))
    site.expect_hosts(hosts[:2])
    site.expect_empty("south")
    wait_until(lambda: len(site.pids("home", "ssh")) == 1, "one ssh is left")
    machine.halt()
    site.expect_empty(*hosts)
    assert not site.temporary_files("north", "*/carry-*")


def test_the_notice_of_a_killed_master_goes_through_ssh_even_late_and_its_ssh_ends(make_site):
    site = make_site(HOSTS, {"PVM_DEAD_AFTER": "20"})
    start_walled(site, "north")
    Rounds(site, HOSTS, 100000).expect_more()
    # Where the daemon was copied, the logins share one connection, whose master does the writing.
    daemon, ssh = site.daemon("home"), (control_masters(site) or site.pids("home", "ssh"))[0]
    watchdog, = set(site.pids("home", "pvmd")) - {daemon}
    descriptors = len(pvmtest.open_files(ssh))
    pvmtest.end_pid(watchdog, signal.SIGSTOP)
    pvmtest.end_pid(daemon)
    wait_until(lambda: len(pvmtest.open_files(ssh)) < descriptors,
               "ssh closes the output that has lost its reader")
    pvmtest.end_pid(watchdog, signal.SIGCONT)
    site.expect_empty(*HOSTS)


def test_a_host_that_got_a_copy_of_the_daemon_gets_its_carrier_by_a_new_login(make_site):
    site = make_site(HOSTS, NEVER_SILENT, shares_product=False)
    start_walled(site, "north")
    assert "copied" in site.log()
    Rounds(site, HOSTS).expect_more()
    site.machine.halt()
    site.expect_empty(*HOSTS)


def test_one_login_by_hand_is_enough_and_when_it_has_expired_add_tries_again(make_site):
    site = make_site(HOSTS, NEVER_SILENT)
    log_in_by_hand(site)
    site.allow_logins(False)
    start_walled(site, "north")
    rounds = Rounds(site, HOSTS)
    rounds.expect_more()
    site.bed.sh("home", "ssh -O exit north")
    expect_path(site, "north", r"ssh, lost .* ago: .*Permission denied.*")
    site.expect_log("`pvm add north` tries again")
    site.allow_logins(True)
    site.add("north")
    rounds.expect_more()
    expect_path(site, "north", "ssh")


def test_a_login_passes_by_a_control_master_that_has_stalled(make_site):
    site = make_site(HOSTS, NEVER_SILENT)
    log_in_by_hand(site)
    master, = control_masters(site)
    start_walled(site, "north")
    rounds = Rounds(site, HOSTS)
    pvmtest.end_pid(master, signal.SIGSTOP)
    rounds.expect_more(20)


def test_where_udp_passes_no_ssh_stays_and_a_new_host_inherits_pvm_carry(make_site):
    site = make_site(HOSTS, {"PVM_DEAD_AFTER": "5"})
    site.machine.start()
    site.add("north")
    expect_no_ssh(site)
    assert not paths(site)
    log = site.log()  # after a stall the login may have carried the link for a while
    assert log.count(CARRIED) == log.count("UDP passes again"), log
    site.machine.halt()
    site.expect_empty(*HOSTS)
    site.machine.env.update(PVM_CARRY="0", PVM_DPATH="")
    site.machine.start()
    site.add("north")  # it may become the master
    assert "-s:carry=0" in pvmtest.words_of(site.daemon("north"))
    site.machine.halt()
    site.expect_empty(*HOSTS)


@pytest.mark.parametrize("name, value", [
    ("PVM_CARRY", "0"), pytest.param("PVM_RSH", "ssh -n", marks=pytest.mark.full),
    pytest.param("PVM_SEAL", "off-forced", marks=pytest.mark.full)])
def test_without_a_carrier_a_host_behind_a_wall_is_refused_for_its_udp(make_site, name, value):
    # No copy of the daemon passes `ssh -n`.
    site = make_site(HOSTS, {"PVM_DEAD_AFTER": "5", name: value}, shares_product=True)
    site.wall("north")
    outcome = site.machine.start().add("north")
    assert "0 successful" in outcome.out and "UDP" in str(outcome)
    site.machine.halt()
    site.expect_empty(*HOSTS)


def test_without_a_seal_another_computer_is_refused_for_that(make_site):
    site = make_site(HOSTS, {"PVM_DEAD_AFTER": "1", "PVM_SEAL": "off"}, shares_product=True)
    outcome = site.machine.start().add("north")
    assert "0 successful" in outcome.out and "PVM_SEAL=off" in str(outcome)
    assert "UDP" not in str(outcome)
    site.machine.halt()
    site.expect_empty(*HOSTS)

# SPDX-License-Identifier: BSD-3-Clause
"""The cases of hosts behind firewalls that must wait for timeouts; test_walls.py has the others."""
import re

import pytest

import pvmtest
import sshbed
from walled import CARRIED, Rounds, expect_no_ssh, expect_path, paths, start_walled

pytestmark = [pytest.mark.full, pytest.mark.root, pytest.mark.generic, pytest.mark.seconds(120)]

HOSTS = ["home", "north", "south"]
LANDLORD = """
table ip landlord {
    chain ports { type nat hook prerouting priority -100; %s }
    chain back { type nat hook postrouting priority 100; ct status dnat masquerade; }
}
"""
# The first host drops seven logins, the second answers during the seventh, and the third drops all.
DROPPING = """#!/bin/sh
drop() { echo "kex_exchange_identification: Connection closed by remote host" >&2; exit 255; }
await() { until [ -e "$MARKS/$1" ]; do sleep 0.1; done; }
case $1 in
*.2)
    try=$(echo >>"$MARKS/tries"; wc -l <"$MARKS/tries")
    [ "$try" != 7 ] || { touch "$MARKS/seventh"; await answered; }
    [ "$try" = 8 ] || drop ;;
*.3) await seventh; echo welcome ;;
*) drop ;;
esac
shift
sh -c "$*"
"""


def test_a_link_goes_to_ssh_while_udp_is_blocked_in_one_direction_idle_or_with_tasks(make_site):
    site = make_site(HOSTS[:2])
    site.machine.start()
    site.add("north")
    expect_no_ssh(site)
    site.wall("north")
    site.expect_log(CARRIED)
    site.open("north")
    site.expect_log('host "north": UDP passes again')
    expect_no_ssh(site)
    assert not paths(site)
    rounds = Rounds(site, HOSTS[:2])
    rounds.expect_more()
    site.wall("home")
    expect_path(site, "north", "ssh")
    rounds.expect_more()
    site.open("home")
    expect_no_ssh(site)
    rounds.expect_more()
    assert "suspended" not in site.log("north")


def test_tasks_go_on_when_the_users_computer_gets_another_address(make_site):
    site, moved = make_site(HOSTS), sshbed.NETWORK + "99"
    for host in HOSTS[1:]:
        site.wall(host, ["home", moved])
    site.machine.start()
    site.add("north", "south")
    rounds = Rounds(site, HOSTS)
    rounds.expect_more()
    old = set(site.pids("home", "ssh"))
    site.move("home", moved)
    rounds.expect_more()
    pvmtest.wait_until(lambda: not old & set(site.pids("home", "ssh")), "the old ssh end")
    site.expect_hosts(HOSTS)


def test_bulk_data_at_1_mbit_cost_no_lease_also_if_the_line_was_fast_before(build, make_site):
    site = make_site(HOSTS[:2], {"PVM_DEAD_AFTER": "6"})
    start_walled(site, "north")
    site.bed.copy(across := build.helpers / "across")
    assert site.machine.run([across, "north", 16, 1 << 20, 1]).out.startswith("ok")
    Rounds(site, HOSTS[:2]).expect_more(40)
    site.limit("home", 1000)
    assert site.machine.run([across, "north", 2, 1 << 20, 10], 120).out.startswith("ok")
    assert not re.search("lease|suspen", site.log("home") + site.log("north"))


def test_tasks_pause_while_their_only_bridge_sleeps_and_removed_hosts_come_back(make_site):
    site = make_site(HOSTS, {"PVM_DEAD_AFTER": "5"})
    start_walled(site, "north", "south")
    rounds = Rounds(site, HOSTS)
    rounds.expect_more()
    with site.asleep("home"):
        for host in HOSTS[1:]:
            site.expect_log("lease", host)
    rounds.expect_more()
    with site.asleep("south"):
        site.expect_hosts(HOSTS[:2])
    site.expect_hosts(HOSTS)
    Rounds(site, HOSTS).expect_more()
    # Status shows a refused one after its removal, and `pvm add` brings it back.
    site.allow_logins(False)
    for pid in site.pids("home", "ssh"):
        if "south" in pvmtest.words_of(pid):
            pvmtest.end_pid(pid)
    site.expect_hosts(HOSTS[:2])
    expect_path(site, "south", "ssh, lost .*Permission denied.*")
    site.allow_logins(True)
    site.add("south")
    site.expect_hosts(HOSTS)


def test_two_hosts_behind_ports_of_one_address_join(make_site):
    site = make_site(HOSTS + ["gate"])
    gate, ports = site.bed.address("gate"), {"north": 2201, "south": 2202}
    site.run("gate", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
    site.run("gate", "nft", "-f", "-", text=LANDLORD % " ".join(
        f"tcp dport {port} dnat to {site.bed.address(host)}:22;" for host, port in ports.items()))
    for host in ports:
        site.wall(host, HOSTS, passes_ssh=False)
    site.configure("Host *\n    HostKeyAlias north")
    site.machine.start()
    site.add(*[f'"{host} ip={gate} port={port}"' for host, port in ports.items()])
    Rounds(site, HOSTS).expect_more()


def test_a_login_that_lands_on_another_computer_is_explained_and_repeated(make_site):
    # The login hosts behind one name see the same installation.
    site = make_site(HOSTS, pvmtest.NEVER_SILENT, shares_product=True)
    start_walled(site, "north")
    rounds = Rounds(site, HOSTS[:2])
    rounds.expect_more()
    config = site.bed.home("home") / ".ssh/config"
    usual = config.read_text()
    site.configure("Host north\n    HostName south")
    pvmtest.end_pid(site.pids("home", "ssh")[0])
    site.expect_log("the name leads to several computers")
    config.write_text(usual)
    rounds.expect_more()


def test_logins_that_a_busy_jump_host_drops_are_repeated(make_site):
    behind = ["n%d" % number for number in range(8)]
    # A copy of the daemon for each of them would take long, and space out their logins.
    site = make_site(["home", "gate"] + behind, shares_product=True)
    site.bed.stop_server("gate")
    site.bed.start_server("gate", "-oMaxStartups=1")
    site.configure("Host n?\n    ProxyJump gate")
    site.machine.start()
    site.add(*behind)
    assert "stderr@" in site.log(), "no login was dropped"


@pytest.mark.faults
def test_a_dropped_login_gets_more_than_seven_tries_while_another_one_succeeds(vm):
    vm.env.update(PVM_RSH=str(vm.write("rsh", DROPPING)), PVM_CARRY="0", MARKS=str(vm.folder))
    vm.start(vm.write("hosts", "".join(f"&$n{n} ip=127.0.0.{n}\n" for n in (2, 3, 4))))
    console = vm.begin("pvm add n2 n3 n4")
    vm.await_log("welcome")
    vm.write("answered", "")
    vm.end(console, status=None)
    assert sorted(vm.host_names()[1:]) == ["n2", "n3"], vm.log()
    assert re.search('"n4": not added.*drops logins', vm.log())


@pytest.mark.parametrize("login, host", [(r"east via=north\,south", "east"), ("fd00::16", "north")])
def test_pvm_run_takes_a_chain_of_gateways_or_an_ipv6_address(make_site, login, host):
    site = make_site(HOSTS + ["east"])
    for name, address in ("home", "fd00::10"), ("north", "fd00::16"):
        site.run(name, "ip", "addr", "add", address + "/64", "dev", "eth0", "nodad")
    site.configure("Host fd00::16\n    HostKeyAlias north")
    outcome = site.pvm("run", "--no-local", "-S", login, "hostname", ":::", "-s")
    assert (outcome.out, outcome.err) == (host + "\n", "")


def test_status_and_why_name_two_hosts_that_would_need_two_relays(make_site):
    chain = ["north", "home", "south", "east"]
    site = make_site(HOSTS + ["east"], {**pvmtest.NEVER_SILENT, "PVM_CARRY": "0"})
    site.machine.start()
    site.add("north", "south", "east")
    Rounds(site, chain).expect_more()
    for index, host in enumerate(chain[:2]):
        site.wall(host, chain[index + 2:])
        for far in chain[index + 2:]:
            site.wall(far, [host])
    pair = "north does not reach east|east does not reach north"
    for command in ("status", "why t40001"):
        pvmtest.wait_until(lambda: re.search(pair, site.machine.console(command).err),
                           command + " names the pair", 60, 0.5)
    expect_path(site, "east", "through south")

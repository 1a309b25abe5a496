#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The stories of hosts behind firewalls that must wait for timeouts; walls.py has the others."""
import re
import sys

from walls_lib import CARRIED, Rounds, expect_no_ssh, expect_path, main, paths, pvmtest, wallbed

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


def udp_comes_and_goes(tap):
    with wallbed.site(HOSTS[:2]) as site:
        with tap.story("an idle link goes to ssh when UDP is blocked in one direction"):
            site.machine.start()
            site.add("north")
            expect_no_ssh(site)
            site.wall("north")
            site.expect_log(CARRIED)
        with tap.story("it returns to UDP, and its ssh ends"):
            site.open("north")
            site.expect_log('host "north": UDP passes again')
            expect_no_ssh(site)
            assert not paths(site)
        with tap.story("tasks go on through both changes"):
            rounds = Rounds(site, HOSTS[:2])
            rounds.expect_more()
            site.wall("home")
            expect_path(site, "north", "ssh")
            rounds.expect_more()
            site.open("home")
            expect_no_ssh(site)
            rounds.expect_more()
            assert "suspended" not in site.log("north"), site.log("north")


def roaming(tap):
    with wallbed.site(HOSTS) as site:
        with tap.story("tasks go on when the user's computer gets another address"):
            moved = wallbed.sshbed.NETWORK + "99"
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


def slow_line(tap):
    with wallbed.site(HOSTS[:2], {"PVM_DEAD_AFTER": "6"}) as site:
        with tap.story("bulk data at 1 Mbit/s cost no lease, also if the line was fast before"):
            machine = site.machine
            site.wall("north")
            machine.start()
            site.add("north")
            across = machine.build.helpers / "across"
            site.bed.copy(across)
            assert machine.run([across, "north", 16, 1 << 20, 1]).out.startswith("ok")
            Rounds(site, HOSTS[:2]).expect_more(40)
            site.limit("home", 1000)
            outcome = machine.run([across, "north", 2, 1 << 20, 10], 120)
            assert outcome.out.startswith("ok"), outcome
            for host in HOSTS[:2]:
                assert not re.search("lease|suspen", site.log(host)), site.log(host)


def only_bridge(tap):
    with wallbed.site(HOSTS, {"PVM_DEAD_AFTER": "5"}) as site:
        with tap.story("while their only bridge sleeps the tasks pause, and then go on"):
            for host in HOSTS[1:]:
                site.wall(host)
            site.machine.start()
            site.add("north", "south")
            rounds = Rounds(site, HOSTS)
            rounds.expect_more()
            with site.asleep("home"):
                for host in HOSTS[1:]:
                    site.expect_log("lease", host)
            rounds.expect_more()
        with tap.story("a host that was removed joins again through ssh"):
            with site.asleep("south"):
                site.expect_hosts(HOSTS[:2])
            site.expect_hosts(HOSTS)
            Rounds(site, HOSTS).expect_more()
        with tap.story("status shows a refused one after its removal; pvm add brings it back"):
            site.allow_logins(False)
            for pid in site.pids("home", "ssh"):
                if "south" in pvmtest.words_of(pid):
                    pvmtest.end_pid(pid)
            site.expect_hosts(HOSTS[:2])
            expect_path(site, "south", "ssh, lost .*Permission denied.*")
            site.allow_logins(True)
            site.add("south")
            site.expect_hosts(HOSTS)


def forwarded_ports(tap):
    with wallbed.site(HOSTS + ["gate"]) as site:
        with tap.story("two hosts behind ports of one address join"):
            gate, ports = site.bed.address("gate"), {"north": 2201, "south": 2202}
            site.run("gate", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
            site.run("gate", "nft", "-f", "-", text=LANDLORD % " ".join(
                "tcp dport %d dnat to %s:22;" % (port, site.bed.address(host))
                for host, port in ports.items()))
            for host in ports:
                site.wall(host, HOSTS, passes_ssh=False)
            site.configure("Host *\n    HostKeyAlias north")
            site.machine.start()
            site.add(*['"%s ip=%s port=%d"' % (host, gate, port) for host, port in ports.items()])
            Rounds(site, HOSTS).expect_more()


def another_login_node(tap):
    # The login hosts behind one name see the same installation.
    with wallbed.site(HOSTS, {"PVM_DEAD_AFTER": "3600"}, shares_product=True) as site:
        with tap.story("a login that lands on another computer is explained, and repeated"):
            site.wall("north")
            site.machine.start()
            site.add("north")
            rounds = Rounds(site, HOSTS[:2])
            rounds.expect_more()
            config = site.bed.home("home") / ".ssh" / "config"
            usual = config.read_text()
            site.configure("Host north\n    HostName south")
            pvmtest.end_pid(site.pids("home", "ssh")[0])
            site.expect_log("the name leads to several computers")
            config.write_text(usual)
            rounds.expect_more()


def busy_jump_host(tap):
    behind = ["n%d" % number for number in range(8)]
    # A copy of the daemon for each of them would take long, and space out their logins.
    with wallbed.site(["home", "gate"] + behind, shares_product=True) as site:
        with tap.story("logins that a busy jump host drops are repeated"):
            site.bed.stop_server("gate")
            site.bed.start_server("gate", "-oMaxStartups=1")
            site.configure("Host n?\n    ProxyJump gate")
            site.machine.start()
            site.add(*behind)
            assert "stderr@" in site.log(), "no login was dropped"


def drops_among_successes(tap):
    with pvmtest.Machine(pvmtest.require_build()) as machine:
        with tap.story("a dropped login gets more than seven tries while another one succeeds"):
            rsh = machine.tmp / "rsh"
            rsh.write_text(DROPPING)
            rsh.chmod(0o755)
            machine.env.update(PVM_RSH=str(rsh), PVM_CARRY="0", MARKS=str(machine.tmp))
            (machine.tmp / "hosts").write_text("".join("&$n%d ip=127.0.0.%d\n" % (number, number)
                                                       for number in (2, 3, 4)))
            machine.start(str(machine.tmp / "hosts"))
            console = machine.popen([machine.build.pvm, "add", "n2", "n3", "n4"])
            machine.await_log("welcome")
            (machine.tmp / "answered").touch()
            console.communicate(timeout=90)
            assert sorted(machine.host_names()[1:]) == ["n2", "n3"], machine.log()
            assert re.search('"n4": not added.*drops logins', machine.log()), machine.log()


def ways_of_run(tap):
    with wallbed.site(HOSTS + ["east"]) as site:
        run = [site.machine.build.pvm, "run", "--no-local", "-S"]
        own_folder = r"pvm run: \S+: jobs run in the host's own folder.*\n"
        with tap.story("pvm run -S takes a chain of gateways"):
            outcome = site.machine.run(run + [r"east via=north\,south", "hostname", ":::", "-s"],
                                       90)
            assert outcome.out == "east\n" and re.fullmatch(own_folder, outcome.err), outcome
        with tap.story("and an IPv6 address"):
            for host, address in ("home", "fd00::10"), ("north", "fd00::16"):
                site.run(host, "ip", "addr", "add", address + "/64", "dev", "eth0", "nodad")
            site.configure("Host *\n    HostKeyAlias north")
            outcome = site.machine.run(run + ["fd00::16", "hostname", ":::", "-s"], 90)
            assert outcome.out == "north\n" and re.fullmatch(own_folder, outcome.err), outcome


def two_relays(tap):
    chain = ["north", "home", "south", "east"]
    with wallbed.site(HOSTS + ["east"], {"PVM_DEAD_AFTER": "3600", "PVM_CARRY": "0"}) as site:
        with tap.story("status and why name two hosts that would need two relays"):
            site.machine.start()
            site.add("north", "south", "east")
            Rounds(site, chain).expect_more()
            for index, host in enumerate(chain[:2]):
                site.wall(host, chain[index + 2:])
                for far in chain[index + 2:]:
                    site.wall(far, [host])
            pair = "north does not reach east|east does not reach north"
            for command in ("status", "why t40001"):
                pvmtest.wait_until(lambda c=command: re.search(pair, site.machine.console(c).err),
                                   command + " names the pair", 60, 0.5)
            expect_path(site, "east", "through south")


if __name__ == "__main__":
    sys.exit(main([udp_comes_and_goes, roaming, slow_line, only_bridge, forwarded_ports,
                   another_login_node, busy_jump_host, drops_among_successes, ways_of_run,
                   two_relays]))

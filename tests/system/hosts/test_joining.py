# SPDX-License-Identifier: BSD-3-Clause
"""Hosts join through real sshd wherever UDP passes in one direction, whatever their addresses and
the user's ssh configuration. PVM_CARRY=0 keeps ssh from hiding a failure of UDP. Needs root."""
import contextlib
import pathlib
import re
import shutil
import subprocess

import pytest

import pvmtest
import sshbed
import wallbed

pytestmark = [pytest.mark.root, pytest.mark.generic]

HOSTS = ["north", "south", "east"]
PUBLIC = "10.78.9.11"
WALL = """table ip wall { chain input { type filter hook input priority 0;
    iifname lo accept; ct state established accept; %s; drop; }; }"""
CONFIG = """
IgnoreUnknown UseKeychain
UseKeychain yes
Host cloud
    HostName {public}
    HostKeyAlias south
Host inner
    HostName localhost
    HostKeyAlias east
    ProxyJump east
Host tmux
    HostName south
    RequestTTY force
    RemoteCommand false
    LocalForward 22 localhost:22
    ExitOnForwardFailure yes
    PermitLocalCommand yes
    LocalCommand touch ~/local-command
    ForwardAgent yes
Host * !locked !hidden
    IdentityFile ~/.ssh/key
Host locked
    HostName south
"""


@contextlib.contextmanager
def wall(bed, host, opening="tcp dport 22 accept"):
    """Nothing comes in but replies, and what |opening| accepts."""
    bed.in_network(host, "nft", WALL % opening)
    try:
        yield
    finally:
        bed.in_network(host, "nft", "flush ruleset")


@pytest.fixture(scope="module")
def lab(build):
    wallbed.require(["nft"])
    # The copy of the daemon is not what is tried here, and costs more than all the rest.
    with wallbed.site(HOSTS, {"PVM_CARRY": "0", "PVM_DEAD_AFTER": "600"}) as site:
        site.machine.env.pop("SSH_AUTH_SOCK", None)
        (site.bed.home("north") / ".ssh/config").write_text(CONFIG.format(public=PUBLIC))
        site.configure("Host hidden\n    HostName south", "east")
        # More addresses than a list holds, all before the real one.
        for index, host in enumerate(HOSTS[:2]):
            site.bed.in_network(host, "ip", "-batch", "-", text="".join(
                f"address add 172.30.{index}.{number}/32 dev lo\n" for number in range(1, 13)))
        site.run("north", "ip", "route", "add", "default", "via", site.bed.address("east"))
        yield site


@pytest.fixture
def site(lab):
    lab.machine.start()
    yield lab
    lab.machine.halt()


def use_and_delete(site, name, place):
    outcome = site.pvm("spawn", "--host=" + name, "--follow", shutil.which("hostname"))
    assert "] %s\n" % place in outcome.out
    site.delete(name, place)


def joins(site, place, name, **variables):
    outcome = site.pvm("add", name, **variables)
    assert outcome.status == 0, "%s\n%s" % (outcome, site.log())
    use_and_delete(site, name, place)


def join_by_token(machine, bed, name):
    """Returns the console's process and the end of `pvmd -J` on south."""
    console = machine.popen([machine.build.pvm, "add", name, "so=tk"])
    pattern = re.compile(r'"%s": can be started .* token in (\S+)' % name)
    pvmtest.wait_until(lambda: pattern.search(machine.log()), "the token is written")
    token = pathlib.Path(pattern.search(machine.log()).group(1))
    shutil.copy(token, bed.home("south") / "token")
    pvmtest.give(bed.home("south") / "token")
    bed.copy(machine.build.pvmd)  # a host that is not started by ssh gets none from the master
    words = ["PVM_ALLOW_ROOT=1", *pvmtest.AS_USER, machine.build.pvmd, "-J", "token"]
    return console, subprocess.run(bed.enter("south") + words, stdin=subprocess.DEVNULL,
                                   capture_output=True, text=True, timeout=120, check=False)


def test_a_host_is_reached_at_a_public_address_that_none_of_its_interfaces_has(site):
    south = site.bed.address("south")
    site.run("north", "ip", "route", "add", PUBLIC, "via", south)
    site.run("south", "nft", "table ip provider { chain public { type nat hook prerouting "
             "priority -100; ip daddr %s dnat to %s; }; }" % (PUBLIC, south))
    with wall(site.bed, "north"), wall(site.bed, "south", "ct status dnat accept"):
        joins(site, "south", "cloud")


def test_a_host_that_lets_only_ssh_in_calls_a_master_with_many_addresses(site):
    with wall(site.bed, "south"):
        joins(site, "south", "south")


def test_a_walled_host_joins_by_a_token_and_its_command_ends_then(site):
    with wall(site.bed, "south"):
        console, daemon = join_by_token(site.machine, site.bed, "batch")
        assert daemon.returncode == 0 and '"batch": added' in site.log(), daemon
        assert console.wait(60) == 0
        use_and_delete(site, "batch", "south")


@pytest.mark.full
def test_the_command_of_a_token_fails_if_the_daemon_does_not_get_in(site, request):
    site.machine.halt()
    site.machine.start("-P41000-41009", "-a20")
    site.run("south", "nft", "table ip wall { chain output { type filter hook output "
             "priority 0; udp sport 41000-41009 drop; }; }")
    request.addfinalizer(lambda: site.run("south", "nft", "flush ruleset"))
    console, daemon = join_by_token(site.machine, site.bed, "walled")
    assert daemon.returncode == 1 and "has not joined" in daemon.stderr, daemon
    said = b"".join(console.communicate(timeout=60)).decode()
    assert "Tried: " + site.bed.address("south") in said


def test_behind_a_jump_host_localhost_is_no_duplicate(site):
    joins(site, "east", "inner")


def test_via_runs_ssh_on_a_gateway_which_gets_no_daemon(site):
    opening = "ip saddr %s accept; udp dport 1-65535 accept" % site.bed.address("east")
    with wall(site.bed, "north"), wall(site.bed, "south", opening):
        assert site.pvm("add", "hidden", "via=%s@east" % sshbed.USER).status == 0
        assert not any("pvmd" in word for pid in site.bed.processes("east")
                       for word in pvmtest.words_of(pid)[:1])
        use_and_delete(site, "hidden", "south")


def test_the_complaint_of_a_gateway_is_passed_on(site):
    outcome = site.pvm("add", "south", "port=2222", "via=east")
    assert outcome.status == 1 and "Connection refused" in str(outcome)


def test_an_agent_that_came_after_the_daemon_is_used_but_nothing_for_interactive_logins(site):
    outcome = site.pvm("add", "locked")
    assert outcome.status == 1 and "ssh-agent" in str(outcome)
    socket = str(site.machine.tmp / "agent")
    pvmtest.Lines(site.machine.popen(["ssh-agent", "-D", "-a", socket])).next()  # it listens
    site.bed.sh("north", f"SSH_AUTH_SOCK={socket} ssh-add .ssh/key")
    joins(site, "south", "locked", SSH_AUTH_SOCK=socket)
    assert site.pvm("add", "tmux", "wd=/var", SSH_AUTH_SOCK=socket).status == 0
    assert not (site.bed.home("north") / "local-command").exists()
    assert "in /var agent=.\n" in site.pvm("spawn", "--host=tmux", "--follow", "/bin/sh", "-c",
                                           "echo in $(pwd) agent=$SSH_AUTH_SOCK.").out
    use_and_delete(site, "tmux", "south")

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Hosts join through real sshd wherever UDP passes in one direction, whatever their addresses and
the user's ssh configuration. PVM_CARRY=0 keeps ssh from hiding a failure of UDP. Needs root."""
import contextlib
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
import sshbed  # noqa: E402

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


def crowd(bed, host):
    """Gives |host| more addresses than a list holds, all before its real one."""
    for number in range(12):
        address = "172.30.%d.%d/32" % (HOSTS.index(host), number + 1)
        bed.in_network(host, "ip", "addr", "add", address, "dev", "lo")


def pvm(machine, *words, **settings):
    return machine.run([machine.build.pvm, *words], 90, env=dict(machine.env, **settings))


def use_and_delete(machine, bed, name, place):
    outcome = pvm(machine, "spawn", "--host=" + name, "--follow", shutil.which("hostname"))
    assert "] %s\n" % place in outcome.out, outcome
    assert pvm(machine, "delete", name).status == 0
    bed.await_empty(place)


def joins(machine, bed, place, name, *options, **settings):
    outcome = pvm(machine, "add", name, *options, **settings)
    assert outcome.status == 0, "%s\n%s" % (outcome, machine.log())
    use_and_delete(machine, bed, name, place)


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


def addresses(tap, machine, bed):
    with tap.story("a host is reached at a public address that none of its interfaces has"):
        bed.in_network("north", "ip", "route", "add", PUBLIC, "via", bed.address("south"))
        bed.in_network("south", "nft", "table ip provider { chain public { type nat hook "
                       "prerouting priority -100; ip daddr %s dnat to %s; }; }" % (
                           PUBLIC, bed.address("south")))
        with wall(bed, "north"), wall(bed, "south", "ct status dnat accept"):
            joins(machine, bed, "south", "cloud")
    with tap.story("a host that lets only ssh in calls a master with many addresses"):
        with wall(bed, "south"):
            joins(machine, bed, "south", "south")
    with tap.story("so does one with a token, and its command ends when it is a host"):
        with wall(bed, "south"):
            console, daemon = join_by_token(machine, bed, "batch")
            assert daemon.returncode == 0 and '"batch": added' in machine.log(), daemon
            assert console.wait(60) == 0
            use_and_delete(machine, bed, "batch", "south")
    with tap.story("behind a jump host, localhost is no duplicate"):
        joins(machine, bed, "east", "inner")


def no_udp(tap, machine, bed):
    with tap.story("a token's command fails if the daemon does not get in"):
        machine.halt()
        machine.start("-P41000-41009", "-a20")
        bed.in_network("south", "nft", "table ip wall { chain output { type filter hook output "
                       "priority 0; udp sport 41000-41009 drop; }; }")
        console, daemon = join_by_token(machine, bed, "walled")
        assert daemon.returncode == 1 and "has not joined" in daemon.stderr, daemon
        said = b"".join(console.communicate(timeout=60)).decode()
        assert "Tried: " + bed.address("south") in said, said
        bed.in_network("south", "nft", "flush ruleset")


def gateway(tap, machine, bed):
    with open(bed.home("east") / ".ssh/config", "a") as config:
        config.write("Host hidden\n    HostName south\n")
    with tap.story("via= runs ssh on a gateway, which gets no daemon"):
        with wall(bed, "north"), wall(bed, "south", "ip saddr %s accept; udp dport 1-65535 accept"
                                      % bed.address("east")):
            outcome = pvm(machine, "add", "hidden", "via=%s@east" % sshbed.USER)
            assert outcome.status == 0, outcome
            assert not any("pvmd" in word for pid in bed.processes("east")
                           for word in pvmtest.words_of(pid)[:1])
            use_and_delete(machine, bed, "hidden", "south")
    with tap.story("a gateway's complaint is passed on"):
        outcome = pvm(machine, "add", "south", "port=2222", "via=east")
        assert outcome.status == 1 and "Connection refused" in outcome.out + outcome.err, outcome


def logins(tap, machine, bed):
    socket = machine.tmp / "agent"
    with tap.story("an agent that was started after the daemon is used"):
        outcome = pvm(machine, "add", "locked")
        assert outcome.status == 1 and "ssh-agent" in outcome.out + outcome.err, outcome
        pvmtest.Lines(machine.popen(["ssh-agent", "-D", "-a", socket])).next()  # it listens
        added = machine.run(["env", "SSH_AUTH_SOCK=%s" % socket, "ssh-add", ".ssh/key"])
        assert added.status == 0, added
        joins(machine, bed, "south", "locked", SSH_AUTH_SOCK=str(socket))
    with tap.story("what the configuration has for interactive logins is set aside"):
        outcome = pvm(machine, "add", "tmux", "wd=/var", SSH_AUTH_SOCK=str(socket))
        assert outcome.status == 0 and not (bed.home("north") / "local-command").exists(), outcome
        shown = pvm(machine, "spawn", "--host=tmux", "--follow", "/bin/sh", "-c",
                    "echo in $(pwd) agent=$SSH_AUTH_SOCK.")
        assert "in /var agent=.\n" in shown.out, shown
        use_and_delete(machine, bed, "tmux", "south")


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    reason = sshbed.reason_not() or (None if shutil.which("nft") else "nft is not installed")
    if reason:
        pvmtest.skip_all(reason)
    tap = pvmtest.Tap()
    settings = {"PVM_CARRY": "0", "PVM_DEAD_AFTER": "600"}
    with pvmtest.Machine(build, settings, name="north") as machine:
        machine.env.pop("SSH_AUTH_SOCK", None)
        # The copy of the daemon is not what is tried here, and costs more than all the rest.
        with sshbed.Bed(HOSTS, machine, shares_product=not pvmtest.FULL) as bed:
            (bed.home("north") / ".ssh/config").write_text(CONFIG.format(public=PUBLIC))
            crowd(bed, "north")
            crowd(bed, "south")
            bed.in_network("north", "ip", "route", "add", "default", "via", bed.address("east"))
            machine.start()
            for stories in [addresses, gateway, logins] + pvmtest.size([], [no_udp]):
                stories(tap, machine, bed)
            machine.halt()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())

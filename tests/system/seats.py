#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A team under `pvm PROGRAM`: seats, the lines and the status of a job that recovers, what `status`
and the page show, and the output when the host of `pvm` is lost."""
import json
import os
import re
import shutil
import signal
import sys

from seats_lib import HOSTS, Site, pvmtest, result_of

import fakessh
import webbed


def team_of(site):
    return json.loads(site.pvm("status", "--json").out)["teams"][0]


def recoveries(tap, site):
    site.pvm("-nlaptop", "add", "north", "south")
    job = site.start("-np", "3", "-l", "./seats", GATE="wait")
    with tap.story("status shows a team and its version"):
        assert job.await_gate(3) == 0
        assert 'Team: "seats" of 3 is whole at commit 3\n' in site.pvm("status").out
    with tap.story("and the seat for which a recovery waits"):
        site.pvm("add", "east")
        os.kill(job.pids[2], signal.SIGSTOP)
        os.kill(job.pids[0], signal.SIGKILL)
        pvmtest.eventually(lambda: team_of(site).get("missing"), "2", "the others have come")
        team = team_of(site)
        waits = r"is recovering at commit 3, and waits for member 2 \(%s on \w+\).*: member 0"
        waits %= team["members"].split()[2]
        assert (team["state"], team["version"]) == ("recovering", 3), team
        assert re.search(waits, said := site.pvm("status").out), said
    if (site.machine.build.bin / "pvmweb").exists():
        with tap.story("so does the page"):
            site.machine.serve()
            site.machine.until(lambda now: re.search(waits, str(now["teams"])), "it does")
            team, = site.machine.until(lambda now: now["teams"], "it does")
            assert team["committed"] > 0 and len(team["members"].split()) == 3, team
    else:
        tap.skip("so does the page", "pvmweb is not built: it needs libmicrohttpd")
    with tap.story("replacements get the seats, on a host that lacks the program too"):
        os.kill(job.pids[2], signal.SIGCONT)
        assert job.await_gate(3) == 3
        site.lose("north")
        assert job.await_gate(3) == 3
        assert site.machine.spawned("seats", "east")
    with tap.story("the job ends with 0, the same result, and a line for each recovery"):
        site.open_gate()
        ended = job.end()
        assert ended.status == 0 and "0: " + result_of(3) in ended.out, ended
        assert all(re.match(r"(\d): (seat \1|gate \1|result)", line)
                   for line in ended.out.splitlines()), ended
        head = r'pvm: team "seats" has recovered at commit 3: task t\w+ on '
        tail = r", and is replaced by t\w+ on \w+\n"
        assert re.fullmatch(
            head + r"\w+ \(member 0\) (ended by signal 9 \(Killed\)|was lost)" + tail +
            head + r"north \(member \d\) was lost( with its host)?" + tail,
            re.sub(r"pvm: .*(directory|own folder).*\n", "", ended.err)), ended


def builds(tap, site):
    def write_script(path, build):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("echo build %s; exec %s\n" % (build, site.machine.build.helpers / "seats"))

    site.pvm("reset")
    script = site.tmp / "start.sh"
    with tap.story("without a copy, a changed script ends the recovery and is named"):
        write_script(script, "first")
        write_script(fakessh.own_view(site.tmp, "south", script.name), "stale")
        write_script(fakessh.own_view(site.tmp, "east", script.name), "stale")
        job = site.start("-np", "2", "sh", script.name, GATE="wait", PVM_COPY="0")
        job.await_gate(2)
        write_script(script, "edited")
        os.kill(job.pids[1], signal.SIGKILL)
        ended = job.end()
        assert ended.status == 137 and "edited" not in ended.out, ended
        assert "start.sh is not the build with which the team has started" in ended.err, ended
    with tap.story("a host that ran its own equal script passes it to a stale host after an edit"):
        for host in "south", "east":
            write_script(fakessh.own_view(site.tmp, host, script.name), "edited")
        job = site.start("-np", "2", "sh", script.name, GATE="wait")
        job.await_gate(2)
        for host in "south", "east":
            write_script(fakessh.own_view(site.tmp, host, script.name), "stale")
        write_script(script, "third")
        shutil.rmtree(site.tmp / ".cache/pvm/programs")
        os.kill(job.pids[0], signal.SIGKILL)
        job.await_gate(2)
        site.open_gate()
        ended = job.end()
        assert ended.status == 0 and re.findall(r"build (\w+)", ended.out) == ["edited"] * 3, ended


def namesakes(tap, site):
    site.pvm("reset")
    with tap.story("two runs have teams of one name, and each recovers by itself"):
        jobs = {size: site.start("-np", str(size), "./seats", GATE="wait") for size in (2, 3)}
        for size, job in jobs.items():
            job.await_gate(size)
        for size, job in jobs.items():
            os.kill(job.pids[1], signal.SIGKILL)
            assert job.await_gate(size) == 3
        site.pvm("add", "north")  # it gets both in a snapshot
        site.open_gate()
        for size, job in jobs.items():
            ended = job.end()
            assert ended.status == 0 and result_of(size) in ended.out, ended


def open_replacement(tap, site):
    def teams():  # `pvm status` would wait for the stopped daemon
        return site.machine.run([site.tmp / "seats", "teams"]).out

    site.pvm("reset")
    with tap.story("pvm stays while a replacement is being started, although all members are gone"):
        job = site.start("-np", "2", "./seats", GATE="wait")
        job.await_gate(2)
        os.kill(job.pids[0], signal.SIGSTOP)
        host = next(name for name in HOSTS if job.pids[1] in site.machine.spawned("seats", name))
        os.kill(job.pids[1], signal.SIGKILL)
        pvmtest.eventually(lambda: team_of(site)["state"], "recovering", "the loss is known")
        os.kill(daemon := site.machine.daemons()[host], signal.SIGSTOP)
        try:
            os.kill(job.pids[0], signal.SIGCONT)
            pvmtest.wait_until(lambda: "starts on " + host in teams(), "it is asked")
            os.kill(job.pids[0], signal.SIGKILL)
            pvmtest.wait_until(lambda: not teams(), "the team is gone")
            assert job.process.poll() is None, job.end()
        finally:
            os.kill(daemon, signal.SIGCONT)
        assert job.end().status == 137 and not site.machine.tasks("seats")


def failures(tap, site):
    site.pvm("reset")
    with tap.story("a loss that the team cannot make good is named, and gives the status"):
        job = site.start("-np", "2", "./seats", GATE="wait", PVM_RECOVERIES="1")
        for seat in 0, 1:
            job.await_gate(2)
            os.kill(job.pids[seat], signal.SIGKILL)
        ended = job.end()
        assert ended.status in (137, 3) and ended.err.count("has recovered") == 1, ended
        assert re.search(r"\(member 1\) ended by signal 9", ended.err), ended
    with tap.story("-K ends a team at its first loss"):
        job = site.start("-np", "2", "-K", "./seats", GATE="wait")
        job.await_gate(2)
        os.kill(job.pids[1], signal.SIGKILL)
        ended = job.end()
        assert ended.status == 137 and "has recovered" not in ended.err, ended
    site.machine.end_all()


def lost_launcher(tap, site):
    with tap.story("when the host of pvm is lost, the result is in the log that status names"):
        job = site.start("-nlaptop", "-S", "north,south", "-np", "3", "./seats", GATE="wait")
        job.await_gate(3)
        site.lose("laptop")
        ended = job.end()
        assert ended.status == 1 and "`pvm log`" in ended.err, ended
        site.open_gate("north")

        def logs():
            named = re.search("`pvm (log .*)`", site.pvm("status", host="south").out)
            said = site.pvm(*named[1].split(), host="south").out if named else ""
            return said.count(": ended, exit 0") == 3 and said
        said = pvmtest.wait_until(logs, "all have ended", step_s=0.2)
        assert "] " + result_of(3) in said and "version 0" in said, said
    with tap.story("and the temporary machine stays for that"):
        assert "a team's output until `pvm halt`" in site.pvm("status", host="north").out


def main():
    pvmtest.end_on_signals()
    tap = pvmtest.Tap()
    with webbed.Web(pvmtest.require_build()) as machine:
        site = Site(machine)
        for part in recoveries, builds, namesakes, open_replacement, failures, lost_launcher:
            part(tap, site)
    return tap.done()


sys.exit(main())

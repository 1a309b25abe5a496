# SPDX-License-Identifier: BSD-3-Clause
"""Runs of `pvm mpirun` on the page of `pvm web`. The pictures of the views stay in the cache."""
import json
import pathlib
import re
import shutil
import signal
import subprocess

import pytest

import pvmtest
from computers import write
from webbed import ENTER, ESCAPE

pytestmark = [pytest.mark.seconds(40)]


@pytest.fixture(scope="module")
def program(build, tmp_path_factory):
    wrapper = build.lib / "pvm3/mpi/bin/mpicc"
    if not wrapper.exists() or build.is_sanitized():
        pytest.skip("the MPI library needs 64-bit Linux and a build without sanitizers")
    path = tmp_path_factory.mktemp("mpi") / "solve"
    subprocess.run([wrapper, pathlib.Path(__file__).with_name("web_ranks.c"), "-o", path],
                   check=True)
    return path


@pytest.fixture
def mpirun(web, program):
    shutil.copy(program, web.tmp)
    return lambda line: web.popen([web.build.pvm, "mpirun", "--oversubscribe", *line.split()],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)


def test_a_ring_has_a_card_ranks_traffic_and_calls(web, page, mpirun):
    page.open(web)
    run = mpirun("-n 4 ./solve ring 70000")
    page.see("#runs", r"solve\s+running\s+pvm mpirun -n 4 ./solve ring 70000.*4 ranks\s+1 host"
                      r".*rank 0\s+h0.*rank 3\s+h0\s+\w.* [kM]B")
    page.see("#hosts", "solve, rank 2: ")
    page.screenshot("mpi-card")
    page.click("Tasks")
    page.see("#table", "solve, rank 0.*solve, rank 3")
    page.screenshot("mpi-tasks")

    page.click("Traffic")
    page.see("#rank-traffic", r"ranks of solve.*rank 3\s+\d+ kB")
    pvmtest.wait_until(lambda: page.script(
        """return [...document.querySelectorAll('#rank-traffic button')]
            .map(cell => cell.ariaLabel).filter(label => label.includes('kB'))
            .map(label => label.split(':')[0])""") ==
        [f"rank {rank} to rank {(rank + 1) % 4}" for rank in range(4)], "the ring", step_s=0.3)
    page.screenshot("mpi-traffic")

    page.click("Time")
    page.script("document.querySelector('#time details').open = true")
    page.see("#time-rows", "^rank 0 solve\nrank 1 solve\nrank 2 solve\nrank 3 solve$")
    page.see("#time-table", r"\(rank 3\)(?=.*MPI_Recv)(?=.*MPI_Send)(?=.*MPI_Bcast)")
    page.see("#time-note", r"\d\d messages")
    page.screenshot("mpi-time")
    events = web.json("/run.json")["traceEvents"]
    sent, got = ({e["id"]: e for e in events if e["ph"] == phase} for phase in "sf")
    assert len(sent.keys() & got.keys()) >= 10
    assert all(sent[key]["ts"] <= got[key]["ts"] for key in sent.keys() & got.keys())
    assert {"MPI_Send", "MPI_Recv"} <= {e["name"] for e in events if e["ph"] == "B"}
    assert "rank 2 " in json.dumps([e for e in events if e["ph"] == "M"])

    (web.tmp / "stop").touch()
    assert run.wait(pvmtest.STEP_LIMIT_S) == 0
    page.click("Machine")
    page.see("#earlier", r"solve\s+finished.*exit status 0")
    page.see("h1", "all well")


@pytest.mark.parametrize("hosts", ["h0:2", pytest.param("h0,h0-1", marks=pytest.mark.full)])
def test_each_byte_counts_once_also_if_the_receiver_copies_it(web, mpirun, hosts):
    def counted(now):
        """The bytes beyond the program's are those of the protocol."""
        return [task for task in now["tasks"] if task.get("rank") == 0 and all(
            re.search(r"(^| )\d:35[0-3]\d{3}\b", task.get(name, ""))
            for name in ("bytes_to", "bytes_to_ranks"))]
    web.start()
    if "," in hosts:
        web.add("local")
        hosts = ",".join(web.host_names())
    web.serve()
    run = mpirun(f"-H {hosts} -n 2 ./solve burst")
    assert re.fullmatch(r"1:350\d{3}", web.until(counted, "the bytes")[0]["bytes_to_ranks"])
    run.terminate()
    web.run_until("solve", lambda kept: kept["run"]["state"] == "stopped", "the end")
    assert not web.json("/now")["problems"]


def test_a_deadlock_keeps_its_ranks_calls_and_tags(web, page, mpirun):
    run = mpirun("-n 3 ./solve deadlock")
    page.open(web)
    page.see("#problems", "is rank 0 and waits in MPI_Recv for rank 1, tag 5.*"
                          "is rank 1 and waits in MPI_Recv for rank 0, tag 6")
    page.see("#runs", "rank 1")
    page.click("rank 1")
    page.see("#panel", r"\(rank 1\).*waits in MPI_Recv for rank 0, tag 6, for \d")
    page.click("Time")
    page.script("document.querySelector('#time details').open = true")
    page.see("#time-table", r"MPI_Recv for rank 1, tag 5, for \d")
    page.screenshot("mpi-deadlock-time")
    (web.tmp / "stop").touch()
    printed = run.communicate(timeout=pvmtest.STEP_LIMIT_S)[1].decode()
    page.press(ESCAPE)
    page.click("Machine")
    page.see("h1", "0 tasks · run solve failed")
    shown = page.text("#problems")
    assert "rank 1 on h0 waits in MPI_Recv for rank 0, tag 6" in shown and "signal" not in shown
    assert " ".join(printed.replace("pvm: ", "").split()) in " ".join(shown.split())
    page.screenshot("mpi-deadlock")


def test_an_abort_names_its_rank_code_and_output(web, page, mpirun):
    assert mpirun("-n 4 ./solve abort").wait(pvmtest.STEP_LIMIT_S) == 3
    page.open(web)
    page.see("#problems", 'rank 2 on h0 called MPI_Abort with code 3.*"matrix is singular"')
    page.see("#earlier", r"exit status 3.*Last lines of rank 2 on h0\s+step \d+\n.*singular$")
    web.until(lambda now: sum("end" in task and "rank" in task for task in now["tasks"]) == 4,
              "the ends of the ranks")
    assert [problem["kind"] for problem in web.json("/now")["problems"]] == ["failed run"]
    page.screenshot("mpi-abort")
    page.click("dismiss")
    web.until(lambda now: not now["problems"], "the dismissal")
    page.see("h1", "all well")
    page.see("#earlier", r"MPI_Abort.*step \d+\n.*singular$")


def test_an_abort_behind_a_script_has_the_output_from_before_pvmweb(web, mpirun):
    write(web.tmp / "job", """#!/bin/sh
        echo rank $OMPI_COMM_WORLD_RANK; : >begun; ./solve quiet; true""")
    run = mpirun("-n 3 ./job")
    pvmtest.wait_until((web.tmp / "begun").exists, "the ranks")
    web.serve()
    web.run_until("job", bool, "the run")
    (web.tmp / "stop").touch()
    assert run.wait(pvmtest.STEP_LIMIT_S) == 4
    problem, = web.until(lambda now: now["problems"], "the failure")
    assert re.search('code 4.*"rank 2"', problem["text"], re.S)


@pytest.mark.parametrize("host_count", [1, pytest.param(2, marks=pytest.mark.full)])
def test_busy_ranks_get_right_arrows_and_their_run_is_cancelled(web, page, mpirun, host_count):
    if host_count > 1:
        web.add("local")
    page.open(web)
    run = mpirun(f"-H {','.join(web.host_names())} -n 2 ./solve ring 8 busy")
    page.see("#runs", "rank 1")
    page.click("Time")
    page.see("#time-note", r"[1-9][\d,]* messages")
    page.click("Machine")
    page.click("cancel run")
    page.press(ENTER + ESCAPE)
    assert run.wait(pvmtest.STEP_LIMIT_S) == -signal.SIGTERM
    page.see("#earlier", "stopped")
    page.see("h1", "0 tasks · all well")
    events = web.json("/run.json")["traceEvents"]
    sent, got = ({e["id"]: e for e in events if e["ph"] == phase} for phase in "sf")
    assert sent.keys() & got.keys()
    if host_count == 1:  # the clocks of two hosts are only nearly equal
        assert all(sent[key]["ts"] <= got[key]["ts"] for key in sent.keys() & got.keys())


def test_a_run_is_found_by_a_later_pvmweb_with_its_spawn_and_is_lost_if_killed(web, mpirun):
    web.start()
    run = mpirun("-n 1 ./solve spawn")
    pvmtest.wait_until(lambda: web.pvm("ps", "-a").count("solve") >= 2, "the spawn")
    web.serve()
    web.until(lambda now: {(task["rank"], task["world"]) for task in now["tasks"]
                           if "rank" in task and "128:" in task.get("bytes_to_ranks", "")} ==
              {(0, 0), (0, 1)}, "traffic between the worlds")
    run.kill()
    problem = web.until(lambda now: now["problems"], "the loss")[0]
    assert (problem["title"], problem["text"]) == ("run solve is lost",
                                                   "It was killed or lost with its host.")

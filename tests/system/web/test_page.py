# SPDX-License-Identifier: BSD-3-Clause
"""The page of `pvm web` in Chromium. Times are measured by bench/web.py."""
import json
import os
import signal
import subprocess
import sys

import pytest

import pvmtest
from computers import write
from webbed import END, ENTER, ESCAPE, RIGHT

pytestmark = [pytest.mark.generic, pytest.mark.seconds(45)]


def test_a_deadlock_is_named_inspected_and_killed_by_keyboard(web, page):
    tid = web.spawn("waits", "pair")[0]
    page.open(web)
    assert "#" not in page.call("/url", "GET")
    page.see("h1", "1 host · 2 tasks · 2 tasks wait for each other")
    page.see("#problems", tid)
    page.tab_to("Tasks of h0: 2 deadlocked")
    page.press(RIGHT + ENTER)
    page.see("#panel", f"for {tid}, tag 8.*{tid} has waited")
    page.press(ESCAPE)
    assert page.script("return document.activeElement.tagName") == "CANVAS"
    page.tab_to("kill")
    page.press(ENTER)
    page.see("#dialog", f"pvm kill .*{tid}")
    page.press(ENTER + ESCAPE)
    page.see("h1", "0 tasks · . tasks? failed")


def start_run(web, name, script, *words):
    write(web.tmp / "simulate", "#!/bin/sh\n" + script)
    return web.popen([web.build.pvm, "run", "--name", name, *words], stdout=subprocess.DEVNULL,
                     stderr=subprocess.DEVNULL)


@pytest.mark.full
def test_a_resting_host_is_shown_with_its_error(web, page):
    web.add("local")
    start_run(web, "sweep", """[ "$PARALLEL_SSHHOST" = : ] || { echo no licence >&2; exit 7; }
              sleep 0.2""", "-j", "1", "./simulate", ":::", *range(5000))
    page.open(web)
    page.see("#problems", "gets no jobs.*7: no licence")


@pytest.mark.full
def test_a_host_that_a_run_has_excluded_shows_the_reason(web, page):
    start_run(web, "sweep", "exec sleep 3600", "./simulate", ":::", 1)
    page.open(web)
    page.see("#hosts", "sweep")
    page.script("""import("./store.js").then(({store, liveRuns, redraw}) => setInterval(() => {
        liveRuns()[0].excluded = [{host: "h0", reason: "it has no GPU"}];
        redraw();
    }, 50))""")
    page.see("#hosts", "Gets no jobs from sweep: it has no GPU")


def test_a_run_shows_its_progress_and_its_jobs_are_retried_and_cancelled(web, page):
    web.add("local")
    process = start_run(web, "sweep", """case $1 in
        2) [ -e mended ] || { printf 'step 1\\n<b>no model</b>\\n' >&2; exit 3; } ;;
        5) exec sleep 3600 ;;
        esac""", "./simulate", "{}", ":::", *range(1, 7))
    page.open(web)
    page.see("#runs", r"sweep.*5 of 6 jobs ended.*1 of them failed.*1 running.*left"
                      r".*simulate 2\s+h0\S*\s+exit status 3\s+<b>no model</b>")
    page.see("#problems", 'In run sweep: 1 on h0.* with exit status 3 .*printed "<b>no model</b>"')
    assert page.call("/title", "GET").endswith("1 job failed")
    jobs = {job["job"]: job for job in web.json("/now")["runs"][0]["jobs"]}
    assert sorted(jobs) == [1, 2, 3, 4, 6] and jobs[2]["outcome"] == "failed"
    page.tab_to("./simulate 2")
    page.press(ENTER)
    page.see("#job", r"simulate 2.*exit status 3.*Host: h0.*step 1\n<b>no model</b>")
    assert page.script("return document.querySelectorAll('b').length") == 0
    page.resize(400, 800)
    page.see("#hosts", "standby for the master")
    page.see("#hosts", r"Work\s+1 job\s+sweep: ./simulate 5")
    assert page.script("return document.documentElement.scrollWidth") <= 400
    page.resize(1400, 800)
    (web.tmp / "mended").touch()
    page.click("retry job")
    page.see("#dialog", r"pvm runs sweep retry \d")
    page.press(ESCAPE)
    page.see("#job", "State: succeeded")
    page.see("h1", "all well")
    page.tab_to("Jobs of sweep by host")
    for _ in range(7):
        page.press(ENTER)
        if "State: running" in page.text("#job"):
            break
        page.press(ESCAPE + RIGHT)
    page.click("cancel job")
    page.press(ENTER + ESCAPE)
    assert process.wait(pvmtest.STEP_LIMIT_S) == 1  # job has failed
    page.see("#earlier", r"finished \d+ s ago.*6 of 6 jobs ended.*1 of them failed.*simulate 5")
    page.see("h1", "1 job failed")
    assert page.text("#runs") == ""
    page.click("sweep")
    page.see("#earlier", r"1 failed\s+6 of 6$")
    assert page.script("return document.getElementById('earlier').offsetHeight") < 40
    page.click("sweep")
    page.click("dismiss run")
    page.see("h1", "all well")
    page.see("#earlier", r"\A\Z")
    assert page.script("""return import("./store.js").then(({store, merge}) => {
        merge({...store.last, runs: [{id: "dismissed", ended: 1, jobs: []}]});
        return store.runs.size})""") == 0, "an answer from before the click brings nothing back"


def test_failures_are_shown_whole_and_only_their_warning_is_dismissed(web, page):
    page.open(web)
    process = start_run(web, "sweep", r"""until [ -e go ]; do sleep 0.1; done
        printf '\033[33mslow disk\033(B\033[m\n' >&2; echo no model; exit 3""", "./simulate", ":::",
                        *range(101))
    page.see("#runs", "sweep")
    (web.tmp / "go").touch()
    process.wait(pvmtest.STEP_LIMIT_S)
    page.see("#earlier", "finished.*Only the last 100 of 101 failures are listed")
    page.click("last failure")
    page.see("#job", "no model\nslow disk$")
    page.press(ESCAPE)
    page.click("dismiss")
    web.until(lambda now: not now["problems"], "the dismissal")
    page.see("h1", "all well")
    page.see("#earlier", "101 of them failed")

    page.click("Spawn")
    page.press("./nosuch" + ENTER)
    page.see("#dialog-output", "No such file$")
    page.press(ESCAPE)
    page.click("Tasks")
    page.press("/sim")
    page.call("/refresh")
    page.see("#tasks-count", "ended")
    assert page.script("return document.getElementById('filter').value") == "sim"


def test_an_order_reaches_its_own_run_beside_a_live_one_of_that_name(web, page):
    write(web.tmp / "simulate", '#!/bin/sh\necho >>"tries.$1"; [ $1 = wait ] && sleep 3600; exit 1')
    web.pvm("run", "--detach", "--name", "s", "./simulate", ":::", "old")
    web.run([web.build.pvm, "runs", "s", "wait"])
    web.popen([web.build.pvm, "run", "--name", "s", "-j2", "./simulate", ":::", "live", "wait"],
              stderr=subprocess.DEVNULL)
    page.open(web)
    page.see("#runs", "1 of them failed")
    page.see("#earlier", "1 failed")
    page.script("document.querySelector('#earlier h2 button').click()")
    page.see("#earlier", "retry failed")
    page.script("""[...document.querySelectorAll('#earlier button')]
        .find(node => node.textContent === 'retry failed').click()""")
    pvmtest.wait_until(lambda: (web.tmp / "tries.old").read_text() == "\n\n", "the retry")
    assert (web.tmp / "tries.live").read_text() == "\n"


@pytest.mark.full
def test_a_run_is_paused_and_cancelled_and_a_killed_one_is_lost(web, page):
    def start(name):
        process = start_run(web, name, "exec sleep 3600", "-j1", "./simulate", "{}", ":::", 1, 2)
        page.see("#runs", f"^{name}\\s+running.*0 of 2 .*1 running")
        return process
    page.open(web)
    first = start("first")
    page.click("pause run")
    page.press(ESCAPE)
    page.see("#runs", r"paused.*resume run")
    page.click("cancel run")
    page.press(ENTER + ESCAPE)
    first.wait(pvmtest.STEP_LIMIT_S)
    page.see("#earlier", r"stopped \d+ s ago")
    start("second").kill()
    page.see("h1", "run second is lost")


@pytest.mark.full
def test_an_executor_waits_for_the_gpu_of_a_detached_run(web, page):
    package = web.build.folder / "python"
    if not list(package.glob("pvm/_core*.so")):
        pytest.skip("the Python package needs Python's headers and a build without sanitizers")
    web.add("'local gpus=1'")
    page.open(web)
    web.pvm("run", "--detach", "--name", "hog", "--gpus", "1", "sleep", ":::", "3600")
    page.see("#runs", r"hog\s+running.*0 of 1 jobs ended.*1 running.*Detached on h0")
    web.env.update(PYTHONPATH=str(package), PVM_PATIENCE="1")
    script = web.popen([sys.executable, "-c", "import pvm, sys\n"
                        "with pvm.Executor(gpus=1, name='fit') as ex:\n"
                        "    ex.submit(int, 'x'), sys.stdin.read()"],
                       stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
    page.see("#runs", r"^fit.*Its calls wait for resources .* 1 GPU\..*hog")
    page.script("document.querySelector('.run:last-child .bar > button:last-child').click()")
    page.press(ENTER + ESCAPE)
    page.see("#machine", r"^fit.*1 of them failed(.*ValueError){2}.*hog\s+stopped")
    script.stdin.close()
    assert script.wait(pvmtest.STEP_LIMIT_S) == 0
    page.see("#earlier", r"fit\s+finished")
    assert "task" not in page.text("#problems")


@pytest.mark.full
def test_a_detached_run_loses_its_controller_and_then_its_user(web, browser):
    """She looks after a reboot. The screenshots go into Build.cache()."""
    page = browser
    write(web.tmp / "simulate", """#!/bin/sh
        await() { until [ -e $1 ]; do sleep 0.2; done; }
        [ $1 -le 18 ] || await lost
        [ $1 -le 36 ] || await night
        sleep 0.$(($1 * 37 % 6 + 4))
        [ $(($1 % 20)) != 7 -o -e mended ] || { echo "<b>no mesh</b> $1" >&2; exit 2; }
        echo $1""")
    detach = "run", "--detach", "-S", "local:2", "-j2"
    web.pvm(*detach, "--name", "sweep", "--results", "out", "./simulate", ":::", *range(1, 51))
    web.pvm(*detach, "--name", "plot", "--after-any", "sweep", "echo", ":::", "done")
    web.serve()
    page.resize(1400, 1000)
    page.open(web)
    page.see("#runs", r"plot\s+waiting.*until sweep.*sweep.*18 of 50.*Its results go to \S+/out")
    page.see("#hosts", r"2 jobs\s+sweep: ./simulate \d+.*controls")
    page.screenshot("during")
    host = web.run_until("sweep", bool, "the run")["run"]["host"]
    for pid in web.processes():
        if (pvmtest.words_of(pid)[1:3] in (["--controller", "sweep"], ["--standby", "sweep"]) and
                f"/{host}/sock" in str(pvmtest.variables_of(pid))):
            pvmtest.end_pid(pid)
    (web.tmp / "lost").touch()
    page.see("#runs", r"36 of 50.*new controller: \S+ took over")
    page.screenshot("takeover")
    web.stop_serving()
    pvmtest.end_pid(web.daemons()[web.name])
    (web.tmp / "night").touch()
    pvmtest.wait_until(lambda: "finished" in web.pvm("runs", "plot"), "the end", 180, 1)
    web.end_all()
    web.serve()
    page.open(web)
    page.see("h1", "no daemon on this host · 3 jobs failed")
    page.see("#earlier", r"plot\s+finished.*printed output waits.*sweep\s+finished.*3 failed")
    page.click("sweep")
    page.see("#earlier", r"50 of 50.*\d+ of 50 results have arrived.*took over.*<b>no mesh</b>")
    page.screenshot("morning")
    page.click("fetch results")
    page.see("#earlier", "All results have arrived")
    page.press(ESCAPE)
    (web.tmp / "mended").touch()
    page.click("retry failed")
    page.see("#dialog", "3 jobs run again")
    page.press(ESCAPE)
    page.see("#earlier", r"sweep\s+finished.*50 of 50 jobs ended\s+0 of them.*All results have")
    page.screenshot("retried")


def test_hosts_show_their_resources_with_chart_log_and_time(web, page):
    web.add("local:2", "'local gpus=2'")
    tid = web.spawn("waits", "pair")[0]
    page.open(web)
    memory = r"Memory\s+\S+ .B of \S+ .B\s+" if web.build.is_linux() else ""
    facts = rf"\s+Load\s+[\d.]+ of \d+ CPU.*{memory}GPUs\s+"
    page.see("#hosts", rf"^h0\s+master{facts}\w+\s+Path\s+this host"
                       rf".*standby for the master.*{facts}2\s+Path\s+udp")
    page.see("#hosts", "waits: deadlocked")
    page.see("#legend", r"^tasks that compute 0\s+tasks in PVM 0\s+tasks that wait 2$")
    assert "scale from 0 to 2." in page.script("return document.getElementById('counts').ariaLabel")
    page.click("Log")
    page.see("#log-daemons", "h0-3 .*added")
    assert "FRESH -> UP" not in page.text("#log-daemons")
    page.click("Time")
    page.script("document.querySelector('#time details').open = true")
    page.see("#time-table", rf"recv from {tid}, tag 8, for \d")
    page.click("Log")
    page.press("/link")
    page.see("#log-daemons", "FRESH -> UP")
    if not memory:
        pytest.skip("POSIX does not tell the size or use of memory; all else has passed")


def test_the_accessibility_tree_tells_the_state_of_each_task(web, page):
    def untold():
        nodes = page.devtools("Accessibility.getFullAXTree")["nodes"]
        text = " ".join(node["name"]["value"] for node in nodes
                        if node.get("role", {}).get("value") == "gridcell")
        return [state for state in ("■ computes", "□ waits", "in PVM", "stopped", "failed")
                if state not in text]
    for how in ("anybody", "abort", "spin"):
        web.spawn("waits", how)
    web.pvm("sig", "STOP", *web.spawn("/bin/sleep", 3600))
    web.spawn(web.load, "ring", 1, 0)
    page.open(web)
    page.click("Tasks")
    pvmtest.wait_until(lambda: not untold(), "all states", step_s=0.3)


@pytest.mark.full  # test_server.py has what pvmweb keeps of a failed task
def test_output_of_a_failed_task_outlives_host_machine_and_pvmweb(web, page):
    web.add("local")
    host = web.host_names()[1]
    web.spawn("--host=" + host, "/bin/sh", "-c", "echo matrix is singular; exit 3")
    page.open(web)
    page.see("#problems", "exit 3")
    page.click("Delete hosts")
    page.press(host + ENTER + ESCAPE)
    page.see("h1", "1 host · 0 tasks · 1 task failed")
    page.click("Halt")
    page.press(ENTER)
    assert page.text("#dialog-output") == ""
    page.press("default" + ENTER + ESCAPE)
    page.see("h1", r"ended \d+ s ago")
    page.click("output")
    page.see("#panel", "matrix is singular")
    web.process.kill()
    page.see("#notice", "Start it again")
    page.see("#panel", "matrix is singular")


def test_a_host_is_silent_then_lost_and_its_dismissal_outlasts_a_reload(web, page):
    web.add("local:2")
    host = web.host_names()[2]
    web.spawn("-3", "waits")
    page.open(web)
    page.see("h1", "3 hosts · 3 tasks · all well")
    os.kill(web.daemons()[host], signal.SIGSTOP)
    page.see("#hosts", r"silent, last heard \d+ s ago")
    os.kill(web.daemons()[host], signal.SIGKILL)
    page.see("h1", f"2 hosts · 2 tasks · host {host} is lost")
    page.click("dismiss")
    web.until(lambda now: any(row.get("dismissed") for row in now["hosts"]), "the dismissal")
    page.open(web)
    page.see("h1", "all well")
    assert host not in page.text("#hosts")


@pytest.mark.full
def test_ten_thousand_tasks_are_scrolled_and_filtered(web, page):
    """They are copies of one record. With that one they are too many, and turn into counts."""
    web.spawn("waits")
    page.open(web)
    page.see("h1", "1 task ")
    page.script("""return import("/store.js").then(({store, redraw}) => {
        const [task] = store.tasks.values();
        for (let id = 0x50001; id <= 0x50000 + 10000; id++)
            store.tasks.set(`t${id.toString(16)}`, {...task, id, task: `t${id.toString(16)}`});
        redraw(); })""")
    page.see("#hosts", "10,00. × waits")
    page.click("Tasks")
    page.script("document.getElementById('table').focus()")
    page.press(END)
    page.see("#table", "t52710")
    assert page.script("return document.querySelectorAll('[role=row]').length") < 50
    page.press("/T5123")
    page.see("#tasks", "^16 tasks.*t51230")


def test_a_host_with_100_mb_queued_needs_a_look(web, browser):
    web.env.update(PVM_SHM_LIMIT="0", PVM_DEAD_AFTER="600")  # messages wait in the daemon
    web.start().serve()
    browser.open(web)
    browser.see("h1", "all well")
    web.spawn(web.load, "flood", *web.spawn("/bin/sleep", 3600))
    browser.see("h1", r"1\d\d MB are queued on h0")


def test_markup_control_characters_and_a_broken_byte_are_text(web, page):
    name = os.fsdecode(b"<img src=x onerror=alert(1)>\xff")
    web.spawn(write(web.tmp / name, "#!/bin/sh\nprintf '<b>x</b>\\033[31m!\\033[2J\\n'; exit 1\n"))
    page.open(web)
    page.see("#problems", r"<img src=x onerror=alert\(1\)>\ufffd")
    page.click("output")
    page.see("#panel", r"<b>x</b>!␛\[2J")
    for view in ("Tasks", "Log"):
        page.click(view)
        page.see("main", "<img src")
    assert page.script("return document.querySelectorAll('img, b').length") == 0


def test_a_spawned_program_is_in_time_traffic_log_and_the_saved_file(web, page):
    web.add("local")
    page.open(web)
    page.click("Spawn")
    page.press("web_load ring 3 9000" + ENTER)
    page.see("#dialog", "pvm spawn web_load ring 3 9000.*1 successful")
    page.press(ESCAPE)
    page.click("Time")
    page.see("#time-note", r"\d\d messages")
    page.click("Save")
    saved = page.tmp / "run.json"
    pvmtest.wait_until(lambda: saved.exists() and saved.stat().st_size, "the download")
    assert {"s", "f"} <= {event["ph"] for event in json.loads(saved.read_text())["traceEvents"]}
    page.click("Traffic")
    page.click("h0 to " + web.host_names()[1])
    page.see("#traffic", r"Senders from h0.*web_load.*[1-9]\S*\sk?B/s")
    page.click("Log")
    page.see("#log-output", r"t\w+,t\w+")
    page.press("/zzz")
    page.see("#log-output", "No line matches")


@pytest.mark.full
def test_the_seventh_tab_works_like_the_first(web, page):
    tabs = [page.call("/window", "GET")]
    tabs += [page.call("/window/new", type="tab")["handle"] for _ in range(6)]
    for tab in tabs:
        page.call("/window", handle=tab)
        page.devtools("Emulation.setFocusEmulationEnabled", enabled=True)  # a hidden one rests
        page.open(web)
        page.script("window.seen = []; document.onvisibilitychange = () => seen.push('hidden')")
    web.spawn("waits")
    for tab in tabs:
        page.call("/window", handle=tab)
        page.see("h1", "1 task ")
        assert page.script("return seen") == []
    for tab in tabs[1:]:
        page.call("/window", handle=tab)
        page.call("/window", "DELETE")
    page.call("/window", handle=tabs[0])

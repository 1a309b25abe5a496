#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The page of `pvm web` in Chromium. Arguments choose stories by name.

`pictures` runs only if named, and writes screenshots into the build folder. Times are measured by
bench/web.py."""
import json
import os
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
import webbed  # noqa: E402
from webbed import END, ENTER, ESCAPE, RIGHT  # noqa: E402


def deadlock(web, page):
    """a deadlock is named, inspected and killed by keyboard alone"""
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


def states(web, page):
    """the accessibility tree tells the state of each task"""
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


def failure(web, page):
    """a failed task's output outlives its host, the machine and pvmweb"""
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


def lost_host(web, page):
    """a host falls silent and is killed under the page"""
    web.add("local:2")
    host = web.host_names()[2]
    web.spawn("-3", "waits")
    page.open(web)
    page.see("h1", "3 hosts · 3 tasks · all well")
    os.kill(web.daemons()[host], signal.SIGSTOP)
    page.see("#hosts", r"silent, last heard \d+ s ago")
    os.kill(web.daemons()[host], signal.SIGKILL)
    page.see("h1", f"2 hosts · 2 tasks · host {host} is lost")


def many_tasks(web, page):
    """10,000 copies of a task's record can be scrolled and filtered; one more turns into counts"""
    web.spawn("waits")
    page.open(web)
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


def long_queue(web, page):
    """a host that reports more than 100 MB queued needs a look"""
    page.open(web)
    assert page.script("""return import("/store.js").then(({store, redraw}) => [1, 2].map(() => {
        store.last.hosts[0].queued_bytes += 60e6;
        redraw();
        return document.getElementById("verdict").innerText; }))"""
                       ) == ["all well", "120 MB are queued on h0"]


def text(web, page):
    """markup, control characters and a broken byte are shown as text"""
    name = "<img src=x onerror=alert(1)>"
    program = web.tmp / (name + os.fsdecode(b"\xff"))
    program.write_text("#!/bin/sh\nprintf '<b>x</b>\\033[1m\\n'; exit 1\n")
    program.chmod(0o700)
    web.spawn(program)
    page.open(web)
    page.see("#problems", r"<img src=x onerror=alert\(1\)>\ufffd")
    page.click("output")
    page.see("#panel", r"<b>x</b>␛\[1m")
    for view in ("Tasks", "Log"):
        page.click(view)
        page.see("main", "<img src")
    assert page.script("return document.querySelectorAll('img, b').length") == 0


def views(web, page):
    """a program spawned from the page appears in Time, Traffic and Log; Save writes run.json"""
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


def seven_tabs(web, page):
    """the seventh tab works like the first"""
    tabs = [page.call("/window", "GET")]
    tabs += [page.call("/window/new", type="window")["handle"] for _ in range(6)]
    for tab in tabs:
        page.call("/window", handle=tab)
        page.open(web)
    web.spawn("waits")
    for tab in tabs:
        page.call("/window", handle=tab)
        page.see("h1", "1 task ")


def pictures(web, page):
    """screenshots of every view"""
    def shoot(name):
        page.screenshot(web.build.folder / f"web-{name}.png")
    web.add("local:15")
    (web.tmp / "ring").symlink_to(web.load)
    (web.tmp / "solve").symlink_to(web.build.helpers / "waits")
    web.spawn(web.tmp / "ring", "ring", 8, 20000)
    web.spawn("-2989", web.tmp / "solve")
    page.open(web)
    for how in ("spin", "abort", "pair"):
        web.spawn(web.tmp / "solve", how)
    page.see("h1", "each other")
    shoot("deadlock")
    os.kill(web.daemons()[web.host_names()[13]], signal.SIGKILL)
    page.see("h1", "lost")
    for theme, width in (("light", 1400), ("dark", 699)):
        page.resize(width, 800 if theme == "light" else 1100)
        for view, words, sign in (("Machine", "\ue003", "CPU"), ("Tasks", "\ue003", "ended"),
                                  ("Traffic", "\ue003", "B/s"), ("Log", "\ue003", "ready.*ready"),
                                  ("Time", "ring", r"[4-9]\d messages")):
            page.press("/" + words)
            page.click(view)
            page.see("main", sign)
            shoot(f"{view.lower()}-{theme}")
        page.click("Dark")
    page.resize(1400, 800)
    page.press("/ ")
    for label in ("Machine", "Dark", "output"):
        page.click(label)
    page.see("#panel", "ready")
    shoot("panel")
    page.click("why")
    page.see("#dialog-output", "tag")
    shoot("dialog")


def main():
    build, tap = webbed.require_build(), pvmtest.Tap()
    if not webbed.has_browser():
        pvmtest.skip_all("needs chromium and chromedriver")
    stories = [globals()[name] for name in sys.argv[1:]] or [
        deadlock, states, failure, lost_host, many_tasks, long_queue, text, views, seven_tabs]
    with webbed.Browser(build) as page:
        page.begin()
        for story in stories:
            with tap.story(story.__doc__), webbed.Web(build) as web:
                web.env["PVM_VMID"] = web.vmid = "default"
                web.env["PVM_DEAD_AFTER"] = "600"  # a stopped host stays silent until it is killed
                web.start().serve()
                story(web, page)
                errors = page.script_errors()
                assert not errors, errors
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())

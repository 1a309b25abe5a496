# SPDX-License-Identifier: BSD-3-Clause
"""`pvm web` without a browser: guards, bad input, starting, history and tracing."""
import getpass
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import time
import urllib.request

import pytest

import pvmtest
import sshbed
from computers import write

pytestmark = [pytest.mark.sanitize, pytest.mark.newer, pytest.mark.threads, pytest.mark.generic,
              pytest.mark.seconds(80)]

METHODS = ("GET", "POST", "DELETE")
HALT = {"argv": ["halt"]}


@pytest.fixture
def web(web):
    return web.start()


def raw(web, text):
    with socket.create_connection(("127.0.0.1", web.port), 120) as link:
        link.sendall(text.encode())
        return link.recv(4096).decode()


def free_port(request):
    """It stays bound, so the kernel gives it to nobody else. A server with SO_REUSEADDR gets it."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    request.addfinalizer(holder.close)
    return holder.getsockname()[1]


def test_host_origin_and_key_each_refuse_their_case_for_every_method(web):
    web.serve()
    cases = [({"Host": name}, 421) for name in
             ("other.test", "localhost.other.test", "127.0.0.1.other.test", "localhost:1@x")]
    cases += [({"Origin": name}, 403) for name in ("http://other.test", "null", "http://127.0.0.1")]
    cases += [({"Sec-Fetch-Site": site}, 403) for site in ("cross-site", "same-site")]
    cases += [({"Authorization": "Bearer " + key}, 401) for key in ("", "0" * 64, web.key[:-1])]
    for headers, status in cases:
        paths = ["/do", "/now", "/task/t40001", "/run.json"] + ["/", "/login"] * (status != 401)
        for method, path in ((method, path) for method in METHODS for path in paths):
            assert web.ask(method, path, None, headers)[0] == status, (method, path, headers)
    for host in ("localhost:8100", "LOCALHOST", "127.1.2.3:1", "[::1]:9"):
        status, _, headers = web.ask("GET", "/", None, {"Host": host, "Origin": "http://" + host})
        assert status == 200 and "default-src 'none'" in headers["Content-Security-Policy"]
        assert headers["Cache-Control"] == "no-store" and "Set-Cookie" not in headers
    assert [web.ask(method, "/do", HALT)[0] for method in ("GET", "DELETE")] == [405, 405]
    token = {"token": web.new_url().split("=")[1]}
    web.json("/login", token)
    status, text, _ = web.ask("POST", "/login", token)
    assert status == 401 and "press Enter" in text
    late = web.run([web.build.helpers / "web_token", "59", "61"])
    assert late.out.split() == ["accepted", "refused"]


@pytest.mark.night
def test_a_token_is_refused_after_a_real_minute(web):
    web.serve()
    token = {"token": web.new_url().split("=")[1]}
    time.sleep(61)
    assert [web.ask(method, "/login", token)[0] for method in METHODS] == [405, 401, 405]


def test_bad_requests_are_explained_and_a_silent_connection_is_closed(web):
    web.serve()
    head = "POST /login HTTP/1.1\r\nHost: localhost\r\n"
    for text, status in (("GET / HTTP/1.1\r\n", 400), ("GET / HTTP/1.0\r\n", 421),
                         (head + "Content-Length: 0\r\ncontent-length: 0\r\n", 400),
                         (head + "Content-Length: 65537\r\n", 413),
                         (head + "Transfer-Encoding: chunked\r\n", 411),
                         (head + "X: " + "x" * 32768 + "\r\n", 431)):
        assert f" {status} " in raw(web, text + "\r\n")[:14], status
    for body, word in (("kill it", "kill it"), ({"argv": ["setenv"]}, "setenv"), ("", "JSON"),
                       ({"argv": ["kill", "t4\0x"]}, r"t4\u0000x"), ({"argv": []}, "JSON"),
                       ({"argv": ["why"] * 2000}, "words"), ({"argv": ["spawn"]}, "program")):
        status, text, _ = web.ask("POST", "/do", body)
        assert status == 400 and word in text
    assert web.ask("GET", "/task/t7ffff")[0] == 404
    assert raw(web, "") == ""


def test_actions_answer_as_the_console_and_the_page_outlives_them(web):
    web.serve()
    words = ["spawn", "/bin/echo", "$(id); 'é😀' *"]
    spawned = web.json("/do", {"argv": words})
    assert spawned.keys() == json.loads(web.pvm("spawn", "--json", "/bin/true")).keys()
    web.until(lambda now: [spawned["tasks"][0]["tid"], words[2]] in now["lines"], "the output")
    assert web.ask("POST", "/do", {"argv": ["spawn", "absent"]})[0] == 409
    tid = web.spawn("waits")[0]
    for words in (["add", "local"], ["why", tid], ["sig", "CONT", tid], ["reset"]):
        web.json("/do", {"argv": words})
    web.until(lambda now: any(task.get("how") == "signal 15" for task in now["tasks"]), "its end")
    web.login(web.pvm("web"))
    web.json("/do", HALT)
    web.wait_for_master()
    web.until(lambda now: now["over"], "the end of the machine")
    assert web.json("/task/" + tid)["task"]["end"] == "failed"
    web.stop_serving()


def test_a_dismissal_does_not_hide_the_next_machines_task_of_that_tid(web):
    def fail():
        tid, = web.spawn("/bin/false")
        problem, = web.until(lambda now: now["problems"], "the failure")
        web.json("/do", {"argv": ["dismiss", problem["key"]]})
        web.until(lambda now: not now["problems"], "the dismissal")
        return tid

    web.serve()
    first = fail()
    web.json("/do", HALT)
    web.wait_for_master()
    web.until(lambda now: now["over"], "the end of the machine")
    web.start()
    web.until(lambda now: not now["over"], "the next machine")
    assert fail() == first


def write_opener(web):
    write(web.tmp / "xdg-open", '#!/bin/sh\necho "$1" > new && mv new opened\n')
    web.env.update(DISPLAY=":9", PATH=f"{web.tmp}:{web.env['PATH']}")


def test_a_start_finds_a_port_and_opens_the_browser_and_a_second_gets_an_address(web):
    write_opener(web)
    with socket.create_server(("127.0.0.1", 0)) as taken:
        web.launch("--port", taken.getsockname()[1])
        assert "using another" in web.lines.next()
    pvmtest.wait_until((web.tmp / "opened").exists, "the browser")
    opened = (web.tmp / "opened").read_text()
    assert opened.startswith("http:") == web.build.is_linux()
    if web.build.is_linux():
        web.login(opened)
    web.login(web.pvm("web", "--no-browser"))
    assert "65535" in web.run([web.build.pvm, "web", "--port", "x"]).err
    web.env.update(SLURM_JOB_ID="7", SLURM_SUBMIT_HOST="login2", PVMSOCK=web.socket)
    assert f"-J {getpass.getuser()}@login2 " in web.pvm("web")


def test_with_relay_only_a_private_file_leads_from_another_site(web):
    write_opener(web)
    web.launch("--relay")
    pvmtest.wait_until((web.tmp / "opened").exists, "the browser")
    file = pathlib.Path((web.tmp / "opened").read_text().strip())
    assert file.stat().st_mode & 0o777 == 0o600
    url = re.search("url=(.*)'", file.read_text())[1]
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def follow():
        try:
            return browser.open(urllib.request.Request(
                url, headers={"Sec-Fetch-Site": "cross-site"})).read().decode()
        except urllib.error.HTTPError as error:
            return error.code

    web.login(url.partition("/open")[0] + re.search("url=(.*)'", follow())[1])
    assert follow() == 403
    web.stop_serving()
    assert not file.exists()


def test_the_printed_ssh_command_leads_to_the_page(web, request):
    if not sshbed.sshd_path():
        pytest.skip("sshd is not installed")
    if os.geteuid() == 0:
        os.makedirs("/run/sshd", 0o755, exist_ok=True)  # as its service does
    port, local, key = free_port(request), free_port(request), web.tmp / "key"
    web.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key])
    server = web.popen([sshbed.sshd_path(), "-De", "-f/dev/null", "-h", key, "-oPidFile=none",
                        f"-oListenAddress=127.0.0.1:{port}", f"-oAuthorizedKeysFile={key}.pub",
                        "-oStrictModes=no"], stderr=subprocess.STDOUT)
    assert "listening" in pvmtest.Lines(server).next()
    web.env["SSH_CONNECTION"] = f"127.0.0.1 1 127.0.0.1 {port}"
    web.launch()
    line = web.lines.next()
    assert line.startswith("On your own computer:") and line.endswith("@127.0.0.1")
    words = shlex.split(line.split(":", 1)[1].replace("8100:", f"{local}:"))
    lines = pvmtest.Lines(web.popen(
        ["ssh", "-v", "-F/dev/null", "-i", key, "-oStrictHostKeyChecking=no", "-oBatchMode=yes",
         "-oIdentityAgent=none", "-oUserKnownHostsFile=/dev/null", *words[1:]],
        stderr=subprocess.STDOUT))
    pvmtest.wait_until(lambda: "Entering interactive" in lines.next(), "the tunnel", step_s=0)
    web.login(web.next_url().replace(":8100", f":{local}"))
    assert web.json("/now")["name"] == "t"


def test_a_failed_task_leaves_4_kib_and_the_page_keeps_100_lines(web):
    tid = web.spawn("/bin/sh", "-c", "seq 3000; exit 3")[0]
    web.pvm("wait")
    output = re.search("^output (.*)", web.run([web.load, "ask", "ended"]).out, re.M)[1]
    assert json.loads(output) == "".join(f"{n}\n" for n in range(3001))[-4096:]
    web.serve()
    web.until(lambda now: now["tasks"], "the task")
    assert web.json("/task/" + tid)["output"].split() == [str(n) for n in range(2901, 3001)]


@pytest.mark.night
def test_history_and_memory_are_bounded(web):
    """10,000 later tasks displace a task from the history; 160 MB of output fit into 100 MB."""
    def run(*words):
        tid = web.json("/do", {"argv": ["spawn", *words]})["tasks"][0]["tid"]
        web.pvm("wait")
        return "/task/" + tid
    web.serve()
    first = run("-400", "/bin/sh", "-c", "printf '%4000s\\n' $(seq 100)")
    pvmtest.wait_until(lambda: not web.json(first)["output"], "the oldest output is dropped")
    for _ in range(21):
        last = run("-500", "/bin/echo", "x")
    pvmtest.wait_until(lambda: web.ask("GET", first)[0] == 404, "the oldest task is dropped")
    pvmtest.wait_until(lambda: '"x\\n"' in web.ask("GET", last)[1], "the newest output")
    assert pvmtest.own_bytes(web.process.pid) < 100e6


def test_a_late_barrier_is_listed_with_its_missing_member(web):
    web.serve()
    began = time.monotonic()
    absent = web.spawn("waits", "meet", "0")[0]
    web.spawn("waits", "meet", "1")
    assert web.until(lambda now: now["barriers"], "the barrier")[0]["missing"] == absent
    assert time.monotonic() - began > 9, "it is listed before it is late"


def test_a_run_that_ends_unseen_is_kept_as_is_a_host_lost_before(web):
    web.add("local")
    lost = web.host_names()[1]
    os.kill(web.daemons()[lost], signal.SIGKILL)
    pvmtest.wait_until(lambda: len(web.host_names()) == 1, "the removal")
    web.serve()
    script = "until [ -e go ]; do sleep 0.1; done; echo no model >&2; exit 3"
    run = web.popen([web.build.pvm, "run", "--name", "sweep", "sh", "-c", script, ":::", 1],
                    stderr=subprocess.DEVNULL)
    web.until(lambda now: now["runs"], "the run")
    time.sleep(17)  # longer than a run remembers a viewer
    (web.tmp / "go").touch()
    run.wait(pvmtest.STEP_LIMIT_S)
    now = web.until(lambda now: now["runs"][0]["ended"] and now, "its end")
    kept = now["runs"][0]["run"]
    assert kept["state"] == "finished" and "no model" in kept["failures"][0]["last_lines"]
    assert [row["title"] for row in now["problems"]] == [f"host {lost} is lost", "1 job failed"]
    assert web.json(f"/now?after={now['serial']}")["runs"][0].keys() == {"id", "ended", "jobs"}
    assert web.ask("POST", "/do", {"argv": ["dismiss", "1"]})[0] == 409


def test_an_inquiry_wakes_no_task_and_an_unasked_server_no_daemon(web):
    def wakes(pid, action):
        before = pvmtest.number_of(pid, "voluntary_ctxt_switches")
        action()
        return pvmtest.number_of(pid, "voluntary_ctxt_switches") - before

    def sample():
        return web.run([web.load, "ask", "tasks"]).out
    web.spawn("waits")
    pvmtest.wait_until(lambda: "] ready" in web.log() and 'state "waits"' in sample(), "its wait")
    pvmtest.wait_until(lambda: not wakes(web.spawned("waits")[0], sample), "an undisturbed task")
    web.serve()
    web.json("/now")
    pvmtest.wait_until(lambda: wakes(web.master.pid, lambda: time.sleep(3)) < 2, "a quiet daemon")


def test_run_json_has_the_form_of_pvm_trace_and_right_arrows(web):
    def forms(events):
        return {(e["ph"], e["name"], *e, *sorted(set(e.get("args", ())) - {"Message Sequence"}))
                for e in events}
    web.add("local")
    web.serve()
    tids = pvmtest.Lines(web.popen([web.load, "ring", 2, 5000])).next()

    def arrows(_now):
        """One task may be traced sooner than the other, so the first arrows lack an end."""
        events = web.json("/run.json")["traceEvents"]
        sent, got = ({e["id"]: e for e in events if e["ph"] == phase} for phase in "sf")
        return len(sent.keys() & got.keys()) > 0.7 * len(got) > 70 and (events, sent, got)
    events, sent, got = web.until(arrows, "arrows with both ends", "view=time&tasks=" + tids)
    for begin, end in ((sent[key]["ts"], got[key]["ts"]) for key in sent.keys() & got.keys()):
        assert begin <= end and not any(begin < e["ts"] < end for e in sent.values()), (begin, end)
    tracer = web.popen([web.build.pvm, "trace", "--out", "t.json", web.load, "ring", 2, 5000])
    web.until(lambda now: sum(task.get("traced", 0) and task.get("messages", 0) > 100
                              for task in now["tasks"]) == 2, "traced tasks")
    tracer.terminate()
    tracer.wait(pvmtest.STEP_LIMIT_S)
    other = forms(json.loads((web.tmp / "t.json").read_text())["traceEvents"])
    extra = {form for form in forms(events) - other if form[1] not in ("newtask", "not recorded")}
    assert not extra


def test_records_stop_when_pvmweb_is_killed_or_a_window_is_not_renewed(web):
    def bytes_to_first_host():
        return re.findall(r'bytes_to "1:(\d+) 2:', web.run([web.load, "ask", "tasks"]).out)

    def is_still():
        before = bytes_to_first_host()
        time.sleep(1)
        return before and before == bytes_to_first_host()
    web.add("local")
    web.serve()
    tid = web.spawn("--host=" + web.host_names()[1], web.load, "ring", 1, 5000)[0]
    web.until(lambda now: now["events"], "events", "view=time&tasks=" + tid)
    web.process.kill()
    pvmtest.wait_until(is_still, "the end of the records")
    pvmtest.wait_until(lambda: int(web.run([web.load, "abandon", tid]).out) >= 2,
                       "a window that lasts, and ends")
    web.serve()


def test_time_leaves_a_traced_task_alone(web):
    """And TC_SETTRACE with -1 keeps the output sink."""
    console = web.popen([web.build.pvm, "spawn", "--follow", web.load, "ring", 2, 5000])
    lines = pvmtest.Lines(console)
    tids = pvmtest.wait_until(lambda: re.search(r"(t\w+),(t\w+)", lines.next()), "the tids")
    assert web.run([web.load, "attach", tids[1]]).status == 0
    web.serve()
    events = web.until(lambda now: now["events"][50:], "events", "view=time&tasks=" + tids[0])
    assert {f"t{event[0]:x}" for event in events} == {tids[2]}
    web.pvm("sig", "USR1", tids[1])
    assert "count" in lines.next()
    web.pvm("reset")
    console.wait(pvmtest.STEP_LIMIT_S)


def test_a_console_without_pvmweb_names_the_missing_library(web):
    shutil.copy(web.build.pvm, web.tmp)
    outcome = web.run([web.tmp / "pvm", "web"], env={**web.env, "PATH": str(web.tmp)})
    assert outcome.status == 1 and "libmicrohttpd" in outcome.err, outcome
    outcome = web.run([web.tmp / "pvm", "help", "web"], env={**web.env, "PATH": str(web.tmp)})
    assert outcome.status == 0 and "Syntax:  web" in outcome.out, outcome

# SPDX-License-Identifier: BSD-3-Clause
"""A running `pvm web` with an HTTP client, and Chromium behind a small WebDriver client."""
import base64
import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import subprocess

import pvmtest

TAB, ENTER, ESCAPE, END, RIGHT = "\ue004", "\ue007", "\ue00c", "\ue010", "\ue014"
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
         "--disable-dev-shm-usage", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
# The browser's own controls and spare processes would cost more CPU time than the page.
FLAGS += ["--kiosk", "--disable-extensions", "--disable-component-extensions-with-background-pages",
          "--disable-software-rasterizer", "--disable-site-isolation-trials",
          "--disable-smooth-scrolling", "--process-per-site",
          "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,"
          "InitialWebUI,WebUIReloadButton,PreloadTopChromeWebUI,SpareRendererForSitePerProcess,"
          "BackForwardCache,RenderDocument,OptimizationHints,Translate"]
# Answers with the text of an element once it differs from the known one, or after a second.
NEXT_TEXT = """const [selector, known, answer] = arguments;
    const text = () => document.querySelector(selector).innerText;
    const observer = new MutationObserver(() => text() !== known && end());
    const timer = setTimeout(end, text() === known ? 1000 : 0);
    function end() { observer.disconnect(); clearTimeout(timer); answer(text()); }
    observer.observe(document, {subtree: true, childList: true, attributes: true,
                                characterData: true});"""


def browser_path():
    """The shell has the same engine, but none of the browser's own windows, which cost more."""
    return shutil.which("chromium-headless-shell") or shutil.which("chromium")


def has_browser():
    return bool(browser_path() and shutil.which("chromedriver"))


def exchange(port, method, path, body=None, headers=None):
    """Returns the status, the text and the headers of the answer."""
    if isinstance(body, dict):
        body = json.dumps(body)
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as link:
        link.request(method, path, body, headers or {})
        answer = link.getresponse()
        return answer.status, answer.read().decode(), answer.headers


class Serving:
    """Gives a Machine `pvm web`, and a session of its own."""

    def __init__(self, build):
        super().__init__(build)
        self.env.update(dict.fromkeys(["SSH_CONNECTION", "DISPLAY", "WAYLAND_DISPLAY"], ""))
        self.process = self.lines = self.port = self.key = None

    def launch(self, *options):
        self.process = self.popen([self.build.pvm, "web", *options], stdin=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, bufsize=0)
        self.lines = pvmtest.Lines(self.process)

    def serve(self, *options):
        self.launch(*options)
        self.login(self.next_url())

    def login(self, url):
        port, token = re.search(r":(\d+)/#k=(\w+)", url).groups()
        self.port = int(port)
        self.key = self.json("/login", {"token": token})["key"]

    def next_url(self):
        return pvmtest.wait_until(lambda: re.search(r"http\S+", self.lines.next()), "an address")[0]

    def new_url(self):
        self.process.stdin.write(b"\n")
        return self.next_url()

    def ask(self, method, path, body=None, headers=None):
        return exchange(self.port, method, path, body,
                        {"Authorization": f"Bearer {self.key}", **(headers or {})})

    def json(self, path, body=None):
        status, text, _ = self.ask("POST" if body else "GET", path, body)
        assert status == 200, (path, status, text)
        return json.loads(text)

    def until(self, condition, what, query=""):
        return pvmtest.wait_until(lambda: condition(self.json("/now?" + query)), what, step_s=0.2)

    def stop_serving(self):
        self.process.send_signal(signal.SIGINT)
        assert self.process.wait(pvmtest.STEP_LIMIT_S) == 0
        self.process = None

    def run_until(self, name, condition, what):
        """The run of this name as the page gets it, once it meets |condition|."""
        return self.until(lambda now: next((kept for kept in now["runs"] if kept["run"]["name"] ==
                                            name and condition(kept)), None), what)

    def look_again(self, name):
        key = self.run_until(name, bool, "the run")["id"]
        self.json("/do", {"argv": ["look", key]})
        return self.run_until(name, bool, "the run")


class Web(Serving, pvmtest.Machine):
    def __init__(self, build):
        super().__init__(build)
        self.load = build.helpers / "web_load"

    def pvm(self, *words):
        outcome = self.run([self.build.pvm, *words], 300)
        assert outcome.status == 0, outcome
        return outcome.out

    def spawn(self, *words):
        return re.findall(r"^t[0-9a-f]+$", self.pvm("spawn", *words), re.M)


class Browser(pvmtest.Machine):
    """It is a Machine only so that its processes and files are removed at the end."""

    def __init__(self, build):
        super().__init__(build)
        self.env.update(TMPDIR=str(self.tmp), LD_LIBRARY_PATH="")
        self.port, self.session = None, ""

    def begin(self):
        lines = pvmtest.Lines(self.popen(["chromedriver", "--port=0"], stderr=subprocess.DEVNULL))
        self.port = int(pvmtest.wait_until(
            lambda: re.search(r"successfully on port (\d+)", lines.next()), "chromedriver")[1])
        flags = FLAGS + [f"--user-data-dir={self.tmp}/profile"]
        options = {"binary": browser_path(),
                   "args": flags + ["--no-sandbox"] * (os.geteuid() == 0)}
        name = "chrome-headless-shell" if "shell" in options["binary"] else "chrome"
        self.session = "/" + self.call("", capabilities={
            "alwaysMatch": {"browserName": name, "goog:chromeOptions": options}})["sessionId"]
        self.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(self.tmp))
        self.resize(1400, 800)

    def __exit__(self, *unused):
        if self.session:
            with contextlib.suppress(OSError):
                exchange(self.port, "DELETE", "/session" + self.session)
        super().__exit__()

    def call(self, path, method="POST", **body):
        status, text, _ = exchange(self.port, method, "/session" + self.session + path,
                                   body if method == "POST" else None)
        assert status == 200, text[:500]
        return json.loads(text)["value"]

    def devtools(self, command, **parameters):
        return self.call("/goog/cdp/execute", cmd=command, params=parameters)

    def resize(self, width, height):
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height,
                      deviceScaleFactor=1, mobile=False)

    def script(self, text, *arguments):
        return self.call("/execute/sync", script=text, args=arguments)

    def open(self, web):
        self.call("/url", url=web.new_url())
        self.see("h1", "host")

    def text(self, selector):
        return self.script("return document.querySelector(arguments[0]).innerText", selector)

    def see(self, selector, pattern):
        known = None

        def look():
            nonlocal known
            known = self.call("/execute/async", script=NEXT_TEXT, args=[selector, known])
            return re.search(pattern, known, re.S)
        try:
            return pvmtest.wait_until(look, f"{pattern} in {selector}")
        except pvmtest.Failure as failure:
            raise pvmtest.Failure(f"{failure}: {self.text('body')[:900]!r}") from None

    def click(self, label):
        found = self.call("/element", using="xpath", value=(
            f'//button[.="{label}" or starts-with(@aria-label, "{label}:")]'))
        self.call(f"/element/{next(iter(found.values()))}/click")

    def press(self, keys):
        self.call("/actions", actions=[{"type": "key", "id": "keys", "actions": [
            {"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]}])

    def tab_to(self, label):
        for _ in range(60):
            if self.script("const e = document.activeElement; return e.ariaLabel || e.innerText"
                           ).startswith(label):
                return
            self.press(TAB)
        raise pvmtest.Failure(f"Tab does not reach {label}")

    def script_errors(self):
        return [entry["message"] for entry in self.call("/se/log", type="browser")
                if entry["level"] == "SEVERE" and entry.get("source") != "network"]

    def screenshot(self, name):
        path = self.build.cache() / f"web-{name}.png"
        path.write_bytes(base64.b64decode(self.call("/screenshot", "GET")))
        return path

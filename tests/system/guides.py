#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Each block of README.md and of the guides works as it stands, and prints what the page shows.
lib/transcripts.py has the rules for blocks.

Each page gets a fresh home, with the build folder installed in ~/.local. All hosts are on this
computer. north and south share the home, while east and west share only the installation.

    guides.py [TEXT...]     follows only the pages whose path contains one of these texts
"""
import pathlib
import re
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import fakessh  # noqa: E402
import installing  # noqa: E402
import pvmtest  # noqa: E402
import transcripts  # noqa: E402
from transcripts import SOURCE, SYSTEM_PATH, Given  # noqa: E402

ELSEWHERE = ["hosts.md"]  # check_hosts.py follows it, with real sshd and firewalls
PAGES = ["README.md", "python/README.md", "docs/reference/pvm_fortran.3.md#EXAMPLES",
         *("docs/" + path.name for path in sorted(SOURCE.glob("docs/*.md"))
           if path.name not in ELSEWHERE)]
HOSTS = ["north", "south", "east", "west"]
SSH = """#!/bin/sh
case " $* " in *" -l east "* | *" -l west "*) exec "$HOME/ssh-apart" "$@"; esac
exec "$HOME/ssh-sharing" "$@"
"""


def until(command, text):
    return "until %s 2>&1 | grep '%s' >/dev/null; do sleep 0.1; done" % (command, text)


GIVENS = {
    "docs/troubleshooting.md": {
        "./solver": Given(["cc '%s/tests/system/waits.c' -o solver -lgpvm3 "
                           "$(pkg-config --cflags --libs pvm3)" % SOURCE], 1),
        "pvm check ~/hosts.txt": Given([
            "echo 'echo Permission denied \\(publickey\\). >&2; exit 255' >~/south.env"], 1),
        "pvm spawn solver": Given(status=1),
        "pvm log": Given(["pvm spawn /bin/echo hello", until("pvm log", "] hello")]),
        "pvm why": Given(["pvm reset", "pvm spawn ./solver pair", until("pvm why", "Deadlock")]),
        "pvm status": Given([
            "pvm reset", "pvm spawn ./solver abort", until("pvm status", "signal 6"),
            "pvm add north", "pvm spawn -north /bin/sh -c 'kill -9 $PPID' || true",
            until("pvm status", "north is lost")]),
        "pvm runs gzip": Given(["pvm run --detach gzip -t ::: a.gz", "! pvm runs gzip wait"]),
    },
    "docs/run.md": {
        "pvm run -S west --no-local ./scale ::: 3": Given(
            ['old=~/west$PWD && mkdir -p "$old" && cp -r . "$old"',
             'echo factor=2 >"$old/settings.sh"'],
            obstacle="" if fakessh.has_namespaces() else "the kernel allows no namespaces here"),
        "pvm runs": Given([until("pvm runs slow", "sleep 600$")]),
    },
    "docs/faults.md": {
        "pvm delete laptop-1": Given([until("pvm runs trial", "[-]1 .* until test")]),
    },
    "docs/upgrading.md": {
        "pvm delete north && pvm add north": Given(["pvm add north"]),
    },
}
AFTERWARDS = {"docs/upgrading.md": "pvm halt"}


def furnish(machine, prefix):
    """Makes the home and the variables of a user who has followed the README."""
    local = machine.tmp / ".local"
    for folder in local, machine.tmp / "bin", machine.tmp / "work":
        folder.mkdir()
    for name in "bin", "include", "lib", "share":
        (local / name).symlink_to(prefix / name)
    (machine.tmp / "bin/python").symlink_to("/usr/bin/python3")
    machine.env = dict(
        HOME=machine.tmp, PVM_TMP=machine.tmp, TMPDIR=machine.tmp, PVM_ALLOW_ROOT="1",
        PVM_PATIENCE=str(pvmtest.PATIENCE), PVM_SCOPE="off", OPENBLAS_NUM_THREADS="1",
        PATH="%s/bin:%s/bin:%s" % (local, machine.tmp, SYSTEM_PATH),
        PKG_CONFIG_PATH=local / "lib/pkgconfig", PYTHONPATH=machine.build.folder / "python",
        PYTHONDONTWRITEBYTECODE="1")
    for name, text in (("ssh-sharing", fakessh.script(shares_home=True)),
                       ("ssh-apart", fakessh.script(shared=[prefix]))):
        (machine.tmp / name).write_text(text)
        (machine.tmp / name).chmod(0o755)
    transcripts.give_hosts(machine, SSH, HOSTS)


def follow_page(tap, build, prefix, page):
    with pvmtest.Machine(build) as machine:
        furnish(machine, prefix)
        reader = transcripts.Reader(machine, machine.tmp / "work")
        reader.follow(tap, page, GIVENS.get(page))
        with tap.story(page.partition("#")[0] + " leaves nothing running"):
            reader.run(AFTERWARDS.get(page, ":"))
            reader.expect_nothing_left()


def check_calls(tap):
    declared = {call for header in SOURCE.glob("include/*.h")
                for call in re.findall(r"\bpvm_\w+", header.read_text())}
    named = {call for page in ("tutorial", "teams", "faults", "mpi", "troubleshooting")
             for call in re.findall(r"`(pvm_\w+)`", (SOURCE / f"docs/{page}.md").read_text())}
    tap.ok(named <= declared, "the calls that the guides name exist", named - declared)


def check_comparison(tap):
    printed = ["a  t40002", "b in 0.25 s", "c"]
    right = [["a t80001", "b in 3 ms", "c"], ["...", "c"], ["a ...", "...", "... in ...", "c"]]
    wrong = [[], ["a ..."], ["...", "b ..."], ["c", "..."], ["...", "c", "d"], ["...", "C"]]
    tap.ok([shown for shown in right + wrong if transcripts.is_shown(printed, shown)] == right,
           "a line that is missing, surplus, moved or changed is noticed")


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    if build.is_sanitized():
        pvmtest.skip_all("its programs are compiled without sanitizers")
    tap = pvmtest.Tap()
    check_calls(tap)
    check_comparison(tap)
    with tempfile.TemporaryDirectory(prefix="pvmt-") as root:
        prefix = installing.install(build, root)
        for page in PAGES:
            if transcripts.blocks_of(page) and any(text in page for text in sys.argv[1:] or [""]):
                follow_page(tap, build, prefix, page)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())

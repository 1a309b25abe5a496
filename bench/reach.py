#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures long lines and the path through ssh, each row beside its peer. It needs root.

Every figure comes from two new hosts, home and north, in namespaces with a real sshd. Streams go
from north to home, and their time includes the slow start.
"""
# mypy: allow-untyped-calls
import argparse
import contextlib
import dataclasses
import functools
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, Iterator, Optional

import page
from contestants import CC, COMPILER, HERE, Failed, run, values
import pvmtest  # type: ignore  # contestants has put it on the path
import sshbed  # type: ignore
import wallbed  # type: ignore

HOME, NORTH, NEW_ADDRESS = "home", "north", sshbed.NETWORK + "99"
SLOW_KBIT, LINE_MBIT, ADDS = 1000, 1000, 3
ROUTES: dict[str, dict[str, str]] = {"daemons": {"BENCH_DAEMONS": "1"},
                                     "direct": {"BENCH_DIRECT": "1"}, "default": {}}


@dataclasses.dataclass(frozen=True)
class Case:
    """The hosts of one figure."""
    trip_ms: int = 0  # 0: no delay line
    is_walled: bool = False  # only ssh enters north
    route: str = "daemons"
    pattern: str = "stream"
    has_small_buffer: bool = False
    may_carry: bool = True


@dataclasses.dataclass(frozen=True)
class Bench:
    folder: pathlib.Path  # of the programs
    seconds: float  # of a stream
    mbit: int  # of the delay line
    queue: float  # of the delay line, in round trips

    def compile(self, build: Any) -> None:
        libraries = [f"-L{build.lib}", "-lgpvm3", "-lpvm3"]
        for name, words in (("line", ["line.c"]),
                            ("pvm", ["reach.c", "world_pvm.c", f"-I{build.include}", *libraries,
                                     f"-Wl,-rpath,{build.lib}"]),
                            ("tcp", ["reach.c", "world_tcp.c", f"-I{build.source}/src/transport",
                                     f"-I{build.source}/src/common", "-ldl"]),
                            ("small.so", ["small_buffer.c", "-shared", "-fPIC"])):
            run([CC, *COMPILER, "-o", self.folder / name, *words], cwd=HERE)

    @contextlib.contextmanager
    def line(self, site: Any, trip_ms: int) -> Iterator[None]:
        """Puts the delay line in the place of the hosts' network."""
        for host in (HOME, NORTH):
            site.run(host, "ip", "link", "delete", "eth0")
        spaces = [word for host in (HOME, NORTH) for word in
                  (f"/proc/{site.bed.first_pid(host)}/ns/net", site.bed.address(host))]
        numbers = map(str, (trip_ms, self.mbit, round(trip_ms * self.queue)))
        with subprocess.Popen([str(self.folder / "line"), *numbers, *spaces],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as line:
            if not line.stdout or not line.stdout.readline():
                raise Failed("the delay line does not start")
            for host in (HOME, NORTH):
                site.run(host, "ip", "-batch", "-", text="link set eth0 up txqueuelen 10000\n"
                         f"address add {site.bed.address(host)}/24 dev eth0\n")
            yield

    @contextlib.contextmanager
    def hosts(self, case: Case) -> Iterator[Any]:
        environment = dict(ROUTES[case.route], BENCH_ELSEWHERE="1")
        environment["PVM_EXPORT"] = ":".join(environment)
        if case.has_small_buffer:
            environment["LD_PRELOAD"] = str(self.folder / "small.so")
        if not case.may_carry:
            environment["PVM_CARRY"] = "0"
        with contextlib.ExitStack() as stack:
            # No figure is to include a copy of the daemon, and the programs are in the build.
            site = stack.enter_context(wallbed.site([HOME, NORTH], environment,
                                                    shares_product=True))
            site.configure("KexAlgorithms +curve25519-sha256\nCiphers +aes128-ctr")  # ssh's own
            if case.trip_ms:
                stack.enter_context(self.line(site, case.trip_ms))
            if case.is_walled:
                site.wall(NORTH)
            yield site

    @contextlib.contextmanager
    def machine(self, case: Case) -> Iterator[Any]:
        with self.hosts(case) as site:
            site.machine.start()
            site.add(NORTH)
            yield site

    def start(self, site: Any, pattern: str, seconds: float = 0) -> Any:
        """Returns rank 0 of reach.c, once it has reached rank 1."""
        task = site.machine.popen([self.folder / "pvm", pattern, round(seconds * 1000)],
                                  stdin=subprocess.PIPE, bufsize=0)
        read_line(task)
        return task


def read_line(task: Any) -> str:
    line: str = task.stdout.readline().decode()
    if not line:
        raise Failed("a task has failed: " + task.stderr.read().decode())
    return line


def answer_s(task: Any) -> float:
    task.stdin.write(b"\n")
    return float(values(read_line(task))["s"])


# ---- the figures ----

def stream(bench: Bench, case: Case) -> float:
    with bench.machine(case) as site:
        return float(values(read_line(bench.start(site, case.pattern, bench.seconds)))["rate"])


def plain_tcp(bench: Bench, case: Case) -> float:
    with bench.hosts(case) as site:
        home, north = (str(site.bed.first_pid(host)) for host in (HOME, NORTH))
        hosts = f"{home} {site.bed.address(HOME)} {north} 0.0.0.0"
        text = run(["nsenter", "-t", home, "-n", bench.folder / "tcp", "stream",
                    str(round(bench.seconds * 1000))],
                   env=dict(os.environ, BENCH_HOSTS=hosts))
        return float(values(text)["rate"])


def ssh_cat(bench: Bench, case: Case) -> float:
    """The time begins after the login."""
    with bench.hosts(case) as site:
        ssh = site.machine.popen(["ssh", NORTH, "echo; read -r _; exec cat /dev/zero"],
                                 stdin=subprocess.PIPE, bufsize=0)
        read_line(ssh)
        room, total, begin = bytearray(1 << 20), 0, time.monotonic()
        ssh.stdin.write(b"\n")
        while time.monotonic() - begin < bench.seconds or not total:
            count = ssh.stdout.readinto(room)
            if not count:
                raise Failed("ssh has ended: " + ssh.stderr.read().decode())
            total += count
        return total / (time.monotonic() - begin) / 1e6


def least_trip_ms(bench: Bench, case: Case) -> float:
    with bench.machine(case) as site:
        return float(values(read_line(bench.start(site, "trip", bench.seconds / 5)))["us"]) / 1000


def request_s(bench: Bench, case: Case) -> float:
    """The slowest round trip of two tasks, while two others fill the line."""
    with bench.machine(case) as site:
        site.limit(NORTH, SLOW_KBIT)
        asker = bench.start(site, "ask")
        bench.start(site, "stream", 3600)
        end, slowest = time.monotonic() + bench.seconds, answer_s(asker)
        while time.monotonic() < end:
            slowest = max(slowest, answer_s(asker))
        return slowest


def pause_s(bench: Bench, case: Case) -> float:
    with bench.machine(case) as site:
        asker = bench.start(site, "ask")
        site.move(HOME, NEW_ADDRESS)
        return answer_s(asker)


def one_add_s(bench: Bench, case: Case) -> float:
    with bench.hosts(case) as site:
        site.machine.start()
        begin = time.monotonic()
        site.add(NORTH)
        return time.monotonic() - begin


def add_s(bench: Bench, case: Case) -> float:
    return statistics.median(one_add_s(bench, case) for _ in range(ADDS))


# ---- the rows ----

Figure = tuple[Callable[[Bench, Case], float], Case]
Goal = tuple[str, Callable[[float, float], bool]]  # in words, and as a test of ours and the peer


@dataclasses.dataclass(frozen=True)
class Row:
    title: str
    ours: Figure
    peer_name: str
    peer: Figure
    goal: Goal


def share(part: float) -> Goal:
    return f"≥ {part} × peer", lambda ours, peer: ours >= part * peer


def within(times: float) -> Goal:
    return f"≤ {times} × peer", lambda ours, peer: ours <= times * peer


def at_most(limit: float) -> Goal:
    return f"≤ {limit}", lambda ours, _: ours <= limit


def long_line(ms: int) -> dict[str, Row]:
    def beside_tcp(title: str, case: Case) -> Row:
        return Row(f"{ms} ms, {title}, MB/s", (stream, case), "TCP", (plain_tcp, Case(ms)),
                   share(0.8))
    return {f"daemons{ms}": beside_tcp("daemons", Case(ms)),
            f"short{ms}": beside_tcp("daemons, messages of 1 KiB", Case(ms, pattern="short")),
            f"small{ms}": beside_tcp("daemons with `rmem_max` of 208 KiB",
                                     Case(ms, has_small_buffer=True)),
            f"direct{ms}": beside_tcp("direct route", Case(ms, route="direct")),
            f"default{ms}": beside_tcp("default route", Case(ms, route="default")),
            f"ssh{ms}": Row(f"{ms} ms, through ssh, MB/s", (stream, Case(ms, True)), "`ssh cat`",
                            (ssh_cat, Case(ms)), share(0.7))}


OPEN, WALLED, UNCARRIED = Case(), Case(is_walled=True), Case(may_carry=False)
ROWS = {
    **long_line(20), **long_line(100),
    "bulk": Row("no delay, through ssh, MB/s", (stream, WALLED), "`ssh cat`", (ssh_cat, OPEN),
                share(0.7)),
    "trip": Row("least round trip through ssh, ms", (least_trip_ms, WALLED), "UDP",
                (least_trip_ms, OPEN), within(4)),
    "request": Row("slowest request beside bulk, ssh at 1 Mbit/s, s", (request_s, WALLED), "UDP",
                   (request_s, OPEN), within(3.4)),
    "move": Row("pause of ssh after a change of address, s", (pause_s, WALLED), "UDP",
                (pause_s, OPEN), at_most(6)),
    "add-blocked": Row("add with UDP blocked, s", (add_s, WALLED), "`PVM_CARRY=0`, UDP open",
                       (add_s, UNCARRIED), within(2)),
    "add-open": Row("add with UDP open, s", (add_s, OPEN), "`PVM_CARRY=0`", (add_s, UNCARRIED),
                    within(1.07)),
}


def absent() -> Optional[str]:
    """Returns the reason why this machine cannot have the hosts, or None."""
    lacking = [tool for tool in ("cc", "nft", "tc") if not shutil.which(tool)]
    if lacking:
        return " and ".join(lacking) + " is not installed"
    return sshbed.reason_not() or (None if os.path.exists("/dev/net/tun") else "no /dev/net/tun")


@contextlib.contextmanager
def prepared(folder: pathlib.Path, seconds: float, mbit: int = LINE_MBIT,
             queue: float = 1) -> Iterator[Bench]:
    """Compiles the programs for the build in |folder|."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    os.environ["PVM_TEST_BUILD"] = str(folder.resolve())
    build = pvmtest.Build()
    if reason := build.missing() or absent():
        raise SystemExit(f"reach.py: {reason}")
    with tempfile.TemporaryDirectory(prefix="reach-", dir=build.folder) as programs:
        os.chmod(programs, 0o755)
        bench = Bench(pathlib.Path(programs), seconds, mbit, queue)
        bench.compile(build)
        yield bench


def measure(bench: Bench, keys: list[str]) -> list[list[str]]:
    @functools.cache
    def figure(how: Callable[[Bench, Case], float], case: Case) -> float:
        return how(bench, case)

    table = [["", "ours", "peer", "", "goal", ""]]
    for row in (ROWS[key] for key in keys):
        ours, peer = figure(*row.ours), figure(*row.peer)
        words, is_met = row.goal
        table.append([row.title, *(f"{x:.0f}" if x >= 10 else f"{x:.2f}" for x in (ours, peer)),
                      row.peer_name, words, "met" if is_met(ours, peer) else "MISSED"])
        print(*table[-1][:3], sep=": ", file=sys.stderr, flush=True)
    return table


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--only", nargs="+", choices=ROWS, default=list(ROWS), metavar="ROW",
                        help="of " + ", ".join(ROWS))
    parser.add_argument("--seconds", type=float, default=4, help="of each stream")
    parser.add_argument("--mbit", type=int, default=LINE_MBIT, help="the rate of the delay line")
    parser.add_argument("--queue", type=float, default=1, help="its queue, in round trips")
    arguments = parser.parse_args()
    pvmtest.end_on_signals()
    conditions = page.conditions()
    with prepared(arguments.build, arguments.seconds, arguments.mbit, arguments.queue) as bench:
        table = measure(bench, arguments.only)
    print(page.describe(conditions), *page.text_table(table), sep="\n")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures each tuning on and off in turns, and prints the table of docs/dev/datapath.md.

The product has no switches. This program compiles some sources once more, with a test of BENCH_OFF
in them, and links the two libraries again. Both figures of a row come from these libraries.
"""
# mypy: allow-untyped-calls
import argparse
import functools
import json
import pathlib
import shlex
import sys
import tempfile
from typing import Any, NamedTuple

import contestants
import goals
import kernels
import network
import report
import steps
import pvmtest  # type: ignore  # contestants has put it on the path

# By source: {tuning: (a text that the source has once, what OFF makes of it, and so on)}.
SWITCHES: dict[str, dict[str, tuple[str, ...]]] = {
    "libpvm/fast_path.c": {
        "fast_path": ("if (!pairs.has_socket_flag ||", "if (OFF || !pairs.has_socket_flag ||"),
        "bypass": ("return pair->has_desc &&", "return !OFF && pair->has_desc &&")},
    "libpvm/memory/pipeline.c": {
        "pipeline": ("has_parts = !", "has_parts = !OFF && !"),
        "claims": ("stays = !", "stays = !OFF && !"),
        "bulk_copy": ('#include "share/cache.h"', """#include "share/cache.h"
            #define bulk_copy(...) (OFF ? (void)memcpy(__VA_ARGS__) : bulk_copy(__VA_ARGS__))""")},
    "libpvm/memory/pairs_out.c": {
        "prefetch": ("if (pairs.claims_by_prefetch)", "if (!OFF && pairs.claims_by_prefetch)")},
    "libpvm/busy_wait.c": {"read_first": ("if (is_far && plan", "if (!OFF && is_far && plan")},
    "libgpvm/items.c": {"in_place": ("if (bytes >= FAR", "if (!OFF && bytes >= FAR")},
    "libgpvm/planned.c": {"in_place": ("safe = run", "safe = OFF ? (struct plan_range){0} : run")}}
SWITCHED = [tuning for switches in SWITCHES.values() for tuning in switches]
PRELUDE = """#include <stdlib.h>
static int bench_off;
__attribute__((constructor)) static void bench_read(void)
{ bench_off = getenv("BENCH_OFF") ? atoi(getenv("BENCH_OFF")) : 0; }
"""


class Row(NamedTuple):
    tuning: str
    title: str
    words: str  # the arguments of patterns.c, or a measure of kernels.py
    metric: str = "p50_us"
    ms: int = 100  # of the measurement, and of the warm-up


ROWS = (
    Row("fast_path", "8 B, `pvm_psend`", "ping"),
    Row("bypass", "8 B, `pvm_psend`", "ping"),
    Row("pipeline", "256 KiB, `pvm_psend`", f"ping size={256 << 10}"),
    Row("bulk_copy", "256 KiB, `pvm_psend`", f"ping size={256 << 10}"),
    Row("claims", "4 KiB, `pvm_psend`", f"ping size={4 << 10}"),
    Row("claims", "64 KiB, `pvm_psend`", f"ping size={64 << 10}"),
    Row("prefetch", "8 B, `pvm_send`", "ping mode=raw"),
    Row("prefetch", "256 B, `pvm_send`", "ping size=256 mode=raw"),
    Row("read_first", "transpose by sends, 8 hosts", "oldtranspose@8", "us", 300),
    Row("in_place", "`pvm_allreduce` of 1 MiB, 4 hosts", "vector@4", "us", 500))


def with_switches(path: pathlib.Path, switches: dict[str, tuple[str, ...]]) -> str:
    text = path.read_text()
    for tuning, texts in switches.items():
        is_off = f"(bench_off == {SWITCHED.index(tuning) + 1})"
        for old, new in zip(texts[::2], texts[1::2]):
            if text.count(old) != 1:
                sys.exit(f"{path} has no longer one {old!r}; renew SWITCHES in {__file__}")
            text = text.replace(old, new.replace("OFF", is_off))
    return PRELUDE + text


def link_with_switches(build: Any, work: pathlib.Path) -> pathlib.Path:
    """Returns a folder that stands for the build's lib. The commands are those of the build."""
    def run(words: list[str], replaced: dict[str, pathlib.Path]) -> None:
        contestants.run([str(replaced.get(word, word)) for word in words], cwd=build.folder)

    entries = json.loads((build.folder / "compile_commands.json").read_text())
    objects: dict[str, dict[str, pathlib.Path]] = {}  # by library
    for source, switches in SWITCHES.items():
        entry = next((entry for entry in entries
                      if entry["file"].endswith(source) and ".so." in entry["output"]), None)
        if not entry:
            sys.exit(f"{build.folder} has no link-time optimisation; use the usual build on Linux")
        copy = work / pathlib.Path(source).name
        copy.write_text(with_switches(build.folder / entry["file"], switches))
        output = entry["output"]
        run(shlex.split(entry["command"]), {entry["file"]: copy, output: copy.with_suffix(".o"),
                                            output + ".d": copy.with_suffix(".d")})
        objects.setdefault(output.partition(".p/")[0], {})[output] = copy.with_suffix(".o")
    lib = work / "lib"
    lib.mkdir()
    for library, replaced in objects.items():
        command = contestants.run(["ninja", "-t", "commands", "-s", library], cwd=build.folder)
        name = pathlib.Path(library).name.partition(".")[0] + ".so.3"
        run(shlex.split(command), {**replaced, library: lib / name})
    for path in build.lib.iterdir():
        if not (lib / path.name).exists():
            (lib / path.name).symlink_to(path)
    return lib


def play(player: Any, row: Row, is_on: bool, is_quick: bool) -> dict[str, float]:
    switch = 0 if is_on else SWITCHED.index(row.tuning) + 1
    more = {"PVM_EXPORT": "BENCH_OFF", "BENCH_OFF": str(switch)}
    ms = 1 if is_quick else row.ms
    if "@" in row.words:
        kernel, layout = kernels.parts(row.words)
        with steps.job(player, layout, more) as job:
            return job.burst(kernel, ms, 1, 2)
    words = f"{row.words} n=2 pin=spread ms={ms} warm={ms}".split()
    player.more = more
    with player.machine() as machine:
        return dict(player.task(machine, [player.patterns(), *words]))


def cells(player: Any, floor: Any, row: Row, turns: int, is_quick: bool) -> list[str]:
    """Returns the turn with the median ratio, and the range of all ratios."""
    is_local = "@" not in row.words
    lack = None if is_local else network.absent(network.Links(0))
    if lack:
        return ["?", "?", "?", lack]
    pairs = []
    for turn in range(turns):
        plays = {way: functools.partial(play, player, row, way == "on", is_quick)
                 for way in (("on", "off"), ("off", "on"))[turn % 2]}
        replays = int(is_local and not is_quick)
        found = goals.play_at_one_distance(plays, floor.distance_us, replays)
        pairs.append((found["on"][row.metric], found["off"][row.metric]))
    pairs.sort(key=lambda pair: pair[1] / pair[0])
    ratios = [report.ratio(off / on) for on, off in pairs]
    middle = (len(pairs) - 1) // 2
    return [*(report.number(us, "µs") for us in pairs[middle]), ratios[middle],
            f"{ratios[0]} to {ratios[-1]}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pvmtest.Build)
    parser.add_argument("--turns", type=int, default=5)
    parser.add_argument("--only", nargs="+", choices=SWITCHED, default=SWITCHED, metavar="TUNING",
                        help="measure only these")
    parser.add_argument("--quick", action="store_true",
                        help="show that everything runs; the numbers mean nothing")
    options = parser.parse_args()
    pvmtest.end_on_signals()
    if options.build.missing():
        sys.exit(f"{options.build.missing()}; run make first")
    with tempfile.TemporaryDirectory(prefix="pvmbench-") as folder:
        work = pathlib.Path(folder)
        options.build.lib = link_with_switches(options.build, work)
        player = contestants.Ours(goals.OURS, work, options.build)
        floor = contestants.Floor(goals.FLOOR, work, options.build)
        print("| tuning | job | on | off | off / on | spread |\n|---|---|---|---|---|---|")
        for row in (row for row in ROWS if row.tuning in options.only):
            found = cells(player, floor, row, 1 if options.quick else options.turns, options.quick)
            print(f"| `{row.tuning}` | {row.title} |", " | ".join(found), "|", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`bench/run --quick` runs every measure, and its JSON, table and plot are complete. No time
is judged. Peers take part where they are installed. `make check` takes a sample of the measures,
and only `make night` has each kernel on each kind of link."""
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import xml.etree.ElementTree

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(SOURCE / "tests" / "lib"))
sys.path.insert(0, str(SOURCE / "bench"))
import folders  # noqa: E402
import goals  # noqa: E402
import kernels  # noqa: E402
import many_hosts  # noqa: E402
import measures  # noqa: E402
import network  # noqa: E402
import pools  # noqa: E402
import profiles  # noqa: E402
import pvmtest  # noqa: E402
import sshbed  # noqa: E402

LIMIT_S = 1500
KEYS = [measure.key for measure in measures.MEASURES]
REPEATS = r"(?!oldcg@)\w+@(8|\d+slow|\d+far)"
SAMPLE = pvmtest.size(["netpipe", "psend1", "true", "cg@host"],
                      [key for key in KEYS if not re.fullmatch(REPEATS, key)], KEYS)
NEEDS_NETPIPE = ("netpipe", "across")


def bench(build, out, *more, env=None):
    """Runs it as `make bench` would, and returns what it printed."""
    command = [sys.executable, SOURCE / "bench" / "run", build.folder, "--quick", "--out", out]
    with subprocess.Popen([*command, *more], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True, env=env) as process:
        try:
            text, errors = process.communicate(timeout=LIMIT_S)
        except subprocess.TimeoutExpired:
            process.terminate()  # then it ends its machines itself
            raise pvmtest.Failure("not done after %d s; what it did last: %s" %
                                  (LIMIT_S, process.communicate()[1][-500:])) from None
    assert process.returncode == 0, errors[-3000:]
    return text


def has_static_libc():
    return subprocess.check_output(["cc", "-print-file-name=libc.a"]).startswith(b"/")


def expected():
    """The measures that need no program or library of others, or whose are here."""
    has_netpipe = shutil.which("NPpvm")
    has_fabric = (pvmtest.Build().lib / "libpvm3fabric.so").exists()
    has_cipher = (pvmtest.Build().lib / "libpvm3seal.so").exists()
    return [measure for measure in measures.MEASURES
            if measure.key in SAMPLE and
            (measure.kind not in NEEDS_NETPIPE or has_netpipe) and
            (measure.kind is not network.play or (has_cipher and not network.absent())) and
            (measure.kind is not kernels.play or not kernels.absent(measure)) and
            (measure.kind is not many_hosts.play or not network.absent()) and
            (measure.kind is not pools.play or not pools.absent("ours", pvmtest.Build().folder)) and
            (measure not in folders.TOPIC.measures or not sshbed.reason_not()) and
            (measure.kind != "static" or has_static_libc()) and
            (measure.key != "nodes_native" or has_fabric)]


def expect_samples(results):
    for measure in expected():
        cells = results["samples"].get(measure.key, {})
        players = [who for who, plays in (("ours", "ours" in measure.who),
                                          ("floor", measure.floor)) if plays]
        for who in players:
            assert any(who in metric for metric in cells.values()), \
                "%s: nothing from %s" % (measure.key, who)
            if measure.kind in ("patterns", "spawn", "idle", "old", "growth") and who == "ours":
                missing = [m for m in measure.metrics if who not in cells.get(m, {})]
                assert not missing, "%s: no %s" % (measure.key, missing)


def expect_goals(results):
    """The quick run of NetPIPE leaves out the large sizes."""
    keys = {measure.key for measure in expected() if measure.kind not in NEEDS_NETPIPE}
    for goal in measures.GOALS:
        if goal.key in keys:
            result = goals.judge(goal, results["samples"])
            assert result and (goal.peers() or result.judged is not None), goal.title


def expect_ratios_within_rounds():
    """The ratio of the medians would be above 2 for 8 B. A failed round does not count."""
    samples = {"m": {"8": {"ours": [1, None, 8, 9], "a": [2, 1, 4, 18], "b": [4, 1, 16]},
                     "16": {"ours": [3], "a": [9], "b": [2]}}}
    for metric, at_least, judged, verdict in ((8, False, 0.5, "met"), (16, True, 1 / 3, "MISSED"),
                                              (range(1, 17), False, 1.5, "MISSED")):
        goal = goals.Goal("", "m", metric, 1, ("a", "b"), at_least=at_least)
        result = goals.judge(goal, samples)
        assert (result.judged, goals.verdict(goal, result)) == (judged, verdict), result
        assert result.ours / result.other[0] == judged, result
    even = {"m": {"8": {"ours": [1, 6, 3, 16], "a": [1, 3, 1, 4]}}}
    for at_least, shown in ((False, (3, (1, "a"), 3, (1, 4))), (True, (6, (3, "a"), 2, (1, 4)))):
        assert goals.judge(goals.Goal("", "m", 8, 1, ("a",), at_least=at_least), even)[1:] == shown
    equals = {"m": {"8": {"ours": [2, 2, 2], "a": [1, 2, 3], "b": [3, 1, 2]}}}
    assert goals.judge(goals.Goal("", "m", 8, 1, ("a", "b")), equals).judged == 1
    floors = {"m": {"8": {"floor": [10, None, 60]}}, "n": {"8": {"floor": [1, 9, 2]}}}
    assert goals.floor_ratio(goals.Goal("", "m", 8, 1, goals.Base("n", "")), "8", floors) == 20


def expect_replays():
    """The cores move during the first turn of "b", and later they never rest."""
    numbers = itertools.count(1)
    turns = {who: lambda: {"turn": next(numbers)} for who in "ab"}
    distances = iter([1, 1, 4, 4, 4.5, 4, 1, 4, 1, 4])
    for expected_turns in ((3, 4), (7, 8)):
        figures = goals.play_at_one_distance(turns, lambda: next(distances), 2)
        assert (figures["a"]["turn"], figures["b"]["turn"]) == expected_turns, figures


def expect_profile():
    samples = ["schedule ([kernel.kallsyms])", "fast_recv (/lib/libpvm3.so.3)",
               "pump.part.0 (/lib/libpvm3.so.3)", "pump (/lib/libpvm3.so.3)"]
    assert profiles.shares(samples) == [*"25 0 0 0 25 50 0 0".split(), "`pump` 50.0"]
    metrics = {measure.key: measure.metrics for measure in measures.MEASURES}
    assert all(case.metric in metrics[case.key] for case in profiles.CASES.values())


def expect_run_without_peers(build, out):
    tools = out / "bin"
    tools.mkdir()
    for name in ("cc", "as", "ld"):
        (tools / name).symlink_to(shutil.which(name, path=os.defpath))
    text = bench(build, out, "--only", "netpipe", "true", "--with", "ours", "MPI",
                 env=dict(os.environ, PATH=str(tools)))
    for words in ("Open MPI left out (no mpirun.openmpi): netpipe, true", "no NPpvm", "0 missed"):
        assert words in text, text


def expect_table(text):
    for measure in expected():
        assert measure.title in text, "the table lacks " + measure.title


def expect_plot(path):
    root = xml.etree.ElementTree.parse(path).getroot()
    curves = [node for node in root.iter() if node.tag.endswith("polyline")]
    assert curves or not shutil.which("NPpvm"), "no curves"
    assert all(len(node.get("points").split()) >= 2 for node in curves), "a curve without points"


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    tap = pvmtest.Tap()
    with tempfile.TemporaryDirectory(prefix="pvmbench-") as folder:
        out, text = pathlib.Path(folder), ""
        with tap.story("every measure runs"):
            text = bench(build, out, "--only", *SAMPLE)
        if text:
            results = json.loads((out / "bench.json").read_text())
            for name, check in (
                    ("the JSON has samples of ours and of the floors",
                     lambda: expect_samples(results)),
                    ("every goal has a figure", lambda: expect_goals(results)),
                    ("ratios come from within a round", expect_ratios_within_rounds),
                    ("a heat is played again when the cores move", expect_replays),
                    ("a profile sorts its samples", expect_profile),
                    ("the table names every measure", lambda: expect_table(text)),
                    ("the plot has curves", lambda: expect_plot(out / "bench.svg")),
                    ("absent peers are named", lambda: expect_run_without_peers(build, out))):
                with tap.story(name):
                    check()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())

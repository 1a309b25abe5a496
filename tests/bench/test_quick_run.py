# SPDX-License-Identifier: BSD-3-Clause
"""`bench/run --quick` runs every measure, and its JSON, table and plot are complete. No time
is judged. Peers take part where they are installed. `make check` takes a sample of the measures
and one peer, and only `make night` has each kernel on each kind of link."""
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import xml.etree.ElementTree

import pytest

import folders
import goals
import interfaces
import kernels
import many_hosts
import measures
import mpi_counts
import mpi_matching
import network
import pools
import profiles
import pvmtest
import recorder
import same_binary
import software
import sshbed

pytestmark = pytest.mark.seconds(10)

LIMIT_S = 1500
KEYS = [measure.key for measure in measures.MEASURES]
REPEATS = r"(?!oldcg@)\w+@(8|\d+slow|\d+far)|mpi_(?!barrier_packets)\w+_(dealt|3x5)"
SAMPLE = pvmtest.size(["netpipe", "true"],
                      [key for key in KEYS if not re.fullmatch(REPEATS, key)], KEYS)
PLAYERS = pvmtest.size(["--with", goals.OURS, goals.FLOOR, "Open MPI"], [])
NEEDS_NETPIPE = ("netpipe", "across")


def bench(build, out, *more, env=None):
    """Runs it as `make bench` would, and returns what it printed."""
    command = [sys.executable, build.source / "bench/run", build.folder, "--quick", "--out", out]
    with subprocess.Popen([*command, *more], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True, env=env) as process:
        try:
            text, errors = process.communicate(timeout=LIMIT_S)
        except subprocess.TimeoutExpired:
            process.terminate()  # then it ends its machines itself
            raise pvmtest.Failure("not done after %d s; what it did last: %s" %
                                  (LIMIT_S, process.communicate()[1][-500:])) from None
    assert process.returncode == 0, re.sub(r"(?m)^round \d+ of .* s\n", "", errors)[-3000:]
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
            (measure.kind is not same_binary.play or
             not same_binary.absent(pvmtest.Build(), measure)) and
            (measure.kind is not interfaces.play or
             not interfaces.absent(pvmtest.Build(), measure)) and
            (measure.kind is not software.play or not software.absent(pvmtest.Build())) and
            (measure.kind is not recorder.play or
             not recorder.absent(pvmtest.Build(), measure)) and
            (measure.kind is not mpi_counts.play or
             not mpi_counts.absent(pvmtest.Build(), measure)) and
            (measure.kind is not mpi_matching.play or not mpi_counts.lack(pvmtest.Build())) and
            (measure not in folders.TOPIC.measures or not sshbed.reason_not()) and
            (measure.kind != "static" or has_static_libc()) and
            (measure.key != "nodes_native" or has_fabric)]


@pytest.fixture(scope="module")
def run(build, tmp_path_factory):
    """The folder of one run, its table and its JSON."""
    out = tmp_path_factory.mktemp("bench")
    text = bench(build, out, "--only", *SAMPLE, *PLAYERS)
    return out, text, json.loads((out / "bench.json").read_text())


def test_the_json_has_samples_of_ours_and_of_the_floors(run):
    _, _, results = run
    for measure in expected():
        cells = results["samples"].get(measure.key, {})
        players = [who for who, plays in (("ours", "ours" in measure.who),
                                          ("floor", measure.floor)) if plays]
        for who in players:
            assert any(who in metric for metric in cells.values()), (measure.key, who)
            if measure.kind in ("patterns", "spawn", "idle", "old", "growth") and who == "ours":
                assert not [m for m in measure.metrics if who not in cells.get(m, {})], measure.key


def test_every_goal_has_a_figure(run):
    """The quick run of NetPIPE leaves out the large sizes."""
    _, _, results = run
    keys = {measure.key for measure in expected() if measure.kind not in NEEDS_NETPIPE}
    for goal in measures.GOALS:
        if goal.key in keys:
            result = goals.judge(goal, results["samples"])
            assert result and (goal.peers() or result.judged is not None), goal.title


def test_ratios_come_from_within_a_round():
    """The ratio of the medians would be above 2 for 8 B. A failed round does not count."""
    samples = {"m": {"8": {"ours": [1, None, 8, 9], "a": [2, 1, 4, 18], "b": [4, 1, 16]},
                     "16": {"ours": [3], "a": [9], "b": [2]}}}
    for metric, at_least, judged, verdict in ((8, False, 0.5, "met"), (16, True, 1 / 3, "MISSED"),
                                              (range(1, 17), False, 1.5, "MISSED")):
        goal = goals.Goal("", "m", metric, 1, ("a", "b"), at_least=at_least)
        result = goals.judge(goal, samples)
        assert (result.judged, goals.verdict(goal, result)) == (judged, verdict)
        assert result.ours / result.other[0] == judged
    even = {"m": {"8": {"ours": [1, 6, 3, 16], "a": [1, 3, 1, 4]}}}
    for at_least, shown in ((False, (3, (1, "a"), 3, (1, 4))), (True, (6, (3, "a"), 2, (1, 4)))):
        assert goals.judge(goals.Goal("", "m", 8, 1, ("a",), at_least=at_least), even)[1:] == shown
    equals = {"m": {"8": {"ours": [2, 2, 2], "a": [1, 2, 3], "b": [3, 1, 2]}}}
    assert goals.judge(goals.Goal("", "m", 8, 1, ("a", "b")), equals).judged == 1
    floors = {"m": {"8": {"floor": [10, None, 60]}}, "n": {"8": {"floor": [1, 9, 2]}}}
    assert goals.floor_ratio(goals.Goal("", "m", 8, 1, goals.Base("n", "")), "8", floors) == 20


def test_the_cipher_is_added_to_the_peer_of_the_same_round():
    samples = {"m": {"8": {"ours": [6, 6, 6], "a": [1, None, 2]}}, "c": {"8": {"ours": [2, 1, 4]}}}
    goal = goals.Goal("", "m", 8, 1, ("a",), plus=goals.Base("c", "cipher"))
    assert goal.keys() == {"m", "c"}
    assert goals.judge(goal, samples)[1:] == (6, (3, "a + cipher"), 2, (1, 2))


def test_a_heat_is_played_again_when_the_cores_move():
    """The cores move during the first turn of "b", and later they never rest."""
    numbers = itertools.count(1)
    turns = {who: lambda: {"turn": next(numbers)} for who in "ab"}
    distances = iter([1, 1, 4, 4, 4.5, 4, 1, 4, 1, 4])
    for expected_turns in ((3, 4), (7, 8)):
        figures = goals.play_at_one_distance(turns, lambda: next(distances), 2)
        assert (figures["a"]["turn"], figures["b"]["turn"]) == expected_turns


def test_a_profile_sorts_its_samples():
    samples = ["schedule ([kernel.kallsyms])", "fast_recv (/lib/libpvm3.so.3)",
               "pump.part.0 (/lib/libpvm3.so.3)", "pump (/lib/libpvm3.so.3)"]
    assert profiles.shares(samples) == [*"25 0 0 0 25 50 0 0".split(), "`pump` 50.0"]
    metrics = {measure.key: measure.metrics for measure in measures.MEASURES}
    assert all(case.metric in metrics[case.key] for case in profiles.CASES.values())


def test_absent_peers_are_named(build, tmp_path):
    tools = tmp_path / "bin"
    tools.mkdir()
    for name in ("cc", "as", "ld"):
        (tools / name).symlink_to(shutil.which(name, path=os.defpath))
    text = bench(build, tmp_path, "--only", "netpipe", "true", "--with", "ours", "MPI",
                 env=dict(os.environ, PATH=str(tools)))
    for words in ("Open MPI left out (no mpirun.openmpi): netpipe, true", "no NPpvm", "0 missed"):
        assert words in text


def test_the_table_names_every_measure_and_the_plot_has_curves(run):
    out, text, _ = run
    assert not [measure.title for measure in expected() if measure.title not in text]
    root = xml.etree.ElementTree.parse(out / "bench.svg").getroot()
    curves = [node for node in root.iter() if node.tag.endswith("polyline")]
    assert curves or not shutil.which("NPpvm"), "no curves"
    assert all(len(node.get("points").split()) >= 2 for node in curves), "a curve without points"


def test_it_starts_with_the_standard_library_alone(build):
    subprocess.run([sys.executable, "-ES", "-B", build.source / "bench/run", "--help"], check=True)

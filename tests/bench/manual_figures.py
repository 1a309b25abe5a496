#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`bench/run --write-docs` writes all figures of the manual from one quiet run, or none. The
samples are made up; `make check-all` also runs the real measures in a short form."""
import contextlib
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
import figures  # noqa: E402
import goals  # noqa: E402
import nodes  # noqa: E402
import pools  # noqa: E402
import pvmtest  # noqa: E402
import reach  # noqa: E402
import report  # noqa: E402

PAGES = sorted({name for name, _ in figures.TABLES})
SECTION = r"(?s)<!-- [\w ]+: begin -->.*?<!-- [\w ]+: end -->"
UNDER_LOAD = ("import os, runpy, sys; os.getloadavg = lambda: (1.1, 0, 0); del sys.argv[0]; "
              "runpy.run_path(sys.argv[0], run_name='__main__')")


def made_up(load=0.4, **changes):
    """The ratios of the rounds are 1/2, 3/4 and 1/3; that of the medians would be 3/4."""
    samples = {}
    for goal in figures.ROWS:
        metrics = samples.setdefault(goal.key, {})
        metrics[goal.metric] = {goals.OURS: [10, 30, 40],
                                **{peer: [20, 40, 120] for peer in goal.peers()}}
        if isinstance(goal.against, goals.Base):
            metrics.setdefault(goal.against.metric, {goals.OURS: [20, 40, 120]})
    return {"when": "2000-01-01", "commit": "abc1234", "quick": False, "is_page": True,
            "machine": {"cores": 2, "processor": "any", "kernel": "6.1", "load": load},
            "is_whole": True, "contestants": [goals.OURS, *goals.MPIS], "samples": samples,
            "medians": report.medians_of(samples), **changes}


@contextlib.contextmanager
def copy_of_the_manual():
    with tempfile.TemporaryDirectory(prefix="pvmbench-") as folder:
        root = pathlib.Path(folder)
        (root / "docs").mkdir()
        for name in PAGES:
            shutil.copy(SOURCE / name, root / name)
        yield root


def texts(root):
    return {name: (root / name).read_text(encoding="utf-8") for name in PAGES}


def expect_written():
    assert len({measure.key for measure in figures.MEASURES}) == len(figures.MEASURES)
    with copy_of_the_manual() as root:
        figures.write(made_up(), root)
        written = texts(root)
        for name, text in texts(SOURCE).items():
            assert re.sub(SECTION, "", text) == re.sub(SECTION, "", written[name]), name
        sections = "".join(re.findall(SECTION, "".join(written.values())))
        assert set(re.findall(r"commit (\w+)", sections)) == {"abc1234"}, sections
        row = f"| {figures.SMALL.title} | **10 µs** | 20 µs, Open MPI |"
        assert row + "\n" in written["README.md"], written["README.md"]
        assert row + " 0.50 | 0.33 to 0.75 |\n" in sections, sections
        assert "| 10 calls/s | **20 calls/s**, ProcessPool |" in sections, sections
        pictures = re.findall(r"!\[.*\]\((.*)\)", sections)
        assert len(pictures) == 2, pictures
        for name in pictures:
            xml.etree.ElementTree.parse(root / "docs" / name)


def expect_no_winner_within_the_spread():
    samples = {"psend": {"p50_us": {goals.OURS: [1, 1, 3], "MPICH": [2, 2, 2]}}}
    assert figures.cells(figures.SMALL, samples)[1:3] == ["1 µs", "2 µs, MPICH"]


def expect_refusals():
    without_peer = made_up()
    del without_peer["samples"]["cg@8"]["us"]["Open MPI"]
    for results, words in ((made_up(load=1.1), "the load is 1.1"), (without_peer, "cg@8"),
                           (made_up(commit="abc1234-dirty"), "no commit"),
                           (made_up(quick=True), "no whole run"),
                           (made_up(is_whole=False), "no whole run"),
                           (made_up(is_page=False), "no whole run")):
        with copy_of_the_manual() as root:
            try:
                figures.write(results, root)
            except SystemExit as refusal:
                assert words in str(refusal), refusal
            else:
                raise AssertionError("no refusal with: " + words)
            assert texts(root) == texts(SOURCE) and not list(root.rglob("*.svg")), words


def expect_early_refusal():
    run = subprocess.run([sys.executable, "-c", UNDER_LOAD, SOURCE / "bench" / "run", "absent",
                          "--write-docs"], capture_output=True, text=True, timeout=60)
    assert run.returncode == 1 and run.stderr.startswith("--write-docs: the load is 1.1"), run


def expect_readme_agrees():
    """The time after the loss of the master may be that of the longer series."""
    pages = texts(SOURCE)
    known = pages["docs/performance.md"] + (SOURCE / "docs" / "reliability.md").read_text()
    repeated = re.findall(r"\| \**(\d[\d,.]* [\w/]+)", re.search(SECTION, pages["README.md"])[0])
    assert repeated, "README.md has no figures"
    for figure in repeated:
        assert re.search(r"\| \**" + re.escape(figure), known), figure


def lacking():
    programs = [name for name in ("mpicc.openmpi", "NPpvm", "NPopenmpi", "parallel")
                if not shutil.which(name)]
    if subprocess.call(["/usr/bin/python3", "-c", "import mpi4py"], stderr=subprocess.DEVNULL):
        programs.append("mpi4py")
    return (f"no {programs[0]}" if programs else
            pvmtest.Build().missing() or reach.absent() or nodes.slurmbed.reason_not())


def expect_real_run():
    with tempfile.TemporaryDirectory(prefix="pvmbench-") as out:
        run = subprocess.run([sys.executable, SOURCE / "bench" / "run", pvmtest.Build().folder,
                              "--page", "--quick", "--out", out], capture_output=True, text=True,
                             env=dict(os.environ, PVM_TEST_UID="0"))  # as --write-docs, by root
    assert run.returncode == 0, run.stderr[-3000:]
    lines = run.stdout.splitlines()
    if all(map(pools.absent, pools.PEERS)):  # the checks install neither Ray nor Dask
        titles = [goal.title for goal in figures.ROWS if goal.against == pools.PEERS]
        lines = [line for line in lines if not any(title in line for title in titles)]
    assert figures.TAKEOVER.title in run.stdout and "not measured" not in str(lines), run.stdout


def main():
    pvmtest.end_on_signals()
    tap = pvmtest.Tap()
    for name, check in (
            ("one run renews every table and both plots, and nothing else", expect_written),
            ("no figure is bold if the rounds disagree", expect_no_winner_within_the_spread),
            ("a loaded machine or a partial run writes nothing", expect_refusals),
            ("the load is refused before anything is measured", expect_early_refusal),
            ("README.md repeats figures of the manual", expect_readme_agrees)):
        with tap.story(name):
            check()
    if pvmtest.FULL and lacking():
        tap.skip("every row has its figures", lacking())
    elif pvmtest.FULL:
        with tap.story("every row has its figures"):
            expect_real_run()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())

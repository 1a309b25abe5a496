# SPDX-License-Identifier: BSD-3-Clause
"""`bench/run --write-docs` writes all figures of the manual from one quiet run, or none. The
samples are made up; `make check-all` also runs the real measures in a short form."""
import os
import re
import shutil
import subprocess
import sys
import xml.etree.ElementTree

import pytest

import figures
import goals
import nodes
import pools
import pvmtest
import reach
import report
import same_binary

pytestmark = [pytest.mark.root, pytest.mark.seconds(10)]

SOURCE = pvmtest.Build().source
PAGES = sorted({name for name, _ in figures.TABLES})
SECTION = r"(?s)<!-- [\w ]+: begin -->.*?<!-- [\w ]+: end -->"
MPI_SECTION = r"(?s)<!-- mpi: begin -->.*?<!-- mpi: end -->"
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


@pytest.fixture
def root(tmp_path):
    """A copy of the manual."""
    (tmp_path / "docs").mkdir()
    for name in PAGES:
        shutil.copy(SOURCE / name, tmp_path / name)
    return tmp_path


def texts(root):
    return {name: (root / name).read_text(encoding="utf-8") for name in PAGES}


def test_one_run_renews_every_table_and_both_plots_and_nothing_else(root):
    assert len({measure.key for measure in figures.MEASURES}) == len(figures.MEASURES)
    figures.write(made_up(), root)
    written = texts(root)
    for name, text in texts(SOURCE).items():
        assert re.sub(SECTION, "", text) == re.sub(SECTION, "", written[name]), name
    sections = "".join(re.findall(SECTION, "".join(written.values())))
    assert set(re.findall(r"commit (\w+)", re.sub(MPI_SECTION, "", sections))) == {"abc1234"}
    row = f"| {figures.SMALL.title} | **10 µs** | 20 µs, Open MPI |"
    assert row + " 0.50 | 0.33 to 0.75 |\n" in sections
    assert "| 10 calls/s | **20 calls/s**, ProcessPool |\n" in written["README.md"]
    pictures = re.findall(r"!\[.*\]\((.*)\)", sections)
    assert len(pictures) == 2
    for name in pictures:
        xml.etree.ElementTree.parse(root / "docs" / name)


def test_the_tables_of_mpi_programs_are_written_alone(root):
    samples = {}
    for measure in (measure for topic in same_binary.TOPICS for measure in topic.measures):
        samples[measure.key] = {str(metric): {who: [3 if who == goals.OURS else 2]
                                              for who in measure.who} for metric in measure.metrics}
    samples[same_binary.CIPHER.key] = {str(metric): {goals.OURS: [5]}
                                       for metric in (*same_binary.SIZES, *same_binary.CALLS)}
    results = made_up(is_page=False, samples=samples, rounds=1)
    figures.write_mpi(results, root)
    written = texts(root)
    for name, text in texts(SOURCE).items():
        assert re.sub(MPI_SECTION, "", text) == re.sub(MPI_SECTION, "", written[name]), name
    for title, cipher in ("allreduce of 8 B", ""), ("broadcast of 1 MiB", " 5 µs |"):
        row = f"| {title} | 3 µs | 2 µs | 1.50 |  | 2 µs |{cipher}\n"
        assert row in written["docs/performance.md"]
    assert "| allreduce of 1 MiB on two hosts | 3 µs | 2 µs, Open MPI |\n" in written["README.md"]
    del samples["mpi_lammps_hosts"]
    with pytest.raises(SystemExit, match="mpi_lammps_hosts"):
        figures.write_mpi(results, root)
    assert texts(root) == written


def test_no_figure_is_bold_if_the_rounds_disagree():
    samples = {"psend": {"p50_us": {goals.OURS: [1, 1, 3], "MPICH": [2, 2, 2]}}}
    assert figures.cells(figures.SMALL, samples)[1:3] == ["1 µs", "2 µs, MPICH"]


@pytest.mark.parametrize("cores, marked", [
    (2, [figures.LONG_SUM, figures.START, figures.TEAM]), (50, [figures.TEAM]), (64, [])])
def test_a_time_is_marked_if_its_tasks_outnumber_the_cores(root, cores, marked):
    results = made_up()
    results["machine"]["cores"] = cores
    figures.write(results, root)
    written = texts(root)
    printed = [row[0] for row in figures.rows_of(figures.SURVEY, results)]
    for goal in (figures.SMALL, figures.LONG_SUM, figures.START, figures.TEAM,
                 *figures.TEAM_COUNTS):
        assert (f"{goal.title} †" in printed) == (goal in marked)
    for goal in figures.SMALL, figures.LONG_SUM, figures.START:
        assert (f"| {goal.title} † |" in written["docs/performance.md"]) == (goal in marked)
    assert (figures.CROWDED_NOTE in written["docs/performance.md"]) == (figures.START in marked)


def test_empty_jobs_have_one_rate_although_each_peer_has_another_median_round():
    results = made_up()
    results["samples"]["short_jobs"]["xargs"] = {goals.OURS: [20, 30, 20]}
    rows = list(figures.rows_of({"": figures.JOBS}, results))
    assert [row[1] for row in rows[1:]] == ["10 jobs/s", "1.00 ×"]


def test_a_loaded_machine_or_a_partial_run_writes_nothing(root):
    without_peer = made_up()
    del without_peer["samples"]["cg@8"]["us"]["Open MPI"]
    for results, words in ((made_up(load=1.1), "the load is 1.1"), (without_peer, "cg@8"),
                           (made_up(commit="abc1234-dirty"), "no commit"),
                           (made_up(quick=True), "no whole run"),
                           (made_up(is_whole=False), "no whole run"),
                           (made_up(is_page=False), "no whole run")):
        with pytest.raises(SystemExit, match=words):
            figures.write(results, root)
        assert texts(root) == texts(SOURCE) and not list(root.rglob("*.svg")), words


def test_the_load_is_refused_before_anything_is_measured():
    run = subprocess.run([sys.executable, "-c", UNDER_LOAD, SOURCE / "bench" / "run", "absent",
                          "--write-docs"], capture_output=True, text=True, timeout=60)
    assert run.returncode == 1 and run.stderr.startswith("--write-docs: the load is 1.1")


def test_readme_gets_two_digits_and_the_manual_more():
    results = made_up()
    calls = figures.CALLS
    results["samples"][calls.key][calls.metric] = {goals.OURS: [0.191]}
    results["samples"][calls.key][calls.against.metric] = {goals.OURS: [1423]}
    for table, expected in ((figures.HEADLINES, ["0.19 calls/s", "1,400 calls/s, ProcessPool"]),
                            (figures.PERFORMANCE, ["0.191 calls/s", "1,423 calls/s, ProcessPool"])):
        row, = (row for row in figures.rows_of(table, results) if row[0] == calls.title)
        assert [cell.strip("*") for cell in row[1:3]] == expected


def figures_in(text):
    """PVM's figure and the peer's, by the title of their row."""
    rows = re.findall(r"(?m)^\| (.+?) \| \**(\d[\d,.]*) [^|]*\| \**(\d[\d,.]*) ", text)
    return {title: [float(one.replace(",", "")) for one in pair] for title, *pair in rows}


def test_readme_repeats_figures_of_the_manual():
    pages = texts(SOURCE)
    known, repeated = figures_in(pages["docs/performance.md"]), figures_in(pages["README.md"])
    for place in figures.MPI_PLACES:
        table = re.search(rf"(?ms)^\| {place} \| PVM .*?\n[^|]", pages["docs/performance.md"])[0]
        known |= {f"{title} on {place}": pair for title, pair in figures_in(table).items()}
    assert len(repeated) == len(figures.HEADLINES[""]) + len(figures.MPI_HEADLINES) <= 5
    for title, pair in repeated.items():
        assert pair == [float(f"{one:.2g}") for one in pair], title
        assert pair == pytest.approx(known[title], rel=0.05), title


def test_only_open_mpi_gets_another_trial_of_the_batch_job(monkeypatch, capsys):
    tried = []

    def crash_at_first(_, name):
        tried.append(name)
        if tried.count(name) == 1:
            raise pvmtest.Failure("a rank has crashed")
        return {"whole": 1}

    monkeypatch.setattr(nodes, "batch_trial", crash_at_first)
    monkeypatch.setattr(nodes.shutil, "which", lambda name: name)
    monkeypatch.setattr(nodes.slurmbed, "reason_not", lambda: None)
    assert nodes.batch_seconds(None, "srun, Open MPI") == {"whole": 1}
    assert capsys.readouterr().err == "batch, srun, Open MPI: a rank has crashed\n"
    with pytest.raises(SystemExit, match="no trial of pvm"):
        nodes.batch_seconds(None, "pvm")


def lacking():
    programs = [name for name in ("mpicc.openmpi", "NPpvm", "NPopenmpi", "parallel")
                if not shutil.which(name)]
    if subprocess.call(["/usr/bin/python3", "-c", "import mpi4py"], stderr=subprocess.DEVNULL):
        programs.append("mpi4py")
    return (f"no {programs[0]}" if programs else
            pvmtest.Build().missing() or reach.absent() or nodes.slurmbed.reason_not())


@pytest.mark.full
def test_every_row_has_its_figures(build, tmp_path):
    if lacking():
        pytest.skip(lacking())
    run = subprocess.run([sys.executable, SOURCE / "bench" / "run", build.folder, "--page",
                          "--quick", "--out", tmp_path], capture_output=True, text=True,
                         env=dict(os.environ, PVM_TEST_UID="0"))  # as --write-docs, by root
    assert run.returncode == 0, run.stderr[-3000:]
    lines = run.stdout.splitlines()
    if all(map(pools.absent, pools.PEERS)):  # the checks install neither Ray nor Dask
        titles = [goal.title for goal in figures.ROWS if goal.against == pools.PEERS]
        lines = [line for line in lines if not any(title in line for title in titles)]
    assert figures.HOSTS.title in run.stdout and "not measured" not in str(lines)

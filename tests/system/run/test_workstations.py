# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` on hosts that a colleague uses too: --load, --memfree, and the memory and GPUs that she
has filled."""
import json
import shutil
import subprocess

import pytest

from colleague import Colleague
from pvmtest import wait_until

pytestmark = pytest.mark.seconds(10)

GATES = "--per-host ~/begun --per-host ~/tried"
RUN = f"pvm run --name work --no-local {GATES} "
WHERE = " --shell 'hostname; : {}' ::: "
# $1 names the card on which it fails at once. On another it waits for ~/go.
FIT = """
    #!/bin/sh
    echo $2 $PVM_GPUS >>~/tried
    [ $PVM_GPUS != $1 ] || exit 1
    until [ -e ~/go ]; do sleep 0.02; done
    echo $PVM_GPUS
"""


def await_remark(vm, words):
    wait_until(lambda: words in vm.run(["pvm", "runs"]).out, words)


def lines_of(host, name):
    path = host.home / name
    return path.read_text().splitlines() if path.exists() else []


# ---- load and free memory ----

@pytest.mark.parametrize("options", [
    "--load 4 --memfree 2G -S north",
    *(pytest.param(each, marks=pytest.mark.full) for each in (
        "-S 'north load=4 memfree=2G' -j 2",
        "--load 50% --cpus 1 -S '8/north memfree=2G load=9'"))])
def test_new_jobs_wait_and_say_why_while_those_that_run_go_on(vm, hosts, options):
    colleague = Colleague(north := hosts.make("north"), load=4)
    vm.start()
    run = vm.begin(f"{RUN} {options} -k --max-running 1 --shell "
                   "'echo {} >>~/begun; until [ -e ~/go ]; do sleep 0.02; done; echo {}' ::: 1 2")
    await_remark(vm, words := "its next jobs wait: on north the load is 4, and must be below 4")
    assert words in vm.sh("pvm why").out
    remark = json.loads(vm.sh("pvm runs --json").out)["runs"][0]["remark"]
    assert remark.startswith(words) and ("by its load=" in remark) == ("load=4" in options)
    assert not lines_of(north, "begun")
    colleague.use(load=3)
    wait_until(lambda: lines_of(north, "begun"), "the first job")
    colleague.use(free_mib=300)
    north.write("go", "")
    await_remark(vm, "on north 300 MiB of memory are free, and 2 GiB are needed")
    assert run.stdout.readline() == b"1\n" and lines_of(north, "begun") == ["1"]
    colleague.use()
    vm.end(run, "2\n")
    assert lines_of(north, "begun") == ["1", "2"]


def test_neither_jobs_nor_retries_nor_verdicts_wait_for_a_busy_host(vm, hosts):
    Colleague(hosts.make("north"), load=9, free_mib=300)
    Colleague(hosts.make("south"))
    vm.start().sh("pvm add north load=4 south")
    vm.sh(RUN + WHERE + "{1..20}", "south\n" * 20)
    vm.sh(RUN + "--retries 2 false ::: 1 2", status=2)
    vm.sh(RUN + "--shell './missing {}' ::: {1..5}", status=5,
          err="on south, and north cannot try them, because the load is 9")
    vm.sh("pvm run --nonall -S north hostname", "north\n")
    vm.sh(RUN + "-S 'north load=0' --needs-memory 4G" + WHERE + "{1..6}", "south\n" * 6)
    vm.sh(RUN + "-S 'north load=0' --only-hosts --needs-memory 4G" + WHERE + "1", "north\n",
          err="north: 300 MiB of memory are free, and 4 GiB are needed; no host has more room")
    vm.sh(RUN + "--memfree 20G true ::: 1", status=255,
          err="no jobs: it has 16 GiB of memory, so 20 GiB can never be free")


@pytest.mark.parametrize("options, line", [
    ("", "~/tool {}"),
    pytest.param("--retries 3", "~/tool {}", marks=pytest.mark.full),
    pytest.param("--retries 3", "echo >{}.log; ~/tool {}", marks=pytest.mark.full)])
def test_a_shortage_does_not_leave_the_jobs_to_a_broken_host(vm, hosts, options, line):
    Colleague(north := hosts.make("north"), free_mib=3000)
    Colleague(hosts.make("south"))
    north.write("tool", "#!/bin/sh\necho $1\n")
    vm.start().sh("pvm add north south")
    vm.sh(RUN + f"-k --needs-memory 4G {options} --shell '{line}' ::: {{1..6}}",
          "1\n2\n3\n4\n5\n6\n", err="so one at a time starts here all the same")


@pytest.mark.full
@pytest.mark.parametrize("count", [1, 4, 300])
def test_bad_inputs_end_beside_a_host_that_is_short_of_memory(vm, hosts, count):
    Colleague(hosts.make("north"), free_mib=3000)
    Colleague(hosts.make("south"))
    vm.sh(RUN + f"-S north,south --needs-memory 4G false ::: {{1..{count}}}",
          status=min(count, 101))


def test_a_wrong_threshold_is_refused(vm):
    vm.sh("pvm run --load high true ::: 1", status=255, err="a load such as 8")
    vm.sh("pvm run --memfree 4X true ::: 1", status=255, err="a size such as")
    vm.sh("pvm run --load 4 -n 2 true", status=255, err="leave out --load")


@pytest.mark.full
def test_the_own_computer_has_thresholds_too_but_no_job_of_slurm(vm, hosts):
    Colleague(north := hosts.make("north"), load=9, free_mib=300)
    north.at_login("export SLURM_JOB_ID=7")
    done = vm.sh(RUN + "-S north --load 1 --memfree 20G --needs-memory 1G" + WHERE + "1", "north\n")
    assert "memory" not in done.err
    vm.sh("pvm halt; pvm run -S ': memfree=900T' true ::: 1", status=255, err="can never be free")
    vm.sh("pvm halt; PVM_HOST_LOAD=x pvm run true ::: 1", status=255, err="PVM_HOST_LOAD takes")
    vm.write("hosts", "localhost memfree=900T\n")
    vm.sh("pvm halt; pvm hosts </dev/null; pvm run true ::: 1", status=255, err="can never be free")


@pytest.mark.full
def test_a_run_that_starts_nothing_says_why(vm, hosts):
    colleague = Colleague(hosts.make("north"), load=9)
    vm.start().sh("pvm add north")
    run = vm.begin("PVM_PATIENCE=1 " + RUN + "--load 2 echo ::: 1")
    assert any(b"the jobs wait: on north the load is 9" in line for line in run.stderr)
    colleague.use()
    vm.end(run, "1\n")


@pytest.mark.full
def test_a_host_takes_only_the_jobs_for_which_it_has_memory_while_another_has_more(vm, hosts):
    Colleague(north := hosts.make("north"), free_mib=1100)
    Colleague(south := hosts.make("south"))
    vm.start()
    run = vm.begin(RUN + "-S 3/north,1/south --needs-memory 512M --shell 'echo {} >>~/begun;"
                   " until [ -e ~/go ]; do sleep 0.02; done' ::: {1..6}")
    await_remark(vm, "1.5 GiB are needed for 3 jobs")
    south.write("go", "")
    wait_until(lambda: len(lines_of(south, "begun")) == 4, "the other jobs")
    north.write("go", "")
    assert "memory" not in vm.end(run).err


@pytest.mark.full
@pytest.mark.parametrize("option", [
    "--load 4", "--load 4.5", "--load 5", "--load 0", "--load 50%", "--load 51%", "--load=-4",
    "--load=-3", "--load=-9", "--load +0", "--memfree 1G", "--memfree 1g", "--memfree 1gi",
    "--memfree 1000M", "--memfree 1048576001", "--memfree 0.9G"])
def test_gnu_parallel_starts_or_delays_the_same_job(vm, hosts, option):
    """GNU parallel counts the lines of ps, and calls ps or awk again only while its job waits."""
    if not shutil.which("parallel"):
        pytest.skip("GNU parallel is not installed (package parallel)")
    Colleague(north := hosts.make("north"), load=4, free_mib=1000)
    north.write("bin/ps", "#!/bin/sh\necho >>~/looks; yes 'R work' | head -5\n")
    north.write("bin/awk", f'#!/bin/sh\necho >>~/looks; exec {shutil.which("awk")} "$@"\n')
    north.sh(f": >looks; PATH=~/bin:$PATH parallel -S 8/: {option} touch ::: gnu >log 2>&1 & "
             "until [ -e gnu ] || [ $(wc -l <looks) -gt 12 ]; do sleep 0.05; done; "
             "kill $! 2>/dev/null; wait")
    run = vm.start().begin(f"exec {RUN} -S 8/north {option} true ::: 1", stderr=subprocess.DEVNULL)
    wait_until(lambda: run.poll() is not None or "jobs wait" in vm.sh("pvm runs").out, "a verdict")
    assert run.poll() == (0 if (north.home / "gnu").exists() else None)


# ---- GPUs ----

def test_jobs_keep_off_filled_gpus_unless_all_are_filled(vm, hosts):
    colleague = Colleague(hosts.make("north"), gpus=3)
    vm.start().sh("pvm add north slots=4")
    show = " --shell 'echo $PVM_GPUS; : {}' ::: "
    colleague.fill(0)
    vm.sh(RUN + "--gpus 0.25" + show + "{1..8}", "1\n" * 8, err="north: others fill GPU 0, so no")
    vm.sh(RUN + "--gpus 2" + show + "1", "1,2\n")
    colleague.fill(0, 1, gib=11)
    assert "fill" not in vm.sh(RUN + "--gpus 1" + show + "1", "2\n").err
    vm.sh(RUN + "--gpu-memory 24G" + show + "1 2 3", "2\n" * 3)
    colleague.fill(0, gib=13)
    assert "fill" not in vm.sh(RUN + "--gpus 3 --gpu-memory 8G" + show + "1", "0,1,2\n").err
    colleague.fill(0, 1, 2)
    vm.sh(RUN + "--gpus 1" + show + "1", "0\n", err="others fill GPUs 0, 1, 2; no host has more")


def test_a_retry_gets_another_gpu_and_one_on_which_jobs_only_fail_rests(vm, hosts):
    north = hosts.make("north")
    vm.write("fit", FIT)
    vm.start().sh("pvm add north slots=2 gpus=2")
    run = vm.begin(RUN + "--gpus 1 ./fit 0 ::: {1..12}")
    await_remark(vm, "on north jobs only fail on GPU 0")
    north.write("go", "")
    vm.end(run, "1\n" * 9, status=3, err="north: jobs only fail on GPU 0, so no job starts there")
    vm.sh(RUN + "--gpus 1 --retries 2 ./fit 0 ::: {1..12}", "1\n" * 12)
    assert "GPU" not in vm.sh(RUN + "--gpus 1 false ::: {1..12}", status=12).err


@pytest.mark.full
def test_a_gpu_is_used_once_it_is_free_and_our_own_jobs_fill_none(vm, hosts):
    colleague = Colleague(north := hosts.make("north"), gpus=2)
    vm.write("fit", FIT)
    vm.start().sh("pvm add north slots=4")
    colleague.fill(0)
    run = vm.begin(RUN + "--gpus 0.5 ./fit none ::: 1 2 3")
    await_remark(vm, "on north others fill GPU 0")
    wait_until(lambda: len(lines_of(north, "tried")) == 2, "two jobs")
    colleague.fill(1)
    wait_until(lambda: "3 0" in lines_of(north, "tried"), "a job on the freed card")
    colleague.fill(0, 1)
    assert "fill" not in vm.sh("pvm run --no-local --gpus 0.5 printenv ::: PVM_GPUS", "0\n").err
    north.write("go", "")
    assert "GPU 1" not in vm.end(run).err


@pytest.mark.full
def test_a_host_whose_gpus_are_filled_leaves_the_jobs_to_another(vm, hosts):
    Colleague(hosts.make("north"), gpus=1).fill(0)
    Colleague(hosts.make("south"), gpus=1)
    vm.sh(RUN + "-S north,south --gpus 1" + WHERE + "{1..6}", "south\n" * 6)

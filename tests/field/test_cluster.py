# SPDX-License-Identifier: BSD-3-Clause
"""Hosts with slurm=, against tests/lib/fakeslurm.sh. test_cluster_slurm.py has the real Slurm."""
import os
import re

import pytest

import fakeslurm
import processes
import pvmtest
from pvmtest import wait_until

pytestmark = pytest.mark.seconds(35)

WHERE = "--shell 'echo $SLURMD_NODENAME # {}'"


class Slurm:
    """It has two nodes of four processors."""

    def __init__(self, vm, home):
        self.top = home / "slurm"
        fakeslurm.install(self.top, 2)
        self.write("trace", "")
        for path in [self.top, *self.top.glob("*")]:
            pvmtest.give(path)
        self.variables = {"PATH": f"{self.top}/bin:{vm.env['PATH']}", "FAKE_SLURM": str(self.top),
                          "SLURM_CONF": str(self.top / "nodes")}

    def write(self, name, text):
        (self.top / name).write_text(text + "\n")

    def fill(self):
        for node in "c1", "c2":
            self.write(f"busy/{node}", fakeslurm.OTHERS)

    def jobs(self):
        return [path.name for path in (self.top / "jobs").iterdir()]

    def requests(self):
        """The options of each batch job that give its size."""
        return re.findall(r"^sbatch .*--parsable --no-kill (.*) -J",
                          (self.top / "trace").read_text(), re.M)

    def resizes(self):
        """The processors of each change of a pending job."""
        return re.findall(r"^scontrol update .* NumCPUs=(\d+)", (self.top / "trace").read_text(),
                          re.M)

    def await_empty(self):
        wait_until(lambda: not self.jobs(), "Slurm has no job left")

    def await_released(self):
        """The holder of an order outlives its daemon, and would wait for a removed Slurm."""
        mark = f"FAKE_SLURM={self.top}\0".encode()
        wait_until(lambda: not any("hold_order" in pvmtest.words_of(pid) and
                                   mark in pvmtest.read_proc(pid, "environ")
                                   for pid in processes.pids()), "all orders are released")


@pytest.fixture
def slurm(vm):
    """Slurm on the user's own computer, for `local slurm=N`."""
    made = Slurm(vm, vm.home)
    vm.env.update(made.variables)
    return made


@pytest.fixture
def login(vm, hosts):
    """Slurm on the host `gate` alone."""
    host = hosts.make("gate")
    made = Slurm(vm, host.home)
    for name, value in made.variables.items():
        host.at_login(f"export {name}={value}")
    return made


def test_a_detached_run_waits_in_the_queue_and_brings_its_files_home(vm, login):
    login.fill()
    vm.write("job", "#!/bin/sh\necho $SLURMD_NODENAME $(nice) >$1.out\n")
    vm.start()
    started = vm.sh("nice -n 1 pvm run --detach -S 'gate slurm=2' --no-local --cpus 2 ./job "
                    "::: 1 2 3")
    place = r'gate: Slurm job \d+ is number 1 in the queue of "all" .* start: 2030-01-02'
    assert re.search(place, started.err)
    assert re.search(place, vm.sh("pvm runs").out) and re.search(place, vm.sh("pvm status").out)
    wait_until(lambda: len(login.jobs()) == 2, "both requests wait side by side")
    assert login.requests()[-2:] == ["-n 1 -c 4", "-n 1 -c 2"]
    (login.top / "busy/c2").unlink()
    vm.sh("pvm runs job wait")
    assert [vm.read(f"{number}.out") for number in (1, 2, 3)] == [
        f"c2 {min(os.nice(0) + 1, 19)}\n"] * 3
    login.await_empty()


@pytest.mark.parametrize("options, inputs, size", [
    ("--gpus 0.5 --cpus 2 --needs-memory 100M", 9, "-c 12 --gres=gpu:3 --mem=600M"),
    pytest.param("", 99, "-c 16", marks=pytest.mark.full),
    pytest.param("-j 2", 9, "-c 2", marks=pytest.mark.full),
    pytest.param("--max-running 3", 9, "-c 3", marks=pytest.mark.full),
    pytest.param("--cpus 8", 9, "-c 16", marks=pytest.mark.full),
    pytest.param("--needs-time 9m", 99, "-c 16 --time-min=10 -t 70", marks=pytest.mark.full)])
def test_the_request_is_as_much_of_a_node_as_the_jobs_can_use(vm, slurm, options, inputs, size):
    slurm.write("parts", "all* mix 10/6/0/16 900 550 1:30:00 gpu:a:2(S:0),gpu:b:1 gpu:2(IDX:0-1)\n"
                         "all* drain 0/16/0/16 900 0 1:30:00 gpu:3 gpu:0\n"
                         "big idle 0/64/0/64 9000 0 infinite gpu:8 gpu:0")
    slurm.write("hooks/submit", "fail 'error: Invalid feature'")
    done = vm.sh(f"pvm run -S 'local slurm=1' --no-local {options} true ::: $(seq {inputs})",
                 status=255)
    assert "Invalid feature" in done.err and "salloc" not in done.err
    assert slurm.requests() == [f"-n 1 {size}"]


@pytest.mark.faults
def test_a_host_that_has_other_options_is_refused(vm, login):
    vm.start()
    vm.sh("pvm add gate slurm=1 account=ours")
    vm.write("theirs", "gate slurm=1 account=theirs\n")
    for line in ["run -H theirs true ::: 1", "run -S 'gate slurm=1' true ::: 1",
                 "-np 2 -H theirs true"]:
        done = vm.sh(f"pvm {line}", status=None)
        assert done.status and "other options for Slurm" in done.err, done
    assert "other options for Slurm" in vm.python(
        "import pvm; pvm.Executor(hosts=['gate slurm=2']).submit(int).result()", status=1).err
    vm.sh("pvm run -S 'gate slurm=1 account=ours' --no-local true ::: 1")
    assert len(login.requests()) == 1


@pytest.mark.faults
def test_a_detached_run_that_is_refused_runs_no_job(vm, login):
    vm.start()
    vm.sh("pvm add gate slurm=1 account=ours")
    vm.sh("pvm run --detach -S 'gate slurm=1' --no-local true ::: 1", status=255,
          err="other options for Slurm")
    vm.sh("pvm run --detach --name true -S 'gate slurm=1 account=ours' --no-local echo ::: 2 &&"
          "pvm runs true wait")
    assert len(login.requests()) == 1


def test_a_request_is_halved_until_slurm_would_take_it(vm, slurm):
    slurm.write("hooks/trial", "[ $cpus -le 2 ] || fail QOSMaxCpuPerJobLimit")
    assert vm.sh(f"pvm run -S 'local slurm=1' --no-local {WHERE} ::: 1 2 3 4").out == "c1\n" * 4
    assert slurm.requests() == ["-n 1 -c 2"]
    slurm.await_empty()


def test_a_request_that_a_limit_holds_is_made_smaller_and_shorter(vm, slurm):
    slurm.write("config", "DefMemPerNode = 100")
    slurm.write("hooks/submit", """[ $name = sbatch ] || fail 'error: only batch jobs'
                                   [ $cpus -le 2 ] || reason=QOSMaxCpuPerUserLimit
                                   [ $minutes -le 30 ] || reason=QOSMaxWallDurationPerJobLimit""")
    assert vm.sh(f"pvm run -S 'local slurm=1' --no-local {WHERE} ::: 1 2 3").out == "c1\n" * 3
    assert slurm.requests() == ["-n 1 -c 3 --mem=300M"] * 2 + ["-n 1 -c 2 --mem=200M"]
    slurm.await_empty()


@pytest.mark.full
@pytest.mark.faults
def test_a_limit_is_found_once_and_then_one_successor_waits(vm, slurm):
    slurm.write("hooks/submit",
                "[ $cpus = 1 ] && mkdir used 2>&- || reason=QOSMaxCpuPerUserLimit")
    vm.write("job", "#!/bin/sh\nuntil [ -e go ]; do sleep 0.2; done\n")
    run = vm.begin("pvm run -S 'local slurm=9' --no-local -j2 ./job ::: $(seq 4)")
    wait_until(lambda: len(slurm.requests() + slurm.resizes()) == 4, "one runs, and one waits")
    vm.write("go", "")
    assert run.wait() == 0
    assert slurm.requests()[:3] == ["-n 1 -c 2"] * 2 + ["-n 1 -c 1"]
    assert (slurm.top / "trace").read_text().count("--test-only") == 1


def test_each_of_sbatch_and_salloc_stands_in_for_the_other(vm, slurm):
    vm.sh(f"pvm run -S 'local slurm=1 salloc=--x11' --no-local {WHERE} ::: 1", "c1\n")
    slurm.await_empty()
    slurm.write("hooks/submit", "[ $name = sbatch ] || fail 'error: only batch jobs'")
    assert vm.sh(f"PVM_VMID=whole pvm run --slurm 1 {WHERE} ::: 1").out == "c1\n"
    slurm.await_empty()


@pytest.mark.full
@pytest.mark.faults
@pytest.mark.parametrize("hook, words", [("script=true", "must reach the login host by TCP"),
                                         ("end_job $$; exit", "was cancelled")])
def test_a_batch_job_that_ends_without_a_word_is_explained(vm, slurm, hook, words):
    slurm.write("hooks/script", hook)
    assert words in vm.sh("pvm check local slurm=1", status=1).out


@pytest.mark.full
def test_a_job_whose_placeholder_cannot_run_is_found_by_squeue(vm, slurm):
    slurm.write("hooks/script", "exit")
    vm.sh(f"pvm run -S 'local slurm=1' --no-local {WHERE} ::: 1", "c1\n")
    slurm.await_empty()


@pytest.mark.full
def test_check_withdraws_a_trial_job_that_must_wait(vm, slurm):
    slurm.fill()
    assert re.search("note .*no node was tested.*number 1", vm.sh("pvm check local slurm=1").out)
    slurm.await_empty()


@pytest.mark.full
def test_a_job_that_starts_after_it_was_withdrawn_ends_without_a_warning(vm, slurm):
    slurm.fill()
    slurm.write("hooks/prolog", 'printf %s "$script" > script')
    vm.start().add("local slurm=1")
    run = vm.begin("exec pvm run --no-local true ::: 1")
    wait_until(slurm.jobs, "the request waits")
    run.terminate()
    slurm.await_empty()
    vm.sh(f"sh {slurm.top}/script")


def test_a_node_of_no_use_is_not_asked_for_again(vm, slurm):
    done = vm.sh("pvm run -S 'local slurm=1' --no-local no-such-program ::: 1 2", status=255)
    assert "there is no program" in done.err and len(slurm.requests()) == 1


@pytest.mark.full
@pytest.mark.faults
def test_the_time_limit_uses_no_retry_but_refuses_a_job_that_had_all_of_it(vm, slurm):
    slurm.write("hooks/prolog", "echo 0:12 >left.$$")
    vm.sh("pvm run -S 'local slurm=1' --no-local -j1 sleep ::: 6 6")
    assert len(slurm.requests()) == 2
    done = vm.sh("pvm run -S 'local slurm=1' --no-local -j1 sleep ::: 99 99 99", status=255)
    assert done.err.count("needs longer than an allocation lasts") == 1
    assert len(slurm.requests()) == 3
    slurm.await_empty()


@pytest.mark.full
def test_an_idle_node_is_returned_while_the_run_goes_on(vm, slurm):
    vm.write("job", "#!/bin/sh\nuntil [ -e $1 ]; do sleep 0.1; done\n")
    run = vm.begin("pvm run -S 'local slurm=2' --no-local --cpus 2 -j1 ./job ::: a b")
    wait_until(lambda: len(slurm.jobs()) == 2, "each job has a node")
    vm.write("a", "")
    wait_until(lambda: len(slurm.jobs()) == 1, "one node is returned")
    vm.write("b", "")
    assert run.wait() == 0
    slurm.await_empty()


def test_a_pool_has_a_worker_for_each_processor_granted(vm, slurm):
    slurm.write("parts", "all* idle 0/3/0/3 512 0 1:00:00 (null) (null)")
    done = vm.python("""
        import os, time, pvm

        def meet(_):
            open(f"{os.getpid()}.here", "w").close()
            while sum(name.endswith(".here") for name in os.listdir()) < 3:
                time.sleep(0.05)
            return os.environ["SLURMD_NODENAME"], os.getpid()

        with pvm.Executor(hosts=["local slurm=1"]) as pool:
            calls = [pool.options(host=pvm.hosts()[1].name).submit(meet, n) for n in range(9)]
            print(*[node for node, _ in {call.result() for call in calls}])
    """)
    assert done.out == "c1 c1 c1\n" and slurm.requests() == ["-n 1 -c 3"]
    slurm.await_empty()


@pytest.mark.full
def test_each_kind_of_python_call_gets_an_allocation_of_its_size(vm, slurm):
    for hook in "trial", "submit":
        slurm.write(f"hooks/{hook}", "[ $cpus -le 4 ] || fail 'Requested node configuration'")
    done = vm.python("""
        import os, pvm
        with pvm.Executor(hosts=["local slurm=1"]) as pool:
            there = pool.options(host=pvm.hosts()[1].name)
            print(*there.options(cpus=2).map(os.getenv, ["PVM_CPUS"]))
            print(there.options(cpus=5).submit(int).exception())
            print(there.submit(os.getenv, "PVM_CPUS").result())
    """)
    assert re.fullmatch("2\n.* fits no host: it needs 5 processors; .*\nNone\n", done.out), done
    assert (slurm.requests()[0], slurm.requests()[-1]) == ("-n 1 -c 2", "-n 1 -c 1")
    slurm.await_empty()


def test_tasks_get_a_processor_each(vm, slurm):
    done = vm.sh("pvm -np 6 -S 'local slurm=1' sh -c 'echo ${SLURMD_NODENAME:-here}'")
    assert sorted(done.out.split()) == ["c1"] * 3 + ["here"] * 3
    assert slurm.requests() == ["-n 3 --use-min-nodes"]


def test_check_gives_the_reason_of_slurm_and_leaves_no_job(vm, slurm):
    assert "got a node" in vm.sh("pvm check local slurm=2 account=ours").out
    assert re.search("FAILED.*Invalid account.*account=",
                     vm.sh("pvm check local slurm=2 account=theirs", status=1).out)
    slurm.await_empty()


@pytest.mark.faults
def test_no_job_runs_on_a_login_host_by_mistake(vm, login):
    for line, words in [("run -S gate --slurm 2 --no-local touch ::: ran", "'login slurm=8'"),
                        ("run -S 'gate account=ours' --no-local touch ::: ran", "need slurm=N"),
                        ("add gate slurm=0", "counts the nodes"),
                        ("add gate slurm=1 time=2h", "4:00:00"),
                        ("add local slurm=1", "finds no Slurm"),
                        ("add gate", "1 successful"),
                        ("add gate slurm=2", "cannot take effect"),
                        ("run -S 'gate slurm=2' touch ::: ran", "cannot take effect"),
                        ("-np 2 -S 'gate slurm=2' touch ran", "cannot take effect")]:
        done = vm.sh(f"pvm {line}", status=None)
        assert words in done.out + done.err and bool(done.status) != (line == "add gate"), done
    assert not [*vm.home.rglob("ran")]


def test_nice_sets_the_niceness_of_jobs(vm):
    done = vm.sh("pvm run --nice 19 --shell 'nice; env | grep -c NICE; : {}' ::: 1")
    assert done.out == "19\n0\n"


def test_cpus_win_over_the_thread_count_of_a_login_but_not_over_the_users(vm, hosts):
    hosts.make("north").at_login("export OMP_NUM_THREADS=1 MKL_NUM_THREADS=1")
    vm.env.pop("OMP_NUM_THREADS", None)
    vm.start()
    vm.sh("pvm add north slots=3")
    line = "pvm run -S north --no-local {} printenv OMP_NUM_THREADS ::: MKL_NUM_THREADS"
    vm.sh(line.format("--cpus 3"), "3\n3\n")
    vm.sh("OMP_NUM_THREADS=2 " + line.format("--cpus 3"), "2\n2\n")
    vm.sh(line.format(""), "1\n1\n")
    if pvmtest.size(False, True):
        assert vm.python("""
            import os, pvm
            with pvm.Executor(cpus=3) as pool:
                print(pool.options(host="north").submit(os.getenv, "MKL_NUM_THREADS").result())
        """).out == "3\n"


@pytest.mark.full
def test_a_default_memory_that_leaves_a_node_idle_is_named(vm, slurm):
    slurm.write("config", "DefMemPerNode = 300")
    slurm.write("parts", "all* idle 0/4/0/4 512 0 1:00:00 (null) (null)")
    line = "pvm run -S 'local slurm=1' --no-local {} sleep ::: 0 0 0 3"
    assert vm.sh(line.format("")).err.count("only 1 at a time instead of 4; say what") == 1
    assert "DefMemPerNode" not in vm.sh(line.format("--needs-memory 300M")).err
    assert "by memory=" in vm.python("""
        import pvm
        with pvm.Executor(hosts=["local slurm=1"]) as pool:
            for call in [pool.options(host=pvm.hosts()[1].name).submit(int) for _ in range(4)]:
                call.result()
    """).err

# SPDX-License-Identifier: BSD-3-Clause
"""Hosts with slurm= on a cluster that others use too, against tests/lib/fakeslurm.sh."""
import re

import pytest

import test_cluster
from pvmtest import size, wait_until

pytestmark = pytest.mark.seconds(20)
slurm, login = test_cluster.slurm, test_cluster.login

THERE = "-S 'local slurm=1' --no-local"
POOL = """
    import os, time, pvm

    def size(pause_s):
        time.sleep(pause_s)
        return os.environ["SLURM_CPUS_ON_NODE"] + " of " + os.environ["PVM_HOST_SLOTS"]

    with pvm.Executor(hosts=["local slurm=1"]) as pool:
        there = pool.options(host=pvm.hosts()[1].name)
"""
ONE_CALL = POOL + "        there.submit(int).result()"


def node(state, idle):
    return f"all* {state} {8 - idle}/{idle}/0/8 512 0 1:00:00 (null) (null)"


def count(slurm, words):
    return (slurm.top / "trace").read_text().count(words)


def large_request_waits(slurm, idle=3):
    """Only a request for the idle processors starts, until release() is called."""
    slurm.write("parts", node("mix", idle))
    slurm.write("hooks/submit",
                f"[ $cpus -le {idle} ] || {{ reason=Priority; echo ${{job:-$$}} >large; }}")


def large(slurm):
    return (slurm.top / "large").read_text().strip()


def release(slurm):
    slurm.write(f"turn.{large(slurm)}", "")


JOB = """
    #!/bin/sh
    echo $PVM_HOST_SLOTS >>began
    until [ -e go ] || [ $PVM_HOST_SLOTS = 8 ]; do sleep 0.2; done
    sleep ${PAUSE:-0}
"""


def began(vm):
    return vm.read("began").split() if (vm.folder / "began").exists() else []


def test_a_small_allocation_runs_beside_the_request_until_that_starts(vm, slurm):
    large_request_waits(slurm)
    vm.write("job", JOB)
    run = vm.begin(f"pvm run {THERE} ./job ::: $(seq 40)")
    wait_until(lambda: began(vm) == ["3"] * 3, "the idle processors have jobs")
    assert large(slurm) in slurm.jobs()
    release(slurm)
    wait_until(lambda: len(began(vm)) == 40, "the large allocation has run all other jobs")
    vm.write("go", "")
    vm.end(run)
    assert began(vm).count("3") == 3 and slurm.requests() == ["-n 1 -c 8", "-n 1 -c 3"]
    assert count(slurm, "-S -p,i") == count(slurm, "--test-only") == 1
    slurm.await_empty()


@pytest.mark.full
@pytest.mark.faults
@pytest.mark.parametrize("limit", ["QOSMaxJobsPerUserLimit", "QOSMaxCpuPerUserLimit"])
def test_a_small_allocation_ends_when_a_limit_holds_the_request(vm, slurm, limit):
    large_request_waits(slurm)
    vm.write("job", JOB)
    vm.write("go", "")
    run = vm.begin(f"PAUSE=0.5 pvm run {THERE} ./job ::: $(seq 400)")
    wait_until(lambda: began(vm), "the idle processors have jobs")
    slurm.write(f"jobs/{large(slurm)}", f"PD {limit}")
    wait_until(lambda: slurm.jobs() == [large(slurm)], "only the request is left")
    assert run.poll() is None
    looks = count(slurm, "squeue")
    wait_until(lambda: count(slurm, "squeue") > looks, "PVM has seen the stale reason")
    release(slurm)
    wait_until(lambda: "8" in began(vm), "the request has started")
    run.terminate()
    assert slurm.requests() == ["-n 1 -c 8", "-n 1 -c 3"]


@pytest.mark.parametrize("line, limit", [
    (f"pvm run {THERE} sh -c 'echo $PVM_HOST_SLOTS' ::: a b c d", "QOSMaxCpuPerUserLimit"),
    pytest.param(f"pvm -np 4 {THERE} printenv SLURM_CPUS_ON_NODE", "AssocGrpCpuLimit",
                 marks=[pytest.mark.full, pytest.mark.faults])])
def test_a_request_behind_other_jobs_is_resized_in_place(vm, slurm, line, limit):
    if "PerUser" in limit:
        slurm.write("jobs/3", "R None")
    slurm.write("hooks/submit", f"[ $cpus -le 2 ] || reason={limit}")
    vm.sh(line, "2\n" * 4)
    assert len(slurm.requests()) == 1 and slurm.resizes() == ["2"]


@pytest.mark.full
@pytest.mark.faults
@pytest.mark.parametrize("hook, options, level", [
    ("fail 'Access denied'", "", "None"), ("", "salloc=--gres=gpu:a100:1", "None"),
    ("", "", "Operator")])
def test_a_request_that_cannot_be_resized_waits_beside_a_smaller_one(vm, slurm, hook, options,
                                                                     level):
    slurm.write("level", level)
    slurm.write("parts", "all* idle 0/4/0/4 512 0 1:00:00 gpu:4 gpu:0")
    slurm.write("hooks/update", hook)
    slurm.write("hooks/submit", "reason=Priority; [ $cpus -le 2 ] || reason=AssocGrpCpuLimit")
    run = vm.begin(f"pvm run -S 'local slurm=1 {options}' --no-local --gpus 1 true ::: $(seq 9)")
    wait_until(lambda: len(slurm.requests()) == 3 and len(slurm.jobs()) == 2, "both exist")
    assert count(slurm, "scancel") == 1 and len(slurm.resizes()) == bool(hook)
    run.terminate()


@pytest.mark.faults
@pytest.mark.parametrize("winner, cpus", [pytest.param(0, 4, marks=pytest.mark.full), (1, 2)])
def test_a_spawn_that_cannot_be_resized_uses_the_first_request_to_start(vm, slurm, winner, cpus):
    slurm.write("level", "Operator")
    slurm.write("hooks/submit", "reason=Priority; [ $cpus -le 2 ] || reason=AssocGrpCpuLimit")
    run = vm.begin(f"pvm -np 4 {THERE} printenv SLURM_CPUS_ON_NODE >got 2>told")
    wait_until(lambda: len(slurm.jobs()) == 2, "both wait")
    assert count(slurm, "scancel") == 0
    job, = (job for job in slurm.jobs() if (slurm.top / f"cpus.{job}").read_text() == f"{cpus}\n")
    slurm.write(f"turn.{job}", "")
    assert run.wait() == 0
    vm.sh("cat got", f"{cpus}\n" * 4)
    vm.sh("grep -c '2 of 4 processors (AssocGrpCpuLimit)' told || true", f"{winner}\n")
    slurm.await_empty()
    assert len(slurm.requests()) == 2


@pytest.mark.full
@pytest.mark.faults
def test_an_executor_with_an_initializer_gets_a_smaller_request_beside_its_own(vm, slurm):
    slurm.write("hooks/update", "fail 'Access denied'")
    slurm.write("hooks/submit", "[ $cpus -le 1 ] || reason=AssocGrpCpuLimit")
    vm.python(POOL.replace('=1"]', '=1"], initializer=int') +
              "        assert set(there.map(size, [0] * 9)) == {'1 of 1'}")
    assert slurm.requests()[:3] == ["-n 1 -c 4", "-n 1 -c 2", "-n 1 -c 1"]
    slurm.await_empty()


@pytest.mark.full
@pytest.mark.faults
def test_an_interrupted_spawn_leaves_neither_of_its_requests(vm, slurm):
    slurm.write("level", "Operator")
    slurm.write("hooks/submit", "reason=Priority; [ $cpus -le 2 ] || reason=AssocGrpCpuLimit")
    vm.start()
    run = vm.begin(f"exec pvm -np 4 {THERE} true")
    wait_until(lambda: len(slurm.jobs()) == 2, "both wait")
    run.terminate()
    slurm.await_empty()


@pytest.mark.full
@pytest.mark.faults
def test_a_request_that_starts_during_a_resize_has_its_old_size(vm, slurm):
    slurm.write("hooks/submit", "reason=AssocGrpCpuLimit")
    slurm.write("hooks/update", """touch turn.$job; flock -u 9
        until grep -qs ^R jobs/$job; do sleep 0.1; done; sleep 1""")
    vm.sh(f"pvm run {THERE} --needs-memory 1M --shell 'echo $PVM_HOST_JOBS; : {{}}' ::: 1 2 3 4",
          "4\n" * 4)
    assert len(slurm.requests()) == 1 and slurm.resizes() == ["2"]


@pytest.mark.faults
@pytest.mark.parametrize("hook", [
    "fail 'Requested node configuration is not available'",
    pytest.param("reason=PartitionConfig", marks=pytest.mark.full)])
def test_tasks_that_do_not_fit_on_the_allowed_nodes_get_that_remedy(vm, slurm, hook):
    slurm.write("hooks/submit", hook)
    vm.sh(f"pvm -np 6 {THERE} true", status=1,
          err="6 processors must fit on 1 node: start fewer tasks, or raise slurm=")


@pytest.mark.full
def test_a_list_of_partitions_needs_an_escaped_comma(vm, slurm):
    slurm.write("hooks/submit", "echo $partition$SBATCH_PARTITION >asked")
    vm.sh(r"pvm run -S 'local slurm=1 partition=all\,short' --no-local true ::: 1")
    assert (slurm.top / "asked").read_text() == "all,short\n"
    vm.sh("pvm run -S 'local slurm=1 partition=all,short time=5' --no-local true ::: 1",
          err='-S took "short" for a host')


def test_a_name_after_a_partition_is_a_host(vm, slurm, hosts):
    hosts.make("north")
    vm.sh("pvm run -S 'local slurm=1 partition=all,north' --dry-run --nonall echo {}",
          "echo local\necho north\n")


@pytest.mark.full
@pytest.mark.parametrize("options, sizes", [("", [8, 3]), (", initializer=int", [8])])
def test_an_executor_with_an_initializer_gets_no_small_allocation(vm, slurm, options, sizes):
    large_request_waits(slurm)
    slurm.write("hooks/queue", "[ $(grep -c ^squeue trace) -lt 5 ] || touch turn.$(cat large)")
    vm.python(POOL.replace('=1"]', '=1"]' + options) + "        list(there.map(size, [1] * 60))")
    assert slurm.requests() == [f"-n 1 -c {size}" for size in sizes]


@pytest.mark.full
def test_held_back_processors_are_awaited_until_a_small_node_is_idle(vm, slurm):
    slurm.write("parts", node("mix-", 5))
    slurm.write("hooks/submit", "[ $cpus -le 2 ] || reason=Priority")
    run = vm.begin(f"pvm run {THERE} true ::: $(seq 9) 2>told")
    wait_until(lambda: len(slurm.jobs()) == 2, "both requests wait")
    first = min(map(int, slurm.jobs()), key=lambda job: (slurm.top / f"cpus.{job}").stat().st_mtime)
    wait_until(lambda: "processors waits too (Priority)" in vm.read("told"), "it is shown", 200)
    assert str(first) in slurm.jobs() and len(slurm.requests()) == 2
    slurm.write("parts", node("mix-", 5) + "\nall* idle 0/2/0/2 512 0 1:00:00 (null) (null)")
    wait_until(lambda: run.poll() is not None, "the small node has run the jobs", 200)
    vm.end(run)
    assert slurm.requests() == ["-n 1 -c 8", "-n 1 -c 5", "-n 1 -c 2"]


@pytest.mark.full
def test_with_a_list_of_partitions_the_request_of_an_initializer_is_reduced(vm, slurm):
    slurm.write("listed", "all,short")
    slurm.write("hooks/submit", "[ $cpus -le 2 ] || reason=QOSMaxCpuPerJobLimit")
    vm.python(POOL.replace('=1"]', '=1"], initializer=int') +
              "        list(there.map(size, [0] * 9))")
    assert slurm.requests() == ["-n 1 -c 4"] and slurm.resizes() == ["2"]


@pytest.mark.full
@pytest.mark.parametrize("state, idle", [("idle", 8), ("alloc", 0)])
def test_with_a_list_of_partitions_only_the_small_request_is_reduced(vm, slurm, state, idle):
    slurm.write("parts", node(state, idle))
    slurm.write("listed", "all,short")
    slurm.write("hooks/submit", "[ $cpus -le 2 ] || reason=QOSMaxCpuPerJobLimit")
    vm.write("job", JOB)
    run = vm.begin(f"pvm run {THERE} ./job ::: $(seq 9)")
    wait_until(lambda: began(vm) == ["2", "2"], "jobs run")
    assert len(slurm.jobs()) == 2
    vm.write("go", "")
    vm.end(run)
    assert slurm.requests() == [f"-n 1 -c {size}" for size in (8, 8, 4, 2)]


def test_no_place_is_claimed_where_the_jobs_of_others_are_hidden(vm, slurm):
    slurm.fill()
    slurm.write("config", "PrivateData = jobs,usage")
    run = vm.begin(f"pvm run {THERE} true ::: 1 2>told")
    wait_until(lambda: slurm.jobs() and "waits in the queue" in vm.read("told"), "it waits")
    (slurm.top / "busy/c1").unlink()
    vm.end(run)
    assert not count(slurm, "-S -p,i")


@pytest.mark.faults
def test_a_process_limit_that_keeps_nodes_away_is_named(vm, slurm):
    slurm.write("hooks/submit", "mkdir first 2>&- || fail 'Cannot fork'")
    vm.write("job", JOB)
    run = vm.begin("pvm run -S 'local slurm=2' --no-local ./job ::: $(seq 9) 2>told")
    wait_until(lambda: began(vm) and "`ulimit -u`" in vm.read("told"), "the limit is named")
    vm.write("go", "")
    vm.end(run)


def test_the_resources_of_a_drivers_job_do_not_reach_other_allocations(vm, slurm):
    slurm.write("jobs/11", "R None")
    slurm.write("busy/c1", "11")
    driver = ("SLURM_JOB_ID=11 SLURM_JOB_NODELIST=c1 SLURM_MEM_PER_CPU=237 SLURM_NTASKS_PER_NODE=9 "
              "SLURM_MPI_TYPE=pmix")
    job = "sh -c 'echo $SLURM_MEM_PER_CPU$SLURM_NTASKS_PER_NODE$SLURM_MPI_TYPE'"
    vm.sh(f"{driver} pvm run {THERE} {job} ::: 1", "pmix\n")


def test_a_job_whose_srun_wants_too_much_gets_the_remedy(vm, slurm):
    vm.write("job", """
        #!/bin/sh
        echo srun: error: Unable to create step for job 7: \\
             More processors requested than permitted >&2
        exit 1
    """)
    done = vm.sh(f"pvm run {THERE} --cpus 2 ./job ::: 1 2", status=None)
    assert done.status and done.err.count("`srun -n N -c 1`") == 1


def test_without_a_default_partition_that_of_slurms_choice_gives_the_size(vm, slurm):
    slurm.write("parts", "big idle 0/64/0/64 900 0 1:00 a a\nall idle 0/3/0/3 900 0 1:00 a a")
    vm.sh(f"pvm run {THERE} true ::: $(seq 9)")
    assert slurm.requests() == ["-n 1 -c 3"]


@pytest.mark.faults
@pytest.mark.parametrize("line", [
    f"pvm -np 2 {THERE} true",
    pytest.param(f"pvm run {THERE} true ::: 1", marks=pytest.mark.full),
    pytest.param("pvm --slurm 1 -np 2 true", marks=pytest.mark.full),
    pytest.param(None, marks=pytest.mark.full, id="python")])
def test_a_submission_that_timed_out_is_cancelled_and_repeated(vm, slurm, line):
    slurm.write("hooks/submit", """rm hooks/submit; echo PD Priority >jobs/2
        echo $comment >comment.2; echo 'rm hooks/queue; fail gone' >hooks/queue; fail 'no luck'""")
    slurm.write("jobs/3", "PD Priority")
    done = vm.sh(line) if line else vm.python(ONE_CALL)
    assert "no luck; Slurm does not answer" in done.err
    wait_until(lambda: slurm.jobs() == ["3"], "only the user's own job is left")


@pytest.mark.full
@pytest.mark.faults
def test_only_a_limit_on_submitted_jobs_is_awaited_without_end(vm, slurm):
    slurm.write("jobs/3", "PD Priority")
    slurm.write("hooks/submit",
                "mkdir first 2>&- && fail QOSMaxSubmitJobPerUserLimit; fail 'not today'")
    done = vm.sh(f"pvm -np 2 {THERE} true", status=1, err="not today (tried for 30 s)")
    assert "while other jobs fill that limit" in done.err and "trying again for 30 s" in done.err


@pytest.mark.full
@pytest.mark.faults
def test_a_granted_job_outlasts_a_silent_squeue(vm, slurm):
    slurm.write("hooks/queue", '[ -z "$job" ] || { rm hooks/queue; fail "timed out"; }')
    vm.sh(f"pvm -np 2 {THERE} true", err="asking again")
    assert len(slurm.requests()) == 1


@pytest.mark.faults
def test_a_program_is_not_detached_if_slurm_would_refuse_it(vm, login):
    done = vm.sh("pvm --detach -np 5 -S 'gate slurm=2 account=theirs' true", status=255,
                 err="Invalid account")
    assert "may close" not in done.out + done.err and count(login, "--wrap=: --no-kill -n 5") == 1
    if size(False, True):
        vm.sh("pvm --detach -np 2 -S 'gate slurm=2' true && pvm runs true wait")
        assert login.requests()[1:] == ["-n 2 --use-min-nodes"]


@pytest.mark.full
def test_sbatch_account_holds_unless_the_host_names_one(vm, slurm):
    vm.env["SBATCH_ACCOUNT"] = "theirs"
    assert "Invalid account" in vm.sh("pvm check local slurm=1", status=1).out
    vm.sh("pvm check local slurm=1 account=ours")


def test_a_job_sees_its_own_size_and_a_shared_job_id_is_named(vm, slurm):
    slurm.write("config", "DefMemPerNode = 150")
    vm.write("job", """
        #!/bin/sh
        #SBATCH --comment=$SLURM_JOBID
        [ "$SLURM_SUBMIT_DIR" = "$PWD" ] || exit
        : $SLURM_TMPDIR/$PVM_JOB
        : /scratch/$SLURM_JOB_ID
        echo $SLURM_CPUS_PER_TASK $SLURM_CPUS_ON_NODE $SLURM_MEM_PER_NODE
    """)
    done = vm.sh(f"pvm run {THERE} --cpus 2 sh job ::: 1 2", "2 2 150\n" * 2,
                 err="write $SLURM_JOB_ID-$PVM_JOB")
    assert done.err.count("job uses") == 1 and "#SBATCH lines of job" in done.err


def test_a_shared_tmpdir_is_named_and_helpers_are_read(vm, slurm):
    vm.write("bin/job", """
        #!/bin/bash
        source ./settings; . "$(dirname "$0")/beside"
        sh $SLURM_SUBMIT_DIR/careful.sh
        cd ${TMPDIR:-/tmp}
    """)
    vm.write("settings", "scratch=/tmp/$SLURM_JOB_ID; true || . ./settings\n")
    vm.write("bin/beside", ": $SLURM_TMPDIR; true || sh inner.sh\n")
    vm.write("inner.sh", ": $SNIC_TMP\n")
    vm.write("careful.sh", """
        true || mktemp -p $TMPDIR
        sort -T "${TMPDIR:-/tmp}" /dev/null
        echo TMPDIR $MY_TMPDIR $TMPDIRS >/dev/null
        export TMPDIR=$TMPDIR/$PVM_JOB
        : $TMPDIR
    """)
    done = vm.sh(f"pvm run {THERE} bin/job ::: 1", err="give --private-tmp")
    assert re.findall(r"(\S+) uses (\w+)", done.err) == [
        ("job", "TMPDIR"), ("settings", "SLURM_JOB_ID"), ("beside", "SLURM_TMPDIR"),
        ("inner.sh", "SNIC_TMP")]


@pytest.mark.full
def test_tmpdir_raises_no_alarm_if_private_or_in_an_installed_script(vm, slurm):
    assert not vm.sh(f"pvm run {THERE} --private-tmp --shell 'cd $TMPDIR; : {{}}' ::: 1").err
    assert not vm.sh(f"pvm run {THERE} zgrep -q root ::: /etc/passwd").err


@pytest.mark.full
def test_a_detached_run_names_the_job_id_before_it_returns(vm, login):
    vm.write("job", "#!/bin/sh\n: ${SLURM_JOB_ID}\n. ./env\n")
    vm.write("env", ": $TMPDIR\n")
    done = vm.sh("head -c 100M /dev/urandom >data;"
                 "pvm run --detach -S 'gate slurm=1' --no-local ./job ::: 1",
                 err="job uses SLURM_JOB_ID")
    assert "env uses TMPDIR" in done.err + vm.sh("pvm runs job wait").err


@pytest.mark.full
def test_the_script_of_an_array_is_told_how_to_get_its_index(vm, slurm):
    vm.write("job", "#!/bin/sh\necho $SLURM_ARRAY_TASK_ID\n")
    vm.sh(f"pvm run {THERE} ./job ::: 7", err="`env SLURM_ARRAY_TASK_ID={}`")
    assert not vm.sh(f"pvm run {THERE} env SLURM_ARRAY_TASK_ID={{}} ./job ::: 7", "7\n").err


@pytest.mark.full
@pytest.mark.parametrize("words", ["sh ::: a/job", "'cd {} && sh job' ::: a", "<<<'a/job 1'"])
def test_a_script_that_an_input_names_is_read_too(vm, slurm, words):
    vm.write("a/job", "#!/bin/sh\n: $SLURM_JOB_ID\n")
    vm.sh(f"pvm run {THERE} {words}", err="job uses SLURM_JOB_ID")


@pytest.mark.full
def test_one_slow_answer_to_a_test_leaves_the_size(vm, slurm):
    slurm.write("hooks/trial", "rm hooks/trial; fail 'timed out'")
    vm.sh(f"pvm run {THERE} true ::: 1 2 3 4")
    assert slurm.requests() == ["-n 1 -c 4"]


@pytest.mark.full
def test_nothing_changes_in_the_users_own_allocation(vm, slurm):
    slurm.write("jobs/11", "R None")
    slurm.write("busy/c1", "11")
    assert not vm.sh("SLURM_JOB_ID=11 SLURM_JOB_NODELIST=c1 pvm run --cpus 2 --shell "
                     "'echo $SLURM_JOB_ID $SLURM_CPUS_ON_NODE $SLURM_EXACT' ::: a", "11 4 a\n").err


@pytest.mark.faults
def test_a_small_allocation_gets_no_more_jobs_than_it_has_processors(vm, slurm):
    large_request_waits(slurm, idle=1)
    vm.write("job", """
        #!/bin/sh
        mkdir alone && sleep 0.3 && rmdir alone
    """)
    vm.sh(f"pvm run -j 4 {THERE} ./job ::: 1 2 3 4")

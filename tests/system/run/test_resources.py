# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` with --cpus, --gpus and --needs-memory, on false GPUs."""
import os
import shutil

import pytest

import pvmtest

pytestmark = [pytest.mark.generic, pytest.mark.seconds(20)]

CPUS = "grep Cpus_allowed_list /proc/self/status | cut -f2"
WAITS = b"the jobs wait for resources that other runs have"


def need_binding(desk):
    if len(os.sched_getaffinity(0)) < 2 or not desk.sh(
            "pvm run --cpus 1 --shell '%s; : {}' ::: 1" % CPUS).out.strip().isdigit():
        pytest.skip("no two processors to which jobs can be bound")


def test_a_job_learns_of_its_devices_and_threads_and_one_without_needs_of_nothing(desk):
    desk.env.update(PVM_HOST_GPUS="4", PVM_HOST_SLOTS="8")
    desk.script("show", 'for name; do printenv $name || echo -; done | xargs')
    desk.sh("pvm run --gpus 4 ./show {CUDA,HIP,ROCR}_VISIBLE_DEVICES ZE_AFFINITY_MASK ::: PVM_GPUS",
            "0,1,2,3 0,1,2,3 - 0,1,2,3 0,1,2,3\n", err="")
    desk.sh("CUDA_VISIBLE_DEVICES=MIG-b,MIG-c pvm run --gpus 1 ./show ::: CUDA_VISIBLE_DEVICES",
            "MIG-b\n")
    desk.sh("ROCR_VISIBLE_DEVICES=3 pvm run --gpus 1 ./show ROCR_VISIBLE_DEVICES "
            "::: HIP_VISIBLE_DEVICES", "3 0\n")
    threads = "./show OMP_NUM_THREADS MKL_NUM_THREADS ::: PVM_CPUS"
    desk.sh("OMP_NUM_THREADS=64 pvm run --cpus 3 " + threads, "3 3 3\n")
    desk.sh("pvm run --cpus 3 --env MKL_NUM_THREADS=9 " + threads, "3 9 3\n")
    desk.sh("env -u OMP_NUM_THREADS pvm run --gpus 1 " + threads, "2 2 -\n")
    assert list(desk.tmp.glob("pvm-*/.account-*/*")) == list(desk.tmp.glob("pvm-*/.*/account"))
    desk.sh("rm -r pvm-*/.account-*; env -u OMP_NUM_THREADS pvm run " + threads, "- - -\n")
    assert not list(desk.tmp.glob("pvm-*/.account-*"))


def test_a_host_runs_as_many_jobs_as_its_scarcest_resource_allows(desk):
    desk.env.update(PVM_HOST_GPUS="2", PVM_HOST_SLOTS="8", SLURM_MEM_PER_NODE="100")
    for options, count in [("--cpus 3", 2), ("--gpus 0.3 --cpus 1", 6), ("--gpus 0.1", 8),
                           ("--gpus 0.1 -j 20", 20), ("--needs-memory 30M --cpus 2", 3)]:
        desk.sh("pvm run --json %s true ::: 1 | grep -c 'slots\":%d[,}]'" % (options, count), "1\n")
    desk.sh("seq 300 | pvm run -k --gpus 1 echo | cmp - <(seq 300)")
    desk.sh("seq 4 | pvm run -k --gpus 2 --pipe -N 2 --delay 0.05 xargs", "1 2\n3 4\n")
    desk.sh("pvm run --gpus 2 --retries 2 -S local -k {} ::: false ./missing echo", "\n", 2)


def test_a_job_that_fits_no_host_is_refused_with_the_numbers_and_so_is_a_bad_option(desk):
    (desk.tmp / "hosts").write_text(": slots=2 gpus=1\nlocal slots=8 gpus=0\n")
    said = desk.sh("pvm run -H hosts --cpus 4 --gpus 1 true ::: 1 2>&1", status=255).out
    for part in ("it needs 4 processors and 1 GPU", " has 2 processors and 1 GPU",
                 "-1 has 8 processors and 0 GPUs"):
        assert part in said
    desk.sh("pvm run -H hosts --cpus 4 echo ::: fits", "fits\n", err="")
    desk.sh("pvm run --needs-memory 900T true ::: 1", status=255, err="it needs 900 TiB; ")
    desk.sh("pvm run --gpus 1.5 true ::: 1", status=255, err="a part of one GPU")
    desk.sh("pvm run --cpus 1 -n 2 true", status=255, err="the copies of -n cannot wait")
    desk.sh("pvm run --cpus 0 true ::: 1", status=255, err="a number from 1")
    desk.sh("echo 1 | pvm run --cpus 1 --shell 'echo {} | pvm run --cpus 1 true'", status=1,
            err="would wait for itself")
    desk.sh("mkdir -p open/pvm-$(id -u); chmod 700 open/*; PVM_TMP=$PWD/open pvm run --cpus 1 true "
            "::: 1; chmod 755 open/*/.account*; PVM_TMP=$PWD/open pvm run --cpus 1 true ::: 1",
            status=255, err="not a private directory")


def test_a_job_gets_its_kind_of_gpu_or_the_run_is_refused_with_what_there_is(desk):
    if not desk.build.is_linux():
        pytest.skip("only Linux looks for GPUs")
    (desk.tmp / "libnvidia-ml.so.1").symlink_to(desk.build.helpers / "libfalse_nvml.so")
    desk.env.update(LD_LIBRARY_PATH=str(desk.tmp),
                    FALSE_NVML="ok 41 GPU-b 81920 NVIDIA A100-80GB; ok 1 GPU-a 15360 Tesla T4;")
    desk.start()
    show = " printenv ::: PVM_GPUS"
    desk.sh("pvm run --gpu-model t4" + show, "0\n", err="")
    desk.sh("pvm run --gpus 0.5 --gpu-memory 40G" + show + " PVM_GPUS", "1\n1\n", err="")
    desk.sh("pvm run --gpu-model H100 --gpu-memory 20G" + show, status=255,
            err='it needs 1 GPU of the model "H100" with 20 GiB; h0 has 2 GPUs (1 Tesla T4 with '
                "15 GiB, 1 NVIDIA A100-80GB with 80 GiB)")
    desk.sh("pvm run --gpu-model , true ::: 1", status=255, err="words of a GPU's name")
    desk.sh("CUDA_VISIBLE_DEVICES=0 CUDA_DEVICE_ORDER=FASTEST_FIRST pvm run --gpus 1 printenv "
            "::: CUDA_DEVICE_ORDER", "FASTEST_FIRST\n", err="counts unequal cards from the fastest")


def test_jobs_keep_to_the_callers_processors_though_the_daemon_has_more(desk):
    need_binding(desk.start())
    last = max(os.sched_getaffinity(0))
    run = "taskset -c %d pvm run " % last
    desk.sh(run + "--shell '%s; : {}' ::: 1" % CPUS, "%d\n" % last, err="")
    desk.sh(run + "--json -j 300% true ::: 1 | grep -c 'slots\":3[,}]'", "1\n")
    desk.sh(run + "--cpus 2 true ::: 1", status=255, err="h0 has 1 processor")
    desk.sh(run + "--detach --name far --shell '%s; : {}' ::: 1" % CPUS)
    desk.sh("pvm runs far follow", "%d\n" % last)


def test_the_callers_cgroup_sets_the_number_of_jobs_and_a_warning_says_it_is_not_enforced(desk):
    need_binding(desk.start())
    run = pvmtest.in_false_cgroup(desk.build, desk.tmp) + " pvm "
    told = "your limit of 1 processor and 100 MiB is not enforced"
    desk.sh("(%s run --json true ::: 1) | grep -c 'slots\":1[,}]'" % run, "1\n")
    desk.sh(run + "run true ::: 1", err=told)
    desk.sh(run + "run --needs-memory 200M true ::: 1", status=255, err="h0 has 100 MiB")
    desk.sh(run + "-np 1 true", err=told)


def test_hosts_nodes_and_virtual_machines_of_one_computer_have_one_account(desk):
    desk.start().add("'local gpus=2 slots=5'", "'local gpus=2'")
    desk.script("await", "until grep -q h0-1 events; do sleep 0.02; done")
    desk.sh("pvm run --json ./await ::: 1 >events; grep h0-1 events | grep -c 'slots\":5'", "1\n")
    desk.script("job", 'exec ./hold gpu$PVM_GPUS')
    first = desk.begin("pvm run --gpus 1 ./job ::: 1 2")
    desk.wait_for("gpu0.on", "gpu1.on")
    second = desk.begin("env PVM_VMID=other PVM_HOST_GPUS=2 PVM_POOL=local PVM_SIZE=2 "
                        "PVM_PATIENCE=1 pvm run --gpus 2 test -e ::: go", bufsize=0)
    assert WAITS in second.stderr.readline()
    desk.go()
    desk.end(first)
    desk.end(second)


@pytest.mark.parametrize("prefix", ["env -i PVM_TMP=$PVM_TMP", "env -u PVMSOCK setsid"],
                         ids=["in its session", "with its mark"])
def test_the_gpu_of_a_killed_worker_is_free_when_its_jobs_last_process_has_ended(desk, prefix):
    desk.env["PVM_HOST_GPUS"] = "1"
    desk.start()
    desk.script("job", "%s ./hold left & wait" % prefix)
    first = desk.begin("pvm run --gpus 1 ./job ::: 1")
    desk.wait_for("left.on")
    worker, = desk.workers()
    guard, = [pid for pid in pvmtest.children_of(worker) if pvmtest.program_of(pid) == "pvm-run"]
    for pid in guard, worker, first.pid:
        pvmtest.end_pid(pid)
    second = desk.begin("env PVM_PATIENCE=1 pvm run --gpus 1 test -e ::: go", bufsize=0)
    assert WAITS in second.stderr.readline()
    desk.go()
    desk.end(second)


@pytest.mark.parametrize("launcher", ["mpirun.openmpi", "mpirun.mpich"])
def test_ranks_of_mpi_stay_on_the_processors_of_their_job_with_one_thread_each(desk, launcher):
    if not shutil.which(launcher):
        pytest.skip("no %s; install openmpi-bin and mpich" % launcher)
    need_binding(desk)
    desk.env.update(OMPI_ALLOW_RUN_AS_ROOT="1", OMPI_ALLOW_RUN_AS_ROOT_CONFIRM="1")
    desk.script("rank", 'echo $(%s) $OMP_NUM_THREADS; [ "$1" = 0 ] || ./hold $1 >/dev/null' % CPUS)
    run = desk.begin("pvm run -j 2 --cpus 1 %s -n 1 ./rank {} ::: a b" % launcher)
    desk.wait_for("a.on", "b.on")
    desk.go()
    cpus = desk.end(run).out.split()[::2]
    assert len(set(cpus)) == 2 and all(map(str.isdigit, cpus))
    desk.script("srun", "exit 1")
    job = ("PATH=$PWD:$PATH SLURM_JOB_ID=1 SLURM_JOBID=1 SLURM_NODELIST=localhost SLURM_NNODES=1 "
           "SLURM_TASKS_PER_NODE=1 PVM_POOL=none ")
    for start in "", job:
        said = desk.sh("%sPVM_HOST_SLOTS=4 pvm run --cpus 4 %s -n 4 ./rank {} ::: 0" % (
            start, launcher)).out.splitlines()
        assert len(said) == 4 and len(set(said)) == 1 and said[0].endswith(" 1")

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` with --cpus, --gpus and --needs-memory, on false GPUs."""
import os
import shutil
import sys

from run_lib import Skip, pvmtest, tell

CPUS = "grep Cpus_allowed_list /proc/self/status | cut -f2"
WAITS = "the jobs wait for resources that other runs have"


def need_binding(desk):
    if len(os.sched_getaffinity(0)) < 2 or not desk.sh(
            "pvm run --cpus 1 --shell '%s; : {}' ::: 1" % CPUS).strip().isdigit():
        raise Skip("no two processors to which jobs can be bound")


def await_notice(run):
    line = run.stderr.readline().decode()
    assert WAITS in line, line


def variables(desk):
    """A job learns of its devices and threads, and a run without needs is told nothing."""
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


def scarcest(desk):
    """A host runs as many jobs as its scarcest resource allows, also with other options."""
    desk.env.update(PVM_HOST_GPUS="2", PVM_HOST_SLOTS="8", SLURM_MEM_PER_NODE="100")
    for options, count in [("--cpus 3", 2), ("--gpus 0.3 --cpus 1", 6), ("--gpus 0.1", 8),
                           ("--gpus 0.1 -j 20", 20), ("--needs-memory 30M --cpus 2", 3)]:
        desk.sh("pvm run --json %s true ::: 1 | grep -c 'slots\":%d[,}]'" % (options, count), "1\n")
    desk.sh("seq 300 | pvm run -k --gpus 1 echo | cmp - <(seq 300)")
    desk.sh("seq 4 | pvm run -k --gpus 2 --pipe -N 2 --delay 0.05 xargs", "1 2\n3 4\n")
    desk.sh("pvm run --gpus 2 --retries 2 -S local -k {} ::: false ./missing echo", "\n", 2)


def refusals(desk):
    """A job that fits no host is refused with the numbers, and so is a bad option."""
    (desk.tmp / "hosts").write_text(": slots=2 gpus=1\nlocal slots=8 gpus=0\n")
    said = desk.sh("pvm run -H hosts --cpus 4 --gpus 1 true ::: 1 2>&1", status=255)
    for part in ("it needs 4 processors and 1 GPU", " has 2 processors and 1 GPU",
                 "-1 has 8 processors and 0 GPUs"):
        assert part in said, said
    desk.sh("pvm run -H hosts --cpus 4 echo ::: fits", "fits\n", err="")
    desk.sh("pvm run --needs-memory 900T true ::: 1", status=255, err="it needs 900 TiB; ")
    desk.sh("pvm run --gpus 1.5 true ::: 1", status=255, err="a part of one GPU")
    desk.sh("pvm run --cpus 1 -n 2 true", status=255, err="the copies of -n cannot wait")
    desk.sh("pvm run --cpus 0 true ::: 1", status=255, err="a number from 1")
    desk.sh("echo 1 | pvm run --cpus 1 --shell 'echo {} | pvm run --cpus 1 true'", status=1,
            err="would wait for itself")
    desk.sh("mkdir -p open/pvm-$(id -u); chmod 700 open/*; PVM_TMP=$PWD/open pvm run --cpus 1 true "
            "::: 1; chmod 755 open/*/.account*; PVM_TMP=$PWD/open pvm run --cpus 1 true ::: 1",
            status=255, err="not a private folder")


def use_nvml(desk, devices):
    if not desk.build.is_linux():
        raise Skip("only Linux looks for GPUs")
    (desk.tmp / "libnvidia-ml.so.1").symlink_to(desk.build.helpers / "libfalse_nvml.so")
    desk.env.update(LD_LIBRARY_PATH=str(desk.tmp), FALSE_NVML=devices)


def kinds(desk):
    """A job gets the kind of GPU for which it asks, or the run is refused with what there is."""
    use_nvml(desk, "ok 41 GPU-b 81920 NVIDIA A100-80GB; ok 1 GPU-a 15360 Tesla T4;")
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


def callers_affinity(desk):
    """Jobs keep to the caller's processors, though the daemon has more."""
    desk.start()
    need_binding(desk)
    last = max(os.sched_getaffinity(0))
    run = "taskset -c %d pvm run " % last
    desk.sh(run + "--shell '%s; : {}' ::: 1" % CPUS, "%d\n" % last, err="")
    desk.sh(run + "--json -j 300% true ::: 1 | grep -c 'slots\":3[,}]'", "1\n")
    desk.sh(run + "--cpus 2 true ::: 1", status=255, err="h0 has 1 processor")
    desk.env["HOME"] = str(desk.tmp)
    desk.sh(run + "--detach --name far --shell '%s; : {}' ::: 1" % CPUS)
    desk.sh("pvm runs far follow", "%d\n" % last)


def callers_cgroup(desk):
    """The caller's cgroup sets the number of jobs, and a warning says that it is not enforced."""
    desk.start()
    need_binding(desk)
    run = pvmtest.in_false_cgroup(desk.build, desk.tmp) + " pvm "
    told = "your limit of 1 processor and 100 MiB is not enforced"
    desk.sh("(%s run --json true ::: 1) | grep -c 'slots\":1[,}]'" % run, "1\n")
    desk.sh(run + "run true ::: 1", err=told)
    desk.sh(run + "run --needs-memory 200M true ::: 1", status=255, err="h0 has 100 MiB")
    desk.sh(run + "-np 1 true", err=told)


def one_computer(desk):
    """Hosts of one computer, its compute nodes and other virtual machines have one account."""
    desk.start()
    desk.add("'local gpus=2 slots=5'", "'local gpus=2'")
    desk.script("await", "until grep -q h0-1 events; do sleep 0.02; done")
    desk.sh("pvm run --json ./await ::: 1 >events; grep h0-1 events | grep -c 'slots\":5'", "1\n")
    desk.script("job", 'exec ./hold gpu$PVM_GPUS')
    first = desk.begin("pvm run --gpus 1 ./job ::: 1 2")
    desk.wait_for("gpu0.on", "gpu1.on")
    second = desk.begin("env PVM_VMID=other PVM_HOST_GPUS=2 PVM_POOL=local PVM_SIZE=2 "
                        "PVM_PATIENCE=1 pvm run --gpus 2 test -e ::: go", bufsize=0)
    await_notice(second)
    desk.go()
    desk.end(first)
    desk.end(second)


def dead_worker(desk, prefix):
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
    await_notice(second)
    desk.go()
    desk.end(second)


def left_in_session(desk):
    """The GPU of a killed worker is free when the last process in its job's session has ended."""
    dead_worker(desk, "env -i PVM_TMP=$PVM_TMP")


def left_with_mark(desk):
    """A process that has left the session keeps it too."""
    dead_worker(desk, "env -u PVMSOCK setsid")


def mpi(desk, launcher):
    if not shutil.which(launcher):
        raise Skip("no %s; install openmpi-bin and mpich" % launcher)
    need_binding(desk)
    desk.env.update(OMPI_ALLOW_RUN_AS_ROOT="1", OMPI_ALLOW_RUN_AS_ROOT_CONFIRM="1")
    desk.script("rank", 'echo $(%s) $OMP_NUM_THREADS; [ "$1" = 0 ] || ./hold $1 >/dev/null' % CPUS)
    run = desk.begin("pvm run -j 2 --cpus 1 %s -n 1 ./rank {} ::: a b" % launcher)
    desk.wait_for("a.on", "b.on")
    desk.go()
    cpus = desk.end(run).split()[::2]
    assert len(set(cpus)) == 2 and all(map(str.isdigit, cpus)), cpus
    desk.script("srun", "exit 1")
    job = ("PATH=$PWD:$PATH SLURM_JOB_ID=1 SLURM_JOBID=1 SLURM_NODELIST=localhost SLURM_NNODES=1 "
           "SLURM_TASKS_PER_NODE=1 PVM_POOL=none ")
    for start in "", job:
        said = desk.sh("%sPVM_HOST_SLOTS=4 pvm run --cpus 4 %s -n 4 ./rank {} ::: 0" % (
            start, launcher)).splitlines()
        assert len(said) == 4 and len(set(said)) == 1 and said[0].endswith(" 1"), said


def open_mpi(desk):
    """The ranks of Open MPI stay on the processors of their job, with one thread each."""
    mpi(desk, "mpirun.openmpi")


def mpich(desk):
    """So do those of MPICH."""
    mpi(desk, "mpirun.mpich")


if __name__ == "__main__":
    sys.exit(tell([variables, scarcest, refusals, kinds, callers_affinity, callers_cgroup,
                   one_computer, left_in_session, left_with_mark, open_mpi, mpich]))

# SPDX-License-Identifier: BSD-3-Clause
"""The needs of executors and of calls, on false GPUs. run/test_sharing.py has them among runs."""
import itertools
import os
import signal
import subprocess
import sys

import pytest

import pvm
import pvmtest
import work
from helpers import only_in_full
from pvm._pool import _actor
from pvmtest import can_run, wait_until

pytestmark = pytest.mark.generic


@pytest.fixture
def gpus(box):
    """h0 has none, and h0-1 has two."""
    box.start()
    box.add("'local gpus=2 slots=4'")
    return box


def test_a_worker_has_its_devices_before_its_initializer(gpus, caplog):
    def note():
        pvm.seen = os.environ["CUDA_VISIBLE_DEVICES"], os.environ["OPENBLAS_NUM_THREADS"]

    def look(name):
        work.hold(name, "go")
        return pvm.me().host, *pvm.seen

    os.environ.pop("OPENBLAS_NUM_THREADS", None)
    with pvm.Executor(initializer=note, cpus=2, gpus=1, memory="1M") as ex:
        futures = [ex.submit(look, name) for name in "ab"]
        for name in "ab":
            gpus.await_file(name)
        gpus.write("go", "")
        assert {future.result() for future in futures} == {("h0-1", "0", "2"), ("h0-1", "1", "2")}
        assert "h0 has" in str(ex.options(host="h0").submit(abs, 1).exception(60))
    assert not caplog.records


def test_actors_find_free_devices_and_keep_them(gpus, monkeypatch):
    def place():
        return pvm.me().host, os.environ["CUDA_VISIBLE_DEVICES"]

    gpus.add("'local gpus=3'")
    with pytest.raises(pvm.Error, match="it needs 3 GPUs; h0-1 has 2 GPUs"):
        pvm.ActorOptions(gpus=3, host="h0-1").actor(list)
    with pvm.ActorOptions(gpus=2, host="h0,h0-1").actor(work.Diary, []) as first:
        monkeypatch.setattr(_actor, "_serials", itertools.count(1000))  # the turn of h0-1
        with pvm.ActorOptions(gpus=1, host="h0-1,h0-2").actor(work.Diary, []) as second:
            assert second.run(place).result(60)[0] == "h0-2"
        assert first.run(place).result(60) == ("h0-1", "0,1")


@only_in_full
def test_slots_size_an_executor_without_needs(gpus):
    with pvm.Executor(hosts="local slots=1") as ex:
        assert [ex._loop.pool.hosts[name].target for name in ("h0-1", "h0-2")] == [4, 1]


def test_refusals(gpus):
    with pytest.raises(pvm.Error, match="it needs 3 GPUs; h0 has 0 GPUs; h0-1 has 2 GPUs"):
        pvm.Executor(gpus=3)
    for bad in (dict(gpus=1.5), dict(gpus="1"), dict(cpus=0), dict(memory=8), dict(gpu_model=""),
                dict(memory="8 sheep"), dict(gpu_model=4090), dict(gpu_memory=24)):
        with pytest.raises(pvm.errors.BadParam, match=f"{next(iter(bad))} must be"):
            pvm.Executor(**bad)
    with pvm.Executor(1, gpus=1) as ex:
        assert "would wait for itself" in str(ex.submit(pvm.Executor, gpus=1).exception(60))


def test_a_call_names_its_own_needs(gpus, caplog):
    def note():
        pvm.seen = os.getenv("PVM_GPUS"), os.getenv("PVM_CPUS")

    def look(*values):
        return os.getpid(), pvm.seen, sum(map(len, values))

    with pvm.Executor(1, initializer=note) as ex:
        large = ex.options(cpus=2, gpus=2, memory=".2e1 MiB")
        kept, held = ex.options(keep=True).submit(bytes, 10**6), ex.submit(work.hold, "a", "go")
        error = ex.options(gpus=3).submit(look).exception(60)  # while the only worker is busy
        gpus.write("go", "")
        assert "it needs 3 GPUs; h0 has 0 GPUs; h0-1 has 2 GPUs" in str(error) and not caplog.text
        pid, seen, size = large.submit(look, kept, ex.put("abc")).result(60)
        assert (seen, size) == (("0,1", "2"), 10**6 + 3) and held.done()
        assert {each.submit(look).result(60)[0] for each in (ex, ex.options(gpus=1))} == {pid}
        assert list(large.map(abs, range(50))) == list(range(50))
        for bad in dict(gpus=1.5), dict(cpus=-1), dict(memory="8 sheep"):
            with pytest.raises(pvm.errors.BadParam, match=f"{next(iter(bad))} must be"):
                ex.options(**bad)
    assert len(caplog.records) == 1 and "after calls with other needs" in caplog.text


@only_in_full
@pytest.mark.parametrize("usual", [{}, dict(gpus=1), dict(gpus=2), dict(max_workers=2)])
def test_a_large_worker_makes_way_for_small_calls(gpus, usual):
    with pvm.Executor(**usual) as ex:
        assert ex.options(gpus=2).submit(os.getenv, "PVM_GPUS").result(60) == "0,1"
        for name in "ab":
            ex.options(gpus=1).submit(work.hold, name, "go")
        try:
            gpus.await_file("a")
            gpus.await_file("b")
        finally:
            gpus.write("go", "")
        assert ex.options(gpus=2).submit(os.getenv, "PVM_GPUS").result(60) == "0,1"
        assert ex.options(gpus=0, host="h0").submit(os.getenv, "PVM_GPUS").result(60) is None


@only_in_full
def test_plain_calls_leave_the_processors_to_a_call_that_has_asked_for_them(gpus):
    with pvm.Executor(hosts="h0-1") as ex:
        there = ex.options(host="h0-1")
        there.options(cpus=3).submit(work.hold, "a", "go")
        gpus.await_file("a")
        pids = set(there.map(lambda _: (work.host_after(0.01), os.getpid()), range(12)))
        gpus.write("go", "")
        assert len(pids) == 1
        try:
            for name in "bcde":
                there.submit(work.hold, name, "end")
                gpus.await_file(name)
        finally:
            gpus.write("end", "")


@only_in_full
def test_a_call_that_waits_for_another_run_holds_up_no_plain_call(gpus):
    with pvm.Executor(1) as ex, pvm.ActorOptions(gpus=2).actor(list):
        first = ex.submit(os.getpid).result(60)
        late = ex.options(gpus=1).submit(os.getenv, "PVM_GPUS")
        wait_until(lambda: not can_run(first), "the plain worker has made way")
        assert ex.submit(abs, -1).result(60) == 1 and not late.done()
    assert late.result() in ("0", "1")


@only_in_full
def test_calls_have_their_needs_on_compute_nodes(box):
    box.env["PVM_HOST_GPUS"] = "1"
    box.start("-sz", "1", "-pool", "local")
    with pvm.Executor(retries=0) as ex:
        kept = ex.options(keep=True).submit(os.urandom, 10**6).result(60)
        call = ex.options(gpus=1).submit(lambda data: (len(data), os.getenv("PVM_GPUS")), kept)
        assert call.result(60) == (10**6, "0")
        assert "h0 has 1 GPU" in str(ex.options(gpus=2).submit(int).exception(60))
        assert ex.submit(abs, -1).result(60) == 1


def test_kinds_of_gpus(box):
    build = pvmtest.Build()
    if not build.is_linux():
        pytest.skip("only Linux looks for GPUs")
    (box.tmp / "libnvidia-ml.so.1").symlink_to(build.helpers / "libfalse_nvml.so")
    os.environ.update(LD_LIBRARY_PATH=str(box.tmp), FALSE_NVML="ok 1 GPU-a 15360 Tesla T4; "
                      "divided 2 GPU-b 1 A100; instance 0 MIG-c 19968 A100 MIG 3g.20gb;")
    box.start()
    with pvm.Executor(gpu_memory="20G") as ex:
        assert ex.submit(os.getenv, "CUDA_VISIBLE_DEVICES").result(60) == "MIG-c"
    with pytest.raises(pvm.Error, match=r'model "H100"; h0 has 2 GPUs \(1 Tesla T4 with 15 GiB'):
        pvm.Executor(gpu_model="H100")


def test_the_clients_limits_hold(box):
    build = pvmtest.Build()
    if not build.is_linux() or len(os.sched_getaffinity(0)) < 2:
        pytest.skip("no two processors to which jobs can be bound")
    box.start()
    cpus = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {max(cpus)})
    try:
        with pvm.Executor() as ex:
            assert ex.submit(os.sched_getaffinity, 0).result(60) == {max(cpus)}
            assert ex._loop.size == 1
    finally:
        os.sched_setaffinity(0, cpus)
    code = "import pvm; ex = pvm.Executor(); print(ex.submit(abs, -1).result(), ex._loop.size)"
    done = subprocess.run(["bash", "-c", pvmtest.in_false_cgroup(build, box.tmp) + ' "$@"', "-",
                           sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout == "1 1\n" and "1 processor and 100 MiB is not enforced" in done.stderr


@only_in_full
def test_an_idle_worker_gives_way_to_another_host_of_its_computer(gpus):
    gpus.add("'local gpus=2'")
    with pvm.Executor(gpus=2) as ex:
        for host in "h0-1", "h0-2":
            assert ex.options(host=host).submit(work.host_after, 0).result(60) == host


def test_an_idle_executor_gives_way_and_goes_on(gpus):
    with pvm.Executor(gpus=2) as first, pvm.Executor(gpus=0.5) as second:
        pid = first.submit(os.getpid).result(60)
        assert second.submit(os.getenv, "PVM_GPUS").result(60) in "01"
        assert not can_run(pid)
        assert first.submit(os.getenv, "PVM_GPUS").result(60) == "0,1"


def test_a_wait_for_resources_is_explained(gpus, caplog):
    reason = "calls wait for resources that other runs have; each needs 1 GPU"
    with pvm.Executor(gpus=2) as first, pvm.Executor(gpus=1, name="late") as second:
        first.submit(work.hold, "a", "go")
        gpus.await_file("a")
        os.environ["PVM_PATIENCE"] = "1"
        results = second.map(abs, [1, -2])
        try:
            wait_until(lambda: reason in caplog.text, "the warning")
            assert f"late: its {reason}" in gpus.run([gpus.build.pvm, "runs"]).out
        finally:
            gpus.write("go", "")
        assert list(results) == [1, 2]
        assert reason not in gpus.run([gpus.build.pvm, "runs"]).out
    assert len(caplog.records) == 1


def test_workers_that_are_ended_on_purpose_have_not_failed(gpus):
    with pvm.Executor(gpus=1):
        pass
    with pvm.Executor(1) as ex:
        assert ex.options(timeout=0.1).submit(work.hold, "a", "go").exception(60)
    with pvm.Executor(1, job="sweep") as ex:
        assert ex.submit(abs, -1).result(60) == 1
    pvm.forget("sweep")
    assert "No problem was found" in gpus.run([gpus.build.pvm, "why"]).out
    assert "Failed" not in gpus.run([gpus.build.pvm, "status"]).out
    with pvm.Executor(1, retries=0) as ex:
        assert ex.submit(signal.raise_signal, signal.SIGKILL).exception(60)
    assert "1 task failed" in gpus.run([gpus.build.pvm, "why"]).out


@only_in_full
def test_a_later_run_of_a_job_corrects_the_needs_of_a_call(gpus, caplog):
    def run(count):
        wait_until(lambda: not gpus.running("pvm._job._leader"), "the last run has ended")
        with pvm.Executor(1, job="sweep", retry_failed=True) as ex:
            return ex.options(gpus=count).submit(os.getenv, "PVM_GPUS")

    assert "it needs 3 GPUs" in str(run(3).exception())
    assert run(2).result() == run(2).result() == "0,1"
    assert caplog.text.count("takes the new needs") == 1


@only_in_full
def test_a_job_has_needs_too(gpus):
    with pvm.Executor(gpus=2, job="sweep") as ex:
        assert ex.submit(os.getenv, "PVM_GPUS").result(60) == "0,1"
        assert ex.options(gpus=1).submit(os.getenv, "PVM_GPUS").result(60) in ("0", "1")


@only_in_full  # test_hosts.py has workers that end with their client
def test_parked_and_idle_workers_end_with_their_client(gpus):
    with pvm.Executor(gpus=2) as ex:
        ex.submit(work.hold, "a", "go")
        gpus.await_file("a")
        client, lines = gpus.background("""
            import pvm, time
            waiting, idle = pvm.Executor(gpus=2), pvm.Executor(gpus=2)
            waiting.submit(abs, 1)
            ready = pvm.Executor(1, cpus=1)
            ready.submit(abs, 1).result()
            print("parked")
            time.sleep(600)""")
        try:
            assert lines.next() == "parked"
            client.kill()
            wait_until(lambda: len(gpus.running("pvm.worker")) == 1, "its workers end")
        finally:
            gpus.write("go", "")


@only_in_full  # run/test_resources.py has the one account of a computer
def test_compute_nodes_of_one_computer_share_its_gpus(box):
    box.env["PVM_HOST_GPUS"] = "1"
    box.start("-sz", "2", "-pool", "local")
    with pvm.Executor(gpus=1) as ex:
        assert len(set(ex.map(lambda _: (work.host_after(0.02), os.getpid()), range(20)))) == 1

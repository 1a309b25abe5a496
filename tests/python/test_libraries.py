# SPDX-License-Identifier: BSD-3-Clause
"""joblib and dask on an executor."""
import operator
import os
import signal
import threading

import numpy
import pytest

import pvm
import pvmtest
import work
from helpers import need, only_in_full


@pytest.fixture
def joblib():
    module = need("joblib")
    __import__("pvm.joblib")
    return module


def test_n_jobs_is_a_limit_for_each_parallel(joblib, vm):
    def thread_for(name, n_jobs):
        parallel = joblib.Parallel(n_jobs, batch_size=1, pre_dispatch="all")
        calls = [joblib.delayed(work.hold)(name, "go")] * 6
        return threading.Thread(target=parallel, args=[calls])

    with pvm.Executor(5) as ex, joblib.parallel_backend("pvm", executor=ex):
        threads = thread_for("a", 2), thread_for("b", -4)
        for thread in threads:
            thread.start()
        pvmtest.wait_until(lambda: len(work.runs("a")) > 1 < len(work.runs("b")), "both run")
        pvmtest.wait_until(lambda: len(ex._loop.held) == 8, "the others wait")
        assert len(ex._loop.pool.calls) == 4
        vm.write("go", "")
        for thread in threads:
            thread.join()
    assert len(work.runs("a")) == len(work.runs("b")) == 6


def test_large_arrays_are_shared_private_and_up_to_date(joblib, ex):
    def spoil(array):
        array[0] += 1
        return array[0], work.inode_of(array)

    array, calls = numpy.zeros(200_000), joblib.delayed(spoil)
    with joblib.parallel_backend("pvm", executor=ex):
        with joblib.Parallel(batch_size=4) as parallel:
            (value, inode), = set(parallel(calls(array) for _ in range(40)))
            assert value == 1 and inode and parallel([calls(array)]) == [(1, inode)]
            array[0] = 5
            assert parallel([calls(array)])[0][0] == 6
        assert joblib.Parallel(max_nbytes=None)([calls(array)]) == [(6, 0)]
        assert joblib.Parallel(max_nbytes="1K")([calls(array[:9000])])[0][1]


def test_writes_into_a_memmap_arrive_or_raise(joblib, vm):
    def write(views):
        joblib.Parallel(batch_size=1)(joblib.delayed(operator.iadd)(view, 1) for view in views)

    mapped = numpy.memmap("out", "i4", "w+", 12, (6, 8), "F")
    expected = numpy.zeros((6, 8))
    with pvm.Executor(2, hosts="local") as ex, joblib.parallel_backend("pvm", executor=ex):
        for part in numpy.s_[:], numpy.s_[1], numpy.s_[::-2, 2:5], numpy.s_[:, 3]:
            write([mapped[part]])
            write([numpy.asarray(mapped).T[part]])
            expected[part] += 1
            expected.T[part] += 1
        assert numpy.array_equal(mapped, expected)
        ex.options(host="h0-1").submit(work.set_computer, "elsewhere").result()
        write(mapped)
        readable = numpy.memmap("out", "i4", "r", 12, (6, 8), "F")
        with joblib.parallel_backend("pvm", executor=ex.options(host="h0-1")):
            got = joblib.Parallel()(joblib.delayed(numpy.array)(x) for x in (readable, readable[1]))
        assert numpy.array_equal(got[0], expected + 1) and numpy.array_equal(got[1], got[0][1])
        ex.options(host="h0").submit(work.set_computer, "elsewhere").result()
        with pytest.raises(pvm.Error, match="writes would be lost"):
            write([mapped])
        os.replace(vm.write("other", "x" * 999), "out")
        for array in readable, mapped:
            with pytest.raises(ValueError, match="read-only"):
                write([array])


def test_no_option_and_no_error_is_dropped(joblib, ex):
    def run(*items, **options):
        return joblib.Parallel(2, **options)(joblib.delayed(len)(item) for item in items)

    with pytest.raises(TypeError, match=r"executor=pvm.Executor\(copy_folder="):
        pvm.joblib.Backend(copy_folder=True)
    with pytest.raises(TypeError, match="has no option colour"):
        joblib.parallel_backend("pvm", colour="red")
    with joblib.parallel_backend("pvm", executor=ex):
        with pytest.warns(UserWarning, match="does not use temp_folder"):
            run("a", temp_folder=".")
        with pytest.raises(ValueError, match=r"mmap_mode='r\+'"):
            run(numpy.ones(200_000), mmap_mode="r+")
        with pytest.raises(TypeError, match=r"argument 'obj' of len\(\).*lock"):
            run(*"abcdefghi", [threading.Lock()], batch_size=1)
    with joblib.parallel_backend("pvm", executor=ex, initializer=print):
        with pytest.raises(ValueError, match="give initializer="):
            run("a")
    with joblib.parallel_backend("pvm", executor=ex, inner_max_num_threads=1):
        with pytest.raises(ValueError, match="set OMP_NUM_THREADS"):
            run("a")


def test_the_shared_executor_follows_the_options(joblib, box):
    assert box.python("""
        import os, joblib, pvm.joblib
        def look(**options):
            with joblib.parallel_backend("pvm", **options):
                found, = joblib.Parallel()([joblib.delayed(
                    lambda: (os.getcwd() == "/", os.getenv("MKL_NUM_THREADS")))()])
            print(*found)
            return pvm.joblib._Shared._latest
        options = dict(initializer=os.chdir, initargs=["/"], inner_max_num_threads=3)
        assert look(**options) is look(**options)
        os.environ["MKL_NUM_THREADS"] = "5"
        look()
    """) == "True 3\nTrue 3\nFalse 5\n"


def test_the_shared_executor_limits_the_threads_of_numba(joblib, vm):
    assert vm.python("""
        import os, joblib, pvm.joblib
        def look(): return os.getenv("NUMBA_NUM_THREADS"), os.getenv("OMP_NUM_THREADS")
        def through_joblib():
            with joblib.parallel_backend("pvm"):
                return joblib.Parallel()([joblib.delayed(look)()])[0]
        numba, openmp = through_joblib()
        os.environ["NUMBA_NUM_THREADS"] = "7"
        print(numba == openmp, through_joblib()[0])
        del os.environ["NUMBA_NUM_THREADS"]
        with pvm.Executor(1) as ex:
            print(ex.submit(look).result()[0])
    """) == "True 7\nNone\n"


@only_in_full
def test_the_shared_executor_follows_folder_and_environment(joblib, vm):
    assert vm.python("""
        import os, joblib, pvm.joblib
        def look(parallel):
            print(*parallel([joblib.delayed(lambda: (os.listdir(), os.getenv("CASE")))()])[0])
            return pvm.joblib._Shared._latest
        os.makedirs("a/1"), os.makedirs("b/2"), os.chdir("a")
        with joblib.parallel_backend("pvm"):
            assert look(joblib.Parallel()) is look(joblib.Parallel())
            os.chdir("../b")
            with joblib.Parallel() as parallel:
                look(parallel)
                os.environ["CASE"] = "x"
                look(parallel)
    """) == "['1'] None\n['1'] None\n['2'] None\n['2'] x\n"


@only_in_full
def test_in_a_job_they_resume_or_are_refused(joblib, vm):
    dask, bag = need("dask"), need("dask.bag")

    def scaler(factor):
        return lambda number: work.note("scale", number) * factor

    def run(factors):
        """No key of dask is the same in two runs, and the count of its tasks may differ."""
        with pvm.Executor(1, job="j") as ex, joblib.parallel_backend("pvm", executor=ex):
            parts = [dask.delayed(scaler(factor))(dask.delayed(abs)(-1)) for factor in factors]
            found = [*dask.compute(*parts, dask.delayed(operator.sub)(*parts[:2]), scheduler=ex)]
            parallel = joblib.Parallel()
            found += parallel(joblib.delayed(work.note)("item", number) for number in range(30))
            assert parallel.pre_dispatch != "all" and ex.submit(work.note, "last", 1).result() == 1
        return found

    assert run([5, 2]) == [5, 2, 3, *range(30)]
    assert run([2, 5, 7]) == [2, 5, 7, -3, *range(30)]
    ran = work.text_of("order").split()
    assert [ran.count(name) for name in ("scale", "item", "last")] == [3, 30, 1]
    pvm.forget("j")
    with pvm.Executor(3, job="j") as ex, joblib.parallel_backend("pvm", executor=ex):
        calls = [joblib.delayed(len)(numpy.ones(200_000))]
        assert joblib.Parallel()(calls) == [200_000]
        with pytest.raises(ValueError, match="in place of n_jobs"):
            joblib.Parallel(2)(calls)
        with pytest.raises(ValueError, match="would be lost"):
            joblib.Parallel()([joblib.delayed(len)(numpy.memmap("out", mode="w+", shape=1))])
        with pytest.raises(ValueError, match="cannot shuffle through the disk with job="):
            bag.range(4, 2).groupby(bool).compute(scheduler=ex)
    pvm.forget("j")


def test_in_a_job_equal_tasks_keep_their_places(vm):
    dask = need("dask")

    def run():
        twins = [dask.delayed(os.urandom)(8) for _ in range(10)]
        cousins = [dask.delayed(os.urandom)(dask.delayed(max)(8, low)) for low in range(5)]
        with pvm.Executor(1, job="j") as ex:
            return dask.compute(*twins[:5], dask.delayed(b"".join)(twins), *cousins, scheduler=ex)

    first = run()
    assert run() == first and len(set(first)) == 11 and first[5].startswith(b"".join(first[:5]))
    pvm.forget("j")


def test_dask_resolves_literals_and_ends_the_tasks_of_a_failure(ex, caplog):
    def fail():
        work.hold("failing", "endless")
        raise KeyError

    dask, ref, future = need("dask"), ex.put(5), ex.submit(abs, -6)
    literals = map(dask.delayed, [ref, future, [ref, {"in": future}], 7])
    assert dask.compute(*literals, scheduler=ex) == (5, 6, [5, {"in": 6}], 7) and not caplog.text
    with dask.annotate(retries=1):
        tasks = dask.delayed(work.hold)("endless", "never"), dask.delayed(fail)()
    with pytest.raises(KeyError):
        dask.compute(*tasks, scheduler=ex)
    assert "retry_on=" in caplog.text
    pvmtest.wait_until(lambda: not ex._loop.pool.calls, "the other task is ended")
    with pytest.raises(TypeError, match="task id cannot be sent: .*lock.* first call compute"):
        dask.delayed(id)(threading.Lock()).compute(scheduler=ex)


def test_dask_shuffles_and_stores_into_a_memmap_but_not_into_a_copy(vm):
    array, bag = need("dask.array"), need("dask.bag")
    source, target = array.arange(100, chunks=25), numpy.memmap("out", int, "w+", shape=100)
    with pvm.Executor(2, hosts="local") as ex:
        for method in "disk", "tasks":
            groups = bag.range(40, 2).groupby(lambda n: (str(n % 10), None), shuffle=method)
            assert [len(group) for _, group in groups.compute(scheduler=ex)] == [4] * 10
        array.store(source, target, lock=False, scheduler=ex)
        assert list(target) == list(range(100))
        for copied, scheduler in [(numpy.zeros(100), ex.options(host="h0")),
                                  *[(target, ex.options(host="h0-1"))] * pvmtest.FULL]:
            with pytest.raises(pvm.Error, match="would write into a copy of its target"):
                array.store(source, copied, lock=False, scheduler=scheduler)


@pytest.mark.full  # a further case of test_interrupts.py
def test_ctrl_c_ends_the_tasks_of_dask(vm):
    def interrupt():
        pvmtest.wait_until(lambda: work.runs("endless"), "it runs")
        signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    task, before = need("dask").delayed(work.hold)("endless"), signal.getsignal(signal.SIGINT)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with pvm.Executor(1) as ex:
        with pytest.raises(KeyboardInterrupt):
            threading.Thread(target=interrupt).start()
            task.compute(scheduler=ex)
        signal.signal(signal.SIGINT, before)
        assert ex.submit(abs, -1).result(60) == 1 and len(work.runs("endless")) == 1


def test_options_without_effect_are_named_once(vm, caplog):
    dask, array = need("dask"), need("dask.array")
    with dask.annotate(resources={"GPU": 1}, remark="any"):
        total = (array.ones(2, chunks=2) + 1).sum()
    with pvm.Executor(1) as ex:
        assert [total.compute(scheduler=ex, num_workers=n) for n in (None, 3)] == [4, 4]
    with pvm.Executor(1, job="j") as ex:
        assert list(ex.map(abs, [], buffersize=1)) == []
    assert [text.partition("=")[0] for text in caplog.messages] == [
        "dask's resources", "dask's num_workers", "buffersize"]

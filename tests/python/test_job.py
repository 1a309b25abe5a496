# SPDX-License-Identifier: BSD-3-Clause
"""Executor(job=...). test_kill.py kills its leader and its client."""
import os
import signal
import time
from unittest import mock

import pytest

import pvm
import work
from helpers import only_in_full
from pvm._api import _protocol, _starts
from pvm._base import _launch, _session
from pvm._job import _leader, _store
from pvmtest import end_pid, size, wait_until

pytestmark = pytest.mark.generic

SCRIPT = """
    import dataclasses, pvm
    @dataclasses.dataclass
    class Case:
        names: set
    def simulate(case):
        print("running")
        return Case({len(case.names)})
    with pvm.Executor(1, job="sweep", store=%r) as ex:
        print(list(ex.map(simulate, [Case(set("abcdef")), Case(set())])) == [Case({6}), Case({0})])
        print(repr(ex.submit(divmod, 1, 0).exception())[:17], list(ex.map(abs, [])))
"""


@pytest.mark.parametrize("store", size(["my store"], [None, "my store"]))
def test_a_second_run_gets_the_results(box, store):
    results = "True\nZeroDivisionError []\n"
    assert box.python(SCRIPT % store) == "running\nrunning\n" + results
    if store:
        box.expect_nothing_left()
    assert box.python(SCRIPT % store) == results
    pvm.forget("sweep", store)
    assert not store or os.listdir(store) == []


def test_other_items_or_another_function(vm):
    def run(function, count):
        with pvm.Executor(1, job="sweep") as ex:
            return list(ex.map(function, range(count)))

    assert run(lambda x: x, 1000) == list(range(1000))
    with pytest.raises(ValueError) as caught:
        run(abs, 5)
    assert str(caught.value) == (
        "job 'sweep' was started with other items for <lambda>() (1,000 of them, and now 5). To "
        "collect its results, run it with the old items; to start again, choose another name, or "
        'pvm.forget("sweep")')
    with pytest.raises(ValueError, match="was started with another function"):
        run(lambda x: x + 1, 1000)
    pvm.forget("sweep")
    assert run(abs, 2) == [0, 1]


def test_failed_items_run_again_on_request(vm):
    def read(**options):
        with pvm.Executor(1, job="j", store="store", stored_values=True, **options) as ex:
            futures = [ex.submit(work.text_of, name) for name in "abc"]
            return "".join("?" if future.exception(60) else future.result() for future in futures)

    vm.write("a", "a")
    with pvm.Executor(1, job="j", store="store") as ex:
        futures = [ex.submit(work.text_of, name) for name in "abc"]
        assert [bool(future.exception(60)) for future in futures] == [False, True, True]
        vm.write("a", "x"), vm.write("b", "b")
        assert read() == "a??" and read(retry_failed=True) == "ab?"  # by the leader that runs
    wait_until(lambda: not vm.started("pvm._job._leader"), "the leader's end")
    vm.write("b", "x"), vm.write("c", "c")
    assert read() == "ab?" and read(retry_failed=True) == read() == "abc"
    with pytest.raises(ValueError, match="needs job="):
        pvm.Executor(retry_failed=True)


def test_a_changed_input_file_is_refused(vm):
    def copy(name):
        with open(name) as source, open("state", "r+") as state:
            return source.read() + state.read(0)

    def run(**options):
        with pvm.Executor(1, job="j", store="store", **options) as ex:
            return "".join(ex.map(copy, "ab"))

    for name in "a", "b", "state":
        vm.write(name, name)
    assert run() == "ab"
    vm.write("a", "a"), vm.write("state", "other")
    assert run() == "ab"
    vm.write("b", "x")
    with pytest.raises(ValueError, match="other values of b. To collect .* stored_values=True"):
        run()
    assert run(stored_values=True) == "ab"


def test_an_input_that_only_c_code_or_another_program_opens_is_noticed(vm):
    def read(name):
        import ctypes
        import subprocess
        return subprocess.getoutput("cat b") if name == "b" else ctypes.CDLL(None).open(b"a", 0) > 0

    def run():
        with pvm.Executor(1, job="j", store="store") as ex:
            return list(ex.map(read, "ab"))

    if not vm.build.is_linux():
        pytest.skip("it needs the record of Linux")
    vm.write("a", "a"), vm.write("b", "b")
    assert run() == [True, "b"]
    vm.write("a", "x"), vm.write("b", "x")
    with pytest.raises(ValueError, match="other values of a, b"):
        run()


class Fatal(_store.Batch):
    """Ends the leader that reads it."""

    def __reduce__(self):
        return eval, ("__import__('os')._exit(3) if 'pvm._job._leader' in "
                      "__import__('sys').orig_argv else batch", {"batch": _store.Batch(*self)})


def test_a_leader_that_always_crashes_is_given_up(vm):
    with (mock.patch("pvm.job.Batch", Fatal),
          mock.patch.multiple(_leader, STREAK_MAX=2, SHORT_LIFE_S=1e9),
          pytest.raises(pvm.Error, match="has ended 2 times in a row without a result"),
          pvm.Executor(1, job="j", store="store") as ex):
        ex.submit(abs, 1).result(60)


@only_in_full
def test_standbys_give_up_too(vm):
    def has_ended():
        if leader := pvm.mailbox.get("pvm.job.j.leader"):
            if len(work.runs("a")) > len(killed) and leader not in killed:
                killed.append(leader)
                pvm.Task(leader).signal(9)
        return not vm.running("pvm._job._leader")

    killed = []
    with pvm.Executor(1, job="j", store="store") as ex:
        ex.submit(work.hold, "a")
        vm.await_file("a")
        ex.shutdown(cancel_futures=True)
    wait_until(has_ended, "no standby takes over")
    assert len(killed) >= _leader.STREAK_MAX


def test_it_goes_on_without_client_leader_and_the_clients_files(vm):
    vm.add("local:2")
    module = vm.write("model.py", open(work.__file__).read())
    script = "import pvm, model; print(*pvm.Executor(1, job='j').map(model.hold, 'ab', ['go'] * 2))"
    client, _ = vm.background(script)
    wait_until(lambda: work.runs("a"), "it runs")
    hosts = {task.pid: task.host for task in pvm.tasks()}
    assert sorted(hosts[pid] for pid in vm.started("pvm._job._leader")) == ["h0-1", "h0-2"]
    client.kill()
    module.rename("hidden")
    pvm.Task(pvm.mailbox["pvm.job.j.leader"]).signal(9)
    wait_until(lambda: len(work.runs("a")) == 2, "the standby runs it again")
    vm.write("go", "")
    wait_until(lambda: not vm.running("pvm._job._leader"), "the job ends")
    os.rename("hidden", module)
    assert len(work.runs("b")) == 1 and vm.python(script) == "a b\n" and len(work.runs("b")) == 1


def test_timeout_kill_reset_and_forget(vm):
    with pvm.Executor(1, job="j") as ex:
        late = ex.options(timeout=0.05).submit(time.sleep, 3600)
        assert isinstance(late.exception(), TimeoutError)
        first, second = (ex.submit(work.hold, name, "go") for name in "ab")
        ex.kill(first)
        assert isinstance(first.exception(60), pvm.WorkerLost)
        vm.console("reset")
        vm.write("go", "")
        assert second.result(60) == "b"
        third = ex.submit(work.hold, "c")
        vm.await_file("c")
        pvm.forget("j")
        assert "ended by pvm.forget()" in str(third.exception(60))
    wait_until(lambda: len(pvm.tasks()) == 1, "leader, standby and worker end")
    assert pvm.lib.getmboxinfo("pvm.job") == []


@only_in_full
def test_a_reset_removes_results_that_the_client_has_just_read_again(vm):
    spawn = _leader.Candidates.spawn

    def spawn_after_reset(*args, **more):
        vm.console("reset")
        vm.write("go", "")
        return spawn(*args, **more)

    with pvm.Executor(1, job="j") as ex:
        for number in range(3):
            assert ex.submit(abs, -number).result() == number
        last = ex.submit(work.hold, "a", "go")
        vm.await_file("a")
        with mock.patch.object(_leader.Candidates, "spawn", spawn_after_reset):
            leaders = vm.started("pvm._job._leader")
            for number in signal.SIGSTOP, signal.SIGKILL:
                for pid in leaders:
                    end_pid(pid, number)
            assert last.result(60) == "a"


def test_stores_that_do_not_work(vm, monkeypatch):
    monkeypatch.setattr("pvm._job._store.MAILBOX_MIB", 1)
    vm.write("damaged/j/calls.0", "text")
    for options, words in [(dict(job="j"), "does not fit the mailboxes.*give store="),
                           (dict(job="j", store=vm.write("file", "")), "cannot write to"),
                           (dict(job="j", store="damaged"), "calls.0 of job 'j' is damaged"),
                           (dict(job="../j"), "cannot name a job"), (dict(store="s"), "needs")]:
        with pytest.raises(pvm.Error, match=words), pvm.Executor(1, **options) as ex:
            ex.submit(len, bytes(2 << 20))


def zero_block(path, offset):
    with open(path, "r+b") as file:
        file.seek(offset, os.SEEK_END)
        file.write(bytes(4096))


def test_a_damaged_result_is_named_and_made_again(vm, caplog):
    def run(ex):
        assert ex.submit(bytes.upper, b"a" * 20000).result(60) == b"A" * 20000

    with pvm.Executor(1, job="j", store="store") as ex:
        run(ex)
        ex.submit(work.hold, "a", "go")  # keeps the leader, which counts the first item as done
        ex.shutdown(cancel_futures=True)
    zero_block("store/j/results.0", -10000)
    with (pytest.raises(pvm.Error, match="results.0 of job 'j' is damaged; run the script"),
          pvm.Executor(1, job="j", store="store") as ex):
        run(ex)
    wait_until(lambda: not vm.started("pvm._job._leader"), "the leader's end")
    with pvm.Executor(1, job="j", store="store") as ex:
        run(ex)
    assert "results.0 of job 'j' is damaged; its items run again" in caplog.text
    zero_block("store/j/results.1", -4096)  # with the checksum
    store = _store.open_store("j", "store")
    assert list(store.new_pages(_store.RESULTS)) == [[], []] and store.damaged == [0, 1]


def test_a_leader_of_another_revision_is_awaited(vm, caplog):
    leader, = pvm.spawn(vm.write("leader.py", """
        import pvm
        pvm.mailboxes.write("pvm.job.j.leader", int(pvm.me()), pvm.lib.PvmMboxDefault)
        pvm.parent().send("leading")
        with pvm._base._session.in_context(pvm._base._session.JOB_CONTEXT):
            pvm.recv()
        open("spoken to", "w")
    """))
    pvm.recv(leader)
    with pvm.Executor(1, job="j") as ex:
        wait_until(lambda: "under another release" in caplog.text, "the warning comes")
        leader.kill()
        assert ex.submit(abs, -1).result() == 1 and not (vm.tmp / "spoken to").exists()


def tell_end_at_once(channel, tid):
    with _session.in_context(channel.context):
        pvm.lib.psend(channel.tid, _protocol.TASK_END, [tid], 1, pvm.lib.PVM_INT)


@pytest.mark.parametrize("job", size([None], [None, "late"]))
@pytest.mark.parametrize("patience, output_s, cause", [(1000, 0.2, "cause"), (1, 3600, "see")])
def test_a_failed_start_waits_a_while_for_its_output(vm, job, patience, output_s, cause):
    os.environ["PVM_PATIENCE"] = str(patience)
    words = ["-c", f"import time; time.sleep({output_s}); print('cause')"]
    with (mock.patch.object(_launch, "python_arguments", return_value=words),
          mock.patch.object(_protocol.Channel, "watch", tell_end_at_once),
          mock.patch.object(_starts, "REST_S", 0.1),
          pytest.raises(pvm.Error, match=f"ends at its start on h0: {cause}"),
          pvm.Executor(1, job=job) as ex):
        ex.submit(abs, 1).result()


@pytest.mark.parametrize("failure", [FileExistsError, OSError])
def test_link_that_fails_though_it_was_done(tmp_path, failure):
    """NFS may lose the answer to the request."""
    def link(*paths, real=os.link):
        real(*paths)
        raise failure()
    store = _store.FolderStore("j", str(tmp_path))
    with mock.patch("os.link", link):
        assert store.append(_store.CALLS, "page")
    assert os.listdir(tmp_path / "j") == ["calls.0"]

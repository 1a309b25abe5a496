# SPDX-License-Identifier: BSD-3-Clause
"""Python's pools on hosts that a colleague uses too. run/test_workstations.py has `pvm run`."""
import sys
import textwrap

import pytest

from colleague import Colleague
from pvmtest import wait_until

pytestmark = pytest.mark.seconds(10)

HEAD = """
import os, time, pvm

def where(_=None):
    return os.uname().nodename + os.getenv("PVM_GPUS", "")

def fit(_):
    if os.environ["PVM_GPUS"] == "0":
        raise MemoryError
    time.sleep(0.1)

class Model:
    where = where
"""


def script(text):
    return HEAD + textwrap.dedent(text)


def nearly_all_memory():
    with open("/proc/meminfo") as file:
        return f"{int(file.readline().split()[1]) - 1}K"


@pytest.fixture(autouse=True)
def has_package(vm):
    if not (vm.build.folder / "python/pvm/_core.abi3.so").exists():
        pytest.skip("the Python package needs Python's headers and a build without sanitizers")
    vm.env.update(PVM_HOST_SLOTS="1", CUDA_VISIBLE_DEVICES="")


def test_calls_wait_for_the_thresholds_of_a_host_and_say_why(vm, hosts):
    colleague = Colleague(hosts.make("north"), load=9)
    vm.start().sh("pvm add north load=4 slots=1")
    vm.ordinary.append(".*is in the virtual machine already")
    vm.write("main.py", script("""
        with pvm.Executor(hosts=["north memfree=2G"]) as pool:
            print(*set(pool.map(where, range(20))) & {"north"}, "others", flush=True)
            print(pool.options(host="north", timeout=30).submit(where).result())
    """))
    client = vm.begin(f"{sys.executable} main.py")
    assert client.stdout.readline() == b"others\n"
    for words in "the load is 9, and must be below 4", "300 MiB of memory are free":
        wait_until(lambda: "its next calls wait: on north " + words in vm.sh("pvm runs").out, words)
        colleague.use(free_mib=300)
    colleague.use()
    vm.end(client, "north\n")


@pytest.mark.full
def test_a_pool_starts_and_ends_while_its_only_host_is_busy(vm):
    vm.env["PVM_HOST_MEMFREE"] = nearly_all_memory()
    vm.python(script("""
        with pvm.Executor() as pool:
            assert pool.submit(where).cancel()
    """))


@pytest.mark.full
def test_a_call_with_needs_leaves_a_host_that_is_known_as_busy(vm, hosts):
    hosts.make("north")
    done = vm.python(script(f"""
        with pvm.Executor(1, hosts=["localhost memfree={nearly_all_memory()}", "north"]) as pool:
            print(pool.submit(where).result(), pool.options(cpus=1).submit(where).result())
    """))
    assert done.out == "north north\n"


@pytest.mark.full
def test_a_threshold_that_cannot_be_met_is_refused(vm):
    done = vm.python(script('pvm.Executor(hosts=["localhost memfree=900T"])'), status=1)
    assert "so 900 TiB can never be free" in done.err


@pytest.mark.full
@pytest.mark.parametrize("use", ["pvm.Executor(1, gpus=1)", "pvm.Executor(1).options(gpus=1)",
                                 "pvm.Executor(1).options(host=['north', 'south'])"])
def test_a_lone_worker_leaves_a_busy_host(vm, hosts, use):
    Colleague(hosts.make("north"), load=9)
    Colleague(hosts.make("south"))
    vm.start().sh("pvm add north load=4 gpus=1; pvm add south load=4 gpus=1")
    assert vm.python(script(f"print({use}.submit(where).result())")).out.startswith("south")


@pytest.mark.parametrize("use", [
    "pvm.Executor(gpus=1).map(where, range(9))",
    *(pytest.param(each, marks=pytest.mark.full) for each in (
        "pvm.Executor(1, gpus=1).map(where, range(9))",
        "pvm.Executor().options(gpus=1).map(where, range(9))",
        "[pvm.ActorOptions(gpus=1).actor(Model).where().result()]"))])
def test_calls_go_to_the_only_gpu_that_is_not_filled(vm, hosts, use):
    Colleague(hosts.make("north"), gpus=1).fill(0)
    Colleague(hosts.make("south"), gpus=2).fill(0)
    vm.start().sh("pvm add north; pvm add south slots=2")
    done = vm.python(script(f"print(*set({use}))"))
    assert done.out == "south1\n" and "south: others fill GPU 0, so no call" in done.err


@pytest.mark.full
@pytest.mark.parametrize("use, words", [
    ("pvm.Executor(gpus=1).submit(where)", "others fill GPU 0"),
    ("pvm.Executor(1).options(gpus=1).submit(where)", "others fill GPU 0"),
    ("pvm.ActorOptions(host='north', memory='1G').actor(Model).where()", "and 1 GiB are needed")])
def test_calls_start_with_a_warning_if_no_host_has_room(vm, hosts, use, words):
    Colleague(hosts.make("north"), gpus=1, free_mib=300).fill(0)
    vm.start().sh("pvm add north")
    done = vm.python(script(f"print({use}.result())"))
    assert done.out.startswith("north") and words + "; no host has more room" in done.err


@pytest.mark.full
def test_a_shortage_does_not_leave_the_calls_to_a_broken_host(vm, hosts):
    Colleague(hosts.make("north"), gpus=1).fill(0)
    Colleague(hosts.make("south"), gpus=1)
    vm.start().sh("pvm add north south")
    done = vm.python(script("""
        import io, logging
        logging.basicConfig(stream=(log := io.StringIO()))
        def work(_):
            assert where() == "north0"
        failures = 0
        with pvm.Executor(gpus=1) as pool:
            while failures < 20 and "south gets no calls" not in log.getvalue():
                calls = [pool.submit(work, number) for number in range(40)]
                failures += len([call for call in calls if call.exception()])
        print(failures)
    """))
    assert int(done.out) < 20


@pytest.mark.full
def test_nothing_waits_for_a_gpu_that_an_actor_keeps(vm, hosts):
    Colleague(hosts.make("north"), gpus=2).fill(0)
    vm.start().sh("pvm add north")
    done = vm.python(script("""
        first = pvm.ActorOptions(gpus=1).actor(Model)
        print(first.where().result(), flush=True)
        os.system("pvm run --gpus 1 printenv ::: PVM_GPUS")
        print(pvm.ActorOptions(gpus=1).actor(Model).where().result())
    """))
    assert done.out == "north1\n0\nnorth0\n" and done.err.count("no host has more room") == 2


@pytest.mark.parametrize("options, most", [
    ("", 3), pytest.param("retries=1, retry_on=MemoryError", 0, marks=pytest.mark.full)])
def test_a_gpu_on_which_calls_only_fail_rests_and_a_retry_gets_another(vm, options, most):
    del vm.env["CUDA_VISIBLE_DEVICES"]
    vm.env.update(PVM_HOST_SLOTS="2", PVM_HOST_GPUS="2")
    done = vm.python(script(f"""
        with pvm.Executor(gpus=1) as pool:
            calls = [pool.options({options}).submit(fit, number) for number in range(12)]
            print(len([call for call in calls if call.exception()]))
            assert all(call.exception() for call in [pool.submit(int, "x") for _ in range(20)])
    """))
    assert int(done.out) <= most
    assert int(done.out) < 3 or "calls only fail on GPU 0, so no call starts there" in done.err

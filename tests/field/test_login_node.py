# SPDX-License-Identifier: BSD-3-Clause
"""An executor whose own computer is a slurm= host, against tests/lib/fakeslurm.sh."""
import pytest

from test_cluster import login, slurm  # noqa: F401

HEAD = """
    import os, pvm
    def where(_=None): return os.getenv("SLURMD_NODENAME", "login")
    class Probe:
        def where(self): return where()
    def start(): open("started on " + where(), "w").close()
"""


@pytest.mark.parametrize("options", ["", pytest.param("2, cpus=1,", marks=pytest.mark.full)])
def test_only_a_bound_call_runs_on_the_login_node(vm, slurm, options):  # noqa: F811
    vm.python(HEAD + f"""
    with pvm.Executor({options} hosts=["local slurm=1"], initializer=start) as ex:
        assert set(ex.map(where, range(20))) == {{"c1"}}
        assert not os.path.exists("started on login")
        here = ex.options(host=pvm.me().host)
        assert here.submit(os.getpid).result() == here.submit(os.getpid).result()
        calls = [pool.submit(where) for _ in range(10) for pool in (ex, here)]
        assert [call.result() for call in calls] == ["c1", "login"] * 10
    """)
    slurm.await_empty()


@pytest.mark.full
def test_the_login_node_does_not_stand_in_for_its_cluster(vm, slurm):  # noqa: F811
    vm.start().add("local slurm=1")
    vm.python(HEAD + """
    with pvm.Executor() as ex:
        assert ex.options(cpus=2).submit(where).result() == "c1"
        pvm.delete_hosts(pvm.hosts()[1].name)
        try:
            raise SystemExit(ex.submit(where).result())
        except pvm.Error as error:
            assert "has left the virtual machine" in str(error)
    """)
    slurm.await_empty()


@pytest.mark.full
def test_a_job_runs_on_the_compute_nodes_too(vm, slurm):  # noqa: F811
    vm.python(HEAD + """
    with pvm.Executor(hosts=["local slurm=1"], job="sweep") as ex:
        assert set(ex.map(where, range(8))) == {"c1"}
    pvm.forget("sweep")
    """)


@pytest.mark.full
def test_a_laptop_beside_a_cluster_works(vm, login):  # noqa: F811
    login.fill()
    vm.python(HEAD + """
    with pvm.Executor(hosts=["gate slurm=1"]) as ex:
        assert ex.submit(lambda: pvm.me().host).result() == pvm.me().host
    """)


@pytest.mark.full
def test_inside_a_slurm_job_its_own_computer_works(vm, slurm):  # noqa: F811
    slurm.fill()
    vm.start().add("local slurm=1")
    vm.python(HEAD + """
    os.environ["SLURM_JOB_ID"] = "7"
    with pvm.Executor() as ex:
        assert ex.submit(where).result() == "login"
    """)


@pytest.mark.full
def test_actors_prefer_the_cluster_and_leave_an_allocation_for_calls(vm, slurm):  # noqa: F811
    done = vm.python(HEAD + """
    with pvm.Executor(hosts=["local slurm=2"]) as ex:
        actors = [pvm.actor(Probe, host=host) for host in (None, pvm.me().host, None, None)]
        print(*(actor.where().result()[0] for actor in actors), ex.submit(where).result()[0])
    """)
    assert done.out == "c l l l c\n" and done.err.count("Probe runs on the login node") == 1
    slurm.await_empty()


@pytest.mark.full
def test_an_actor_takes_the_last_allocation_if_the_login_node_is_taken(vm, slurm):  # noqa: F811
    vm.python(HEAD + """
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    pvm.add_hosts("local slurm=1")
    actors = [pvm.ActorOptions(cpus=1).actor(Probe) for _ in range(2)]
    assert [actor.where().result() for actor in actors] == ["login", "c1"]
    """)
    slurm.await_empty()


@pytest.mark.full
def test_only_the_cluster_is_large_enough(vm, login):  # noqa: F811
    vm.start().add("gate slurm=1")
    vm.python(HEAD + """
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    with pvm.ActorOptions(cpus=4).actor(Probe) as actor:
        assert actor.where().result() != "login"
    with pvm.Executor(cpus=4) as ex:
        assert ex.submit(where).result() != "login"
    """)
    login.await_empty()

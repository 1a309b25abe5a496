# SPDX-License-Identifier: BSD-3-Clause
"""joblib and dask on three hosts, which have only the network in common."""
import os

import pytest

import fakessh
import pvmtest
from helpers import need

pytestmark = pytest.mark.full


@pytest.fixture
def apart(box):
    """Scripts get a network of their own. The nodes share only the folder in which calls meet."""
    box.need_own_folders()
    box.fake_nodes(shared=["meeting"])
    box.wrap = fakessh.in_namespaces("n", "PATH=$PATH:/sbin ip link set lo up")
    for folder in "meeting", "tmp", box.view_of("node1", "tmp"), box.view_of("node2", "tmp"):
        os.makedirs(folder)
    box.env.update(TMPDIR=str(box.tmp / "tmp"))
    return box


def test_on_three_hosts_an_array_crosses_the_network_twice(apart):
    need("joblib")
    crossings = apart.python(f"""
        import joblib, numpy, pvm, pvm.joblib, pathlib, time
        def sent():
            return int(pathlib.Path("/proc/net/dev").read_text().split("lo:")[1].split()[0])
        def look(array, index, here=pathlib.Path.cwd() / "meeting"):
            (here / f"on-{{pvm.me().host}}-{{pvm.me()}}").touch()
            while len(list(here.glob("on-*"))) < 4:
                time.sleep(0.01)
            return array[index]
        array = numpy.arange({pvmtest.size(4 << 20, 1 << 27)}.)
        with pvm.Executor(4, hosts=["node1", "node2"]) as ex:
            before = sent()
            with joblib.parallel_backend("pvm", executor=ex):
                values = joblib.Parallel()(joblib.delayed(look)(array, i) for i in range(1000))
            assert values == list(range(1000))
            print((sent() - before) / array.nbytes)
    """)
    assert 2 < float(crossings) < 2.5


def test_dask_shuffles_whole_while_a_host_is_killed(apart):
    need("dask.dataframe")
    assert apart.python("""
        import os, pathlib, time, dask, dask.bag, dask.dataframe, numpy, pandas, pvm
        from pvm import _dask
        def on_all_hosts(part, here=pathlib.Path.cwd() / "meeting"):
            (here / f"on-{pvm.me().host}").touch()
            while len(list(here.glob("on-*"))) < 3:
                time.sleep(0.01)
            return part
        def kill_node1(store, data, append=_dask.Store.append, appends=[]):
            append(store, data)
            appends.append(data)
            if len(appends) == 5:
                os.kill(daemon_pid, 9)
        _dask.Store.append = kill_node1
        left = pandas.DataFrame({"key": numpy.arange(3000) % 700, "a": range(3000)})
        right = pandas.DataFrame({"key": range(0, 900, 2), "b": range(450)})
        with pvm.Executor(3, hosts=["node1", "node2"]) as ex:
            daemon_pid = pvm._base._session.inquire("host", pvm.hosts()[1].tid)[0]["pid"]
            frame = dask.dataframe.from_pandas(left, 6).map_partitions(on_all_hosts, meta=left[:0])
            merged = frame.merge(dask.dataframe.from_pandas(right, 4), on="key", broadcast=False)
            rows = merged.compute(scheduler=ex).sort_values("a").values.tolist()
            while len(pvm.hosts()) > 2:  # no later call need have gone to node1
                time.sleep(0.01)
            print(rows == left.merge(right).sort_values("a").values.tolist(), len(pvm.hosts()))
            for method in "disk", "tasks":
                groups = dask.bag.range(600, 6).groupby(lambda n: (str(n % 20), None),
                                                        shuffle=method)
                print(sorted(len(group[1]) for group in groups.compute(scheduler=ex)) == [30] * 20)
    """) == "True 2\nTrue\nTrue\n"

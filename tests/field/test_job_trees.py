# SPDX-License-Identifier: BSD-3-Clause
"""The copies of the folder in which jobs run: the disk on which they lie, their room, and the
data that they share."""
import pytest

import signals
from pvmtest import wait_until
from test_cluster import login  # noqa: F401

pytestmark = pytest.mark.seconds(10)

THERE = "-S north --no-local"
RUN = f"pvm run {THERE}"
CLUSTER = "pvm run -S 'gate slurm=2' --no-local"


@pytest.fixture
def cluster(login):  # noqa: F811
    yield
    login.await_released()


@pytest.mark.usefixtures("cluster")
@pytest.mark.parametrize("options, profile, is_in_home", [
    ("", "", False),
    pytest.param("--retries 2", "", True, marks=pytest.mark.full),
    pytest.param("", "export TMPDIR=/dev/shm PVM_TMP=/dev/shm", True, marks=pytest.mark.full)])
def test_a_node_takes_its_own_disk_if_it_can(vm, hosts, options, profile, is_in_home):
    hosts["gate"].as_root(profile)
    assert ("/pvm-work/" in vm.sh(f"{CLUSTER} {options} ::: pwd").out) == is_in_home


@pytest.mark.usefixtures("cluster")
@pytest.mark.parametrize("mib, copies", [(7, 3), pytest.param(11, 5, marks=pytest.mark.full)])
def test_all_nodes_together_take_half_of_a_shared_disk(vm, hosts, mib, copies):
    hosts["gate"].as_root(f"mkdir -p /tmp/small; mount -t tmpfs -o size={mib}m none /tmp/small")
    hosts["gate"].write(".pvmprofile", "export TMPDIR=/tmp/small XDG_STATE_HOME=/tmp/small\n")
    vm.sh("head -c 1M /dev/zero >data")
    done = vm.sh(f"{CLUSTER} --retries 2 'sleep 0.5; pwd # {{}}' ::: {{1..12}}")
    assert len(done.out.split()) == 12 and len(set(done.out.split())) <= copies
    assert "gets no jobs" not in done.err


@pytest.fixture
def north(vm, hosts):
    vm.sh("mkdir -p data/sub; echo ref >data/sub/ref; echo own >own")
    return signals.prepare(vm, hosts.make("north"))


def full(*values):
    return pytest.param(*values, marks=pytest.mark.full)


def inodes_of_mirror(host):
    return {str(path.stat().st_ino) for path in (host.home / ".cache").rglob("*")}


def test_short_jobs_share_few_copies_and_jobs_that_wait_get_theirs(vm, north):
    vm.sh("seq 4000000 >large")
    assert len(set(vm.sh(f"{RUN} -j12 echo {{%}} ::: {{1..12}}").out.split())) < 12
    vm.write("meet", """
        #!/bin/sh
        touch ~/.signals/$1
        until [ -e ~/.signals/a ] && [ -e ~/.signals/b ]; do sleep 0.05; done
        cksum large
    """)
    vm.sh(f"{RUN} -j2 ./meet ::: a b", vm.sh("cksum large").out * 2)


@pytest.mark.parametrize("path", ["data/", full("$PWD/data/../data"), full("'d*/sub/*'"),
                                  full("inner")])
def test_slots_share_read_only_data_with_the_mirror_and_nothing_else(vm, north, path):
    vm.sh("ln -s data/sub inner")
    job = "stat -c %i $(find data -type f) own; ! echo 2>&- >data/sub/ref && echo {} >data/{}.index"
    inodes = vm.sh(f"{RUN} -j2 --read-only {path} '{job}' ::: a b").out.split()
    assert inodes[0] == inodes[2] and set(inodes) & inodes_of_mirror(north) == {inodes[0]}
    vm.sh("cat data/*.index data/sub/ref; test -w data/sub/ref", "a\nb\nref\n")


@pytest.mark.parametrize("line", [
    f"pvm {THERE} --read-only data -np 1 stat -c %i data/sub/ref",
    full(f"pvm {THERE} --same-path --read-only=data -np 1 stat -c %i $PWD/data/sub/ref"),
    full(f"{RUN} --read-only . stat -c %i ::: own"),
    full(f"mv data ..; ln -s ../data .; {RUN} --read-only data/sub stat -c %i ::: data/sub/ref"),
    full(f"{RUN} --detach --read-only data stat -c %i ::: data/sub/ref >&2; pvm runs stat wait >&2;"
         "pvm runs stat fetch")])
def test_other_commands_share_them_too(vm, north, line):
    if "--same-path" in line and not vm.build.is_linux():
        pytest.skip("--same-path needs Linux")
    assert vm.sh(line).out.strip() in inodes_of_mirror(north)


def test_a_pool_shares_them_and_gets_their_edits(vm, north):
    text, inode = vm.python("""
        import pathlib, pvm
        ref = pathlib.Path("data/sub/ref")
        with pvm.Executor(1, hosts=["north"], read_only=ref.parent) as pool:
            there = pool.options(host="north")
            there.submit(ref.read_text).result()
            ref.write_text("edited")
            pool.sync_folder()
            print(there.submit(ref.read_text).result(), there.submit(ref.stat).result().st_ino)
    """).out.split()
    assert text == "edited" and inode in inodes_of_mirror(north)


@pytest.mark.full
def test_trees_on_another_disk_than_the_mirror_share_one_copy(vm, north):
    north.as_root("mkdir -p /tmp/small; mount -t tmpfs -o size=3m none /tmp/small")
    north.write(".pvmprofile", "export TMPDIR=/tmp/small XDG_STATE_HOME=/tmp/small\n")
    vm.sh("head -c 2M /dev/zero >data/large")
    done = vm.sh(f"{RUN} -j4 --read-only data 'stat -c %i data/large # {{}}' ::: 1 2 3 4")
    assert len(set(done.out.split())) == 1 and "little room" not in done.err


@pytest.mark.parametrize("change", ["chmod u+w $0; echo new >$0", full("rm -f $0"),
                                    full("rm -rf data"), full("sed -i s/r/x/ $0"),
                                    full("touch $0")])
def test_a_change_of_read_only_data_fails_and_spoils_no_later_run(vm, north, change):
    vm.write("job", f"#!/bin/sh\nsh -c '{change}' data/sub/ref\n")
    words = "the read-only file data/sub/ref was changed or removed"
    vm.sh(f"{RUN} --read-only data ./job ::: 1", status=1, err=words)
    done = vm.sh(f"pvm {THERE} --read-only data -np 1 ./job", status=None, err=words)
    assert done.status != 0
    vm.sh(f"cat data/sub/ref; {RUN} --read-only data cat ::: data/sub/ref", "ref\nref\n")


@pytest.mark.full
def test_a_job_fails_if_it_has_read_what_another_has_spoiled(vm, north):
    vm.write("job", """
        #!/bin/sh
        await() { until [ -e ~/.signals/$1 ]; do sleep 0.05; done; }
        [ $1 = writer ] || { touch ~/.signals/begun; await written; exec cat data/sub/ref; }
        await begun; chmod u+w data/sub/ref; echo new >data/sub/ref; touch ~/.signals/written
    """)
    vm.sh(f"{RUN} -j2 --read-only data ./job ::: writer reader", status=2)


def test_data_that_no_copy_would_have_are_refused(vm):
    vm.sh("mkdir -p raw/a; echo raw/ >.pvmignore")
    for path, words in ("dta", "there are no"), ("..", "name the parts"), ("raw/a", ".pvmignore"):
        vm.sh(f"pvm run --read-only {path} true ::: 1", status=255, err=words)


@pytest.mark.full
def test_the_advice_names_large_inputs_and_no_results(vm, north):
    if not vm.build.is_linux():
        pytest.skip("only Linux tells which files a job opens")
    vm.sh("mkdir out old case many; truncate -s 70M 'case/big one'; echo >case/settings;"
          "truncate -s 20M out/0 old/0; truncate -s 4M many/{0..9}")
    job = ("-j2 'head -c1 case/* many/0 out/0 >out/{}; cp case/settings own; echo >own || exit;"
           "rm own; touch ~/.signals/{}; "
           "until [ -e ~/.signals/a ] && [ -e ~/.signals/b ]; do sleep 0.05; done' ::: a b")
    advice = "--read-only 'case/big one' --read-only many"
    vm.sh(f"{RUN} --copy-folder {job}", err=f"`pvm run {advice} ...`")
    assert "--read-only" not in vm.sh(f"{RUN} {advice} {job}").err


def test_a_file_in_a_folder_of_basefile_is_not_sent_with_each_job(vm, north):
    """A large file for all jobs is linked. One that came with its job would be a copy."""
    vm.sh("truncate -s 17M data/sub/ref")
    vm.sh(f"{RUN} --copy-folder --basefile data stat -c %h ::: data/sub/ref", "2\n")


@pytest.mark.full
@pytest.mark.usefixtures("login")
def test_a_node_names_the_remains_of_a_crash_and_leaves_them(vm, hosts):
    hosts["gate"].sh("mkdir /tmp/pvm-run.old; cd /tmp/*.old; touch .lock; touch -d '-2 days' .")
    vm.sh(f"{CLUSTER} true ::: 1", err="`rm -r` in a job on that node")
    assert (hosts["gate"].tmp / "pvm-run.old/.lock").exists()


def test_a_run_takes_over_the_links_of_the_last_one_as_far_as_they_are_right(vm, north):
    vm.write("job", "#!/bin/sh\nfind . -type d | sort; grep -r . data own | sort; echo x >new\n")
    vm.sh("mkdir data/many; seq 500 | split -l1 - data/many/")
    vm.sh(f"{RUN} --read-only data ./job ::: 1")
    kept = ".cache/pvm/folders/*/links/0"
    wait_until(lambda: list(north.home.glob(kept)), "the host keeps the links")
    folder, = north.home.glob(kept)
    assert [path.name for path in folder.iterdir()] == ["data"]
    linked_ns = (folder / "data/many/ad").stat().st_ctime_ns
    vm.sh("cd data; rm -r sub many/a[ab]; mkdir many/aa; echo edited | tee sub many/ac many/aa/z")
    wanted = vm.sh("./job; rm new").out
    vm.sh(f"{RUN} --read-only data ./job ::: 1 && cat new", wanted + "x\n")
    wait_until(folder.exists, "the host keeps them again")
    assert (folder / "data/many/ad").stat().st_ctime_ns == linked_ns
    vm.sh(f"{RUN} stat -c %h ::: data/many/ad", "1\n")


@pytest.mark.parametrize("line", [f"{RUN} --read-only data ./job ::: 1",
                                  full(f"{RUN} --read-only data --return new ./job ::: 1"),
                                  full(f"pvm {THERE} --read-only data -np 1 ./job")])
def test_a_result_does_not_inherit_the_mode_of_read_only_data(vm, north, line):
    vm.write("job", "#!/bin/sh\ncp data/sub/ref new; cp -p new own\n")
    vm.sh(f"chmod 600 data/sub/ref; {line}; stat -c %a new own", "600\n600\n")

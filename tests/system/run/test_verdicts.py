# SPDX-License-Identifier: BSD-3-Clause
"""A job gets the user's version of each file and its results reach her, or `pvm run` acts on a bad
verdict (pvm-files(7), "The rule"). Hidden directories in a home are each host's own, so they hold
the gates."""
import json
import pathlib
import tempfile

import pytest

import pvmtest
from computers import write

pytestmark = [pytest.mark.seconds(20)]

AWAY = "pvm run --no-local -k"
SCALE = """
    #!/bin/sh
    echo $(($1 * $(cat ~/data/k))) | tee out.$1
"""
# Job 1 waits at the gate, after it has read the setting.
GATED = """
    #!/bin/sh
    value=$(cat setting)
    if [ $1 = 1 ]; then : >~/.gates/waiting; until [ -e ~/.gates/go ]; do sleep 0.02; done; fi
    echo $value
"""


@pytest.fixture
def north(vm, hosts):
    if not vm.build.is_linux():
        pytest.skip("only Linux has a recorder")
    hosts.make("south").write("data/k", "10\n")
    write(vm.home / "data/k", "10\n")
    vm.write("scale", SCALE)
    host = hosts.make("north")
    host.write("data/k", "1\n")
    (host.home / ".gates").mkdir()
    return host


def results(vm):
    return {path.name: path.read_text() for path in vm.folder.glob("out.*")}


def run_with_edit(vm, host, line, edit):
    child = vm.begin(line)
    pvmtest.wait_until((host.home / ".gates/waiting").exists, "the first job has read its files")
    vm.sh(edit)
    host.write(".gates/go", "")
    return child


def test_a_host_with_a_wrong_file_is_lost(vm, north):
    vm.write("scale", SCALE.replace("echo", "test $(hostname) != north || : >out.north\n    echo"))
    done = vm.sh(f"{AWAY} -S north,south -j 2 ./scale ::: 1 2 3 4 5 6", "10\n20\n30\n40\n50\n60\n")
    assert results(vm) == {f"out.{n}": f"{n}0\n" for n in range(1, 7)}
    assert "south" not in done.err and "failed" not in done.err
    vm.sh("find ~/north -path '*/results/*'", "")


@pytest.mark.parametrize("options", ["", "--quiet", "-u", "--log log", "--results r"])
def test_without_another_host_the_run_fails(vm, north, options):
    done = vm.sh(f"pvm run --no-local -S north {options} ./scale ::: 1 2", "", 255, "data/k")
    assert "north" in done.err and not results(vm)
    north.write("data/k", "10\n")
    resume = "--resume" if options.endswith(("log", " r")) else ""
    vm.sh(f"{AWAY} -S north {options} {resume} ./scale ::: 1 2", err="")
    assert results(vm) == {"out.1": "10\n", "out.2": "20\n"}


def test_old_lines_of_a_hosts_file_do_not_come_back(vm, north):
    line = f'{AWAY} -j1 -S north --return ~/n "echo {{}} >>$HOME/n" :::'
    vm.sh(f"{line} 1 2; {line} 3; cat ~/n", "1\n2\n3\n")
    vm.sh(f"sed -i 3d ~/n; {line} 4", "", 255, "old version")
    vm.sh(f"rm ~/n; {line} 5", "", 255, "Remove it there")
    vm.sh(f"test ! -e ~/n && {line.replace('>>', '>')} 6; cat ~/n", "6\n")


def test_the_remedies_for_results_in_the_home_work(vm, north):
    """The hosts' homes have other paths than hers."""
    (vm.home / "out").mkdir()
    for job, status in ("echo {} >~/total", 1), ("echo {} >~/out/{}", 255):
        done = vm.sh(f"{AWAY} -S north '{job}' ::: 1", "", status, "below your working")
        assert "--return" not in done.err and "--read-only" not in done.err
    job, remedy = '"echo {} >$HOME/out/{}" ::: 1 2 3', "--return ~/'out/*'"
    vm.sh(f"{AWAY} -S north {job}", "", 255, remedy)
    vm.sh(f"{AWAY} -S north,south {remedy} {job} && cat ~/out/*", "1\n2\n3\n")
    vm.sh(f'{AWAY} -S north "echo {{}} >$HOME/out/new" ::: 1', "", 1, "--return ~/out/new")
    done = vm.sh(f'{AWAY} -S north "echo {{}} >>$HOME/out/log" ::: 1', "", 1, "below your working")
    assert "--return" not in done.err


def test_python_takes_data_in_the_home_as_its_messages_name_them(vm, north):
    assert vm.python("""
        import os, pvm
        read = lambda: open(os.path.expanduser("~/more")).read()
        with open(os.path.expanduser("~/more"), "w") as file:
            file.write("5")
        with pvm.Executor(1, hosts=["north"], read_only=["~/more"]) as pool:
            print(pool.options(host="north").submit(read).result())
    """).out == "5\n"


def test_the_users_computer_takes_the_jobs_that_need_her_files(vm, hosts):
    hosts.make("bare")
    write(vm.home / "data/k", "10\n")
    vm.write("scale", SCALE)
    vm.sh("pvm add bare >&2; pvm run -k -j 1 ./scale ::: $(seq 9)",
          "".join(f"{n}0\n" for n in range(1, 10)))


@pytest.mark.parametrize("waiver", ["--per-host '*'", "--per-host ~/data", "--per-host '~/data/*'"])
def test_per_host_waives_the_rule(vm, north, waiver):
    vm.sh(f"{AWAY} -S north {waiver} ./scale ::: 2", "2\n", err="")


def test_nonall_and_workdir_mean_the_hosts_own_files(vm, north):
    vm.sh("pvm run --nonall -S north --shell 'cat ~/data/k'", "1\n", err="")
    vm.sh(f"{AWAY} -S north --workdir {north.home}/data cat ::: k", "1\n", err="")


def test_only_a_run_with_other_computers_is_watched(vm, north):
    show = "--once --shell 'echo ${PVMFOLDEROPENS:+watched}'"
    vm.sh(f"pvm run {show}", "\n")
    vm.sh(f"{AWAY} -S north {show}", "watched\n")
    vm.sh(f"{AWAY} -S north --per-host '*' {show}", "\n")
    vm.sh("pvm add north >&2")
    vm.sh("pvm run -j 1 --shell 'echo ${PVMFOLDEROPENS:+watched} #' ::: $(seq 9)", 9 * "watched\n")


@pytest.mark.parametrize("inner", ["run --once echo 1", "-np 1 echo 1"])
def test_a_job_may_start_pvm_itself(vm, north, inner):
    vm.sh(f"{AWAY} -S north --once --shell 'pvm {inner}'", "1\n")


def test_the_verdict_does_not_wait_for_a_long_job(vm, north):
    vm.sh(f"{AWAY} -S north --once --shell 'k=$(cat ~/data/k); sleep 3600'", "", 255, "data/k")


def test_a_job_whose_output_is_printed_cannot_run_again(vm, north):
    vm.write("late", """
        #!/bin/sh
        echo early
        until [ -e ~/.gates/go ]; do sleep 0.02; done
        cat ~/data/k
    """)
    child = vm.begin("pvm run --no-local -S north -u --once ./late >printed")
    pvmtest.wait_until(lambda: (vm.folder / "printed").exists() and vm.read("printed"), "a line")
    north.write(".gates/go", "")
    assert "data/k" in vm.end(child, status=1, err="its output is already printed").err


def test_a_copy_of_n_cannot_run_again(vm, north):
    vm.sh("pvm run -n 1 --no-local -S north ./scale 1", status=255, err="data/k")


def test_a_result_that_stays_on_the_host_fails_each_job_and_is_not_logged(vm, north):
    vm.write("job", "#!/bin/sh\necho $1 | tee out.$1; echo $1 >>~/data/total\n")
    line = f"{AWAY} -S north -j 1 --retries 3 --log log"
    done = vm.sh(f"{line} ./job ::: 1 2", "1\n2\n", 2, "data/total")
    assert "--per-host" in done.err and (north.home / "data/total").read_text() == "1\n2\n"
    assert results(vm) == {"out.1": "1\n", "out.2": "2\n"} and "job" not in vm.read("log")[60:]
    vm.sh(f"{line} --resume --quiet ./job ::: 1 2 >printed", status=2, err="data/total")
    vm.sh(f"{line} --resume --per-host ~/data/total ./job ::: 1 2 >>printed; cat printed", "1\n2\n")
    events = vm.sh(f"{AWAY} -S north --json ./job ::: 3", status=1).out.splitlines()
    assert [event for event in map(json.loads, events) if event["event"] == "done"
            and "data/total" in str(event)]


def test_a_result_in_tmp_counts_but_scratch_does_not(vm, north):
    with tempfile.TemporaryDirectory(dir="/tmp") as place:
        vm.sh(f"{AWAY} -S north 'echo {{}} | tee /tmp/scratch >$(mktemp -d)/more' ::: 1")
        pvmtest.give(write(pathlib.Path(place, "a"), "2\n1\n").parent)
        vm.sh(f"{AWAY} -S north 'sort {{}} >{{}}.sorted' ::: {place}/a", "", 1, "a.sorted on north")


def test_a_new_directory_in_tmp_holds_results_unless_the_job_reads_there(vm, north):
    place = f"/tmp/{vm.home.name}.out"
    job = f"mkdir -p {place}{{}}; echo {{}} >{place}{{}}/a"
    vm.sh(f"{AWAY} -S north '{job}; cp {place}{{}}/a {place}{{}}/b' ::: 1", err="")
    vm.sh(f"{AWAY} -S north '{job}' ::: 2", "", 1, f"wrote {place}2/a on north, where it stays")


def test_the_removal_of_a_neighbour_is_reported(vm, north):
    vm.write("../queue/a", "text\n")
    vm.sh(f"{AWAY} -S north gzip ::: ../queue/a", "", 1, "removed ../queue/a")


def test_python_does_not_miss_a_module_silently(vm, north):
    vm.write("main.py",
             "try:\n    from helper import K\nexcept ImportError:\n    K = 0\nprint(K)\n")
    line = f"{AWAY} -S north --basefile main.py --once python3 main.py"
    vm.sh(line, "0\n")
    vm.write("helper.py", "K = 1\n")
    vm.sh(line, "", 255, "looked for your helper.py")


def test_return_may_name_a_file_of_the_last_run(vm, north):
    for text in "first\n", "second\n":
        vm.write("a", text)
        vm.sh(f"{AWAY} -S north --trc {{}}.out cp {{}} {{}}.out ::: a; cat a.out", text)


def test_return_does_not_take_an_old_file_of_the_host(vm, north):
    north.write("work/a.out", "old\n")
    line = f"{AWAY} -S north --workdir {north.home}/work --return {{}}.out"
    vm.sh(f"{line} true ::: a", status=1, err="has not written a.out")
    vm.sh(f"{line} --shell 'test -s {{}}.out || echo new >{{}}.out' ::: a")
    vm.sh(f"{line} --per-host '*.out' true ::: a; cat a.out", "old\n")


# ---- changes during a run ----

@pytest.mark.parametrize("edit, later", [
    ("echo new >setting", "new"), ("echo new >new; mv new setting", "new"), ("rm setting", ""),
    ("echo more >>notes; echo new >other; touch setting", "old"),
    ("sed 's/echo/echo next/' job >new; chmod +x new; mv new job", "old")])
def test_a_job_sees_the_edits_before_its_start(vm, north, edit, later):
    vm.write("job", GATED)
    vm.write("setting", "old\n")
    vm.write("notes", "some\n")
    child = run_with_edit(vm, north, f"{AWAY} -S north -j 1 ./job ::: 1 2 3", edit)
    assert "pvm" not in vm.end(child, f"old\n{later}\n{later}\n").err


def test_a_job_runs_again_if_it_is_the_first_to_use_an_edited_file(vm, north):
    vm.write("job", GATED.replace("cat setting", "test $1 = 1 || cat setting"))
    vm.write("setting", "old\n")
    child = run_with_edit(vm, north, f"{AWAY} -S north -j 1 ./job ::: 1 2 3", "echo new >setting")
    vm.end(child, "\nnew\nnew\n", err="")


def test_a_listing_shows_a_new_file_but_no_result(vm, north):
    vm.write("job", GATED.replace("cat setting", "echo part.*; : >part.job$1"))
    vm.write("part.1", "")
    child = run_with_edit(vm, north, f"{AWAY} -S north -j 1 ./job ::: 1 2 3", ": >part.2")
    vm.end(child, "part.1\n" + 2 * "part.1 part.2\n", err="")


@pytest.mark.parametrize("look, size, first, later", [
    ("echo in/*", "0", "in/a", "in/a in/b"), ("cat in/*/value | xargs", "0", "1", "1 2"),
    ("cat in/*/v* | xargs", "2M", "1", "1 2")])
def test_a_listing_shows_a_new_directory_but_none_of_results(vm, north, look, size, first, later):
    vm.write("job", GATED.replace("cat setting", f"{look}; mkdir in/job$1; : >in/job$1/out"))
    vm.write("in/a/value", "1\n")
    vm.write("../b/value", "2\n")
    vm.sh(f"truncate -s {size} ../b/padding")
    child = run_with_edit(vm, north, f"{AWAY} -S north -j 1 ./job ::: 1 2 3", "mv ../b in")
    vm.end(child, f"{first}\n{later}\n{later}\n", err="")


def test_a_basefile_directory_that_is_sent_again_lacks_what_was_removed(vm, north):
    vm.sh("mkdir -p ref/old; touch ref/a ref/b ref/old/c")
    vm.sh(f"{AWAY} -S north --detach --name r --basefile ref 'ls ref >out.{{}}; "
          "until [ {} != 1 -o -e ~/.gates/go ]; do : >~/.gates/waiting; sleep 0.02; done' ::: 1")
    pvmtest.wait_until((north.home / ".gates/waiting").exists, "the first job")
    vm.sh("rm -r ref/a ref/old; pvm runs r add 2", err="ref has changed")
    north.write(".gates/go", "")
    vm.sh("pvm runs r wait >&2; pvm runs r fetch; cat out.1 out.2", "a\nb\nold\nb\n")


def test_concurrent_runs_do_not_disturb_each_other(vm, north):
    vm.write("job", GATED)
    vm.write("setting", "old\n")
    vm.write("out.1", "earlier\n")
    vm.sh("pvm add north south >&2")
    other = "pvm run --only-hosts -S south -j 1 ./scale ::: 1 2"
    child = run_with_edit(vm, north, "pvm run --only-hosts -S north -k -j 1 ./job ::: 1 2", other)
    vm.end(child, "old\nold\n", err="")


# ---- the end of a job, and its next attempt ----

def test_a_job_that_leaves_a_process_behind_fails(vm):
    job = "--once --shell '(sleep 3600; echo late) & echo early'"
    vm.sh(f"pvm run --linger 0.05 {job}", "early\n", 1, "--linger 0")
    vm.sh(f"pvm run --linger 0 {job}", "early\n", err="")


def test_a_retry_on_another_host_does_no_step_twice(vm, north):
    vm.write("job", """
        #!/bin/sh
        if [ ! -e first.done ]; then echo first >>steps; : >first.done; fi
        test $PVM_ATTEMPT = 2 && echo second >>steps
    """)
    vm.sh("pvm add north south >&2")
    vm.sh(f"{AWAY} -j 1 --retries 2 --once ./job; cat steps", "first\nsecond\n")

# SPDX-License-Identifier: BSD-3-Clause
"""A job that skips an output which exists must not take a failed attempt's file for a result."""
import re

import pytest

import pvmtest
import signals

pytestmark = pytest.mark.seconds(8)

WAYS = pvmtest.size([""], ["", "--detach"])
full = pytest.mark.full


@pytest.fixture(autouse=True)
def north(vm, hosts):
    return signals.prepare(vm, hosts.make("north"))


def run(vm, way, words, status=0):
    end = " && pvm runs a wait >&2; s=$?; pvm runs a remove --force &>~/said; exit $s" * bool(way)
    return vm.sh(f"pvm run -j1 --name a {way} {words}{end}", status=status).err


def write_job(vm, north, broken_home, failure):
    """Each host gets a job, since the first ones wait for each other."""
    vm.write("job", f"""#!/bin/sh
        : >~/.signals/came; until [ -e ~/.signals/go ]; do sleep .02; done
        [ ! -e $1 ] || exit 0
        [ $HOME != {broken_home} ] || {{ {failure}; exit; }}
        echo whole >$1""")
    return vm.begin(f"until [ -e ~/.signals/came -a -e {north.home}/.signals/came ]; do "
                    f"sleep .02; done; touch ~/.signals/go {north.home}/.signals/go")


def home_of(vm, north, host):
    return vm.home if host == ":" else north.sh("echo $HOME").out.strip()


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("status", pvmtest.size([1], [1, 127]))
def test_no_trial_sees_the_files_of_a_failure(vm, way, status):
    vm.start().add("local")
    vm.write("job", f"""#!/bin/sh\necho $1 >>~/.signals/starts; [ ! -e $1 ] || exit 0; echo >$1
        case $1 in bad*) exit {status}; esac; sleep .1""")
    run(vm, way, "./job ::: 1 2 3 bad{1..6} 4 5 6", 6)
    vm.sh("sort ~/.signals/starts | uniq -d", "")


@pytest.mark.parametrize("way", WAYS)
def test_the_failures_of_a_copy_are_repeated_and_named(vm, north, way):
    vm.write("job", f"""#!/bin/sh\n[ ! -e $1.out ] || exit 0
        [ $HOME = {vm.home} ] || {{ echo half >$1.out; : >~/.signals/$1
            printf "no package\\nhalted\\n\\n" >&2; exit 1; }}
        until [ -e {north.home}/.signals/6 ]; do sleep .02; done; echo whole >$1.out""")
    said = run(vm, way, "-S :,north ./job ::: {1..6}")
    vm.sh("cat ?.out*", "whole\n" * 6)
    assert "it said: no package | halted" in said
    assert way or re.search(r"its failed jobs run again \(jobs \d, \d", said)


@full
@pytest.mark.parametrize("row, status", [("", 0), ("echo $1 >>table;", 5)])
def test_a_missing_program_is_repeated_in_a_shared_folder_if_no_file_has_changed(vm, row, status):
    vm.start().add("local")
    vm.write("job", f"""#!/bin/sh
        if [ $PARALLEL_SSHHOST != : ]; then
            until [ -e other ]; do sleep .02; done; {row} : >~/.signals/$1; exec absent
        fi
        exec 3>other; until [ -e ~/.signals/6 ]; do sleep .02; done; {row} echo $1""")
    said = vm.sh("echo 0 >table; sleep .1; pvm run -kj1 ./job ::: {1..6}", status=status).err
    assert ("runs again" in said) == (status == 0)
    vm.sh("sort table | uniq -d", "")


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("host", pvmtest.size(["north"], ["north", ":"]))
@pytest.mark.parametrize("failure", ["echo head >$1; absent", "false >$1"])
def test_a_retry_inherits_no_remains_of_a_broken_host(vm, north, way, host, failure):
    gate = write_job(vm, north, home_of(vm, north, host), failure)
    assert "have not changed" not in run(vm, way, "-S :,north --retries 2 ./job {}.out ::: a b")
    vm.end(gate)
    vm.sh("cat ?.out" + "*" * ("false" in failure), "whole\n" * 2)


@full
@pytest.mark.parametrize("way", WAYS)
def test_a_returned_file_is_not_called_that_of_a_failed_attempt_here(vm, north, way):
    gate = write_job(vm, north, vm.home, "until [ -e ?.out ]; do sleep .02; done; false >$1")
    assert "have not changed" not in run(vm, way, "-S :,north --retries 2 ./job {}.out ::: a b")
    vm.end(gate)
    vm.sh("cat ?.out*", "whole\n" * 2)


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("host", pvmtest.size(["north"], ["north", ":"]))
def test_the_last_line_names_a_file_that_a_retry_has_left_unchanged(vm, north, way, host):
    gate = write_job(vm, north, home_of(vm, north, host), "! echo half >$1")
    said = run(vm, way, "-S :,north --retries 2 ./job {}.out ::: a b")
    vm.end(gate)
    half, = vm.sh("grep -l half ?.out").out.split()
    assert f"have not changed {half}," in said.splitlines()[-1]


@pytest.mark.parametrize("way", WAYS)
def test_a_failed_jobs_file_exists_once_and_the_last_line_tells_of_the_old_one(vm, way):
    vm.write("a", "hers\n")
    said = run(vm, way, "--no-local -S north 'echo new >{}; exit 10' ::: a b", 2)
    vm.sh("grep . *", "a:new\nb:new\n")
    kept, = re.findall(r"kept as (\S+/a)", said if way else said.splitlines()[-1])
    assert vm.read(kept) == "hers\n"


@full
@pytest.mark.parametrize("failure", ["exec absent >$out", "echo half >$out; exec absent"])
def test_no_repetition_finds_a_file_of_any_name(vm, failure):
    vm.start().add("local")
    vm.write("job", """#!/bin/sh\nout=$(echo $1 | tr a-f u-z); [ ! -e $out ] || exit 0
        [ $PARALLEL_SSHHOST = : ] || { : >~/.signals/came; %s; }
        until [ -e ~/.signals/came ]; do sleep .02; done; echo whole >$out""" % failure)
    failed = vm.sh("pvm run -j1 ./job ::: {a..f}", status=None).status
    vm.sh("grep -L whole ? | wc -l", f"{failed}\n")


@full
@pytest.mark.parametrize("log", ["/tmp/log", "~/.signals/log"])
def test_a_log_on_the_broken_hosts_own_disk_prevents_no_repetition(vm, north, log):
    vm.write("job", f"""#!/bin/sh\n[ $HOME = {vm.home} ] || {{ : >$2 >~/.signals/$1; exec absent; }}
        until [ -e {north.home}/.signals/6 ]; do sleep .02; done; echo whole >$1""")
    run(vm, "", f"-S :,north './job {{}} {log}' ::: {{1..6}}")
    vm.sh("cat ?", "whole\n" * 6)


@full
def test_a_checkpoint_comes_with_its_folders(vm):
    vm.write("job", """#!/bin/sh
        [ -e $1.saved ] || { mkdir $1; : >$1/log; echo >$1.saved; exit 1; }; echo whole >$1/out""")
    run(vm, "", "-S :,north --retries 2 ./job ::: a b c d")
    vm.sh("cat ?/out", "whole\n" * 4)


@full
def test_the_folder_of_an_empty_file_is_withheld_with_it(vm, north):
    gate = write_job(vm, north, home_of(vm, north, "north"), "mkdir $1; false >$1/table")
    run(vm, "", "-S :,north --retries 2 ./job ::: a b")
    vm.end(gate)
    vm.sh("cat a b", "whole\n" * 2)


@full
@pytest.mark.parametrize("way", WAYS)
def test_a_withheld_stamp_beside_a_checkpoint_needs_no_message(vm, north, way):
    gate = write_job(vm, north, home_of(vm, north, "north"), "echo >state; false >stamp")
    assert "empty files" not in run(vm, way, "-S :,north --retries 2 ./job ::: a b")
    vm.end(gate)


@full
@pytest.mark.parametrize("options", ["", "--retries 2"])
def test_only_the_other_host_has_the_tool(vm, north, options):
    north.write("tool", "#!/bin/sh\necho whole; sleep .1")
    vm.write("job", "#!/bin/sh\n[ -e $1.out ] || ~/tool >$1.out")
    run(vm, "", f"-S :,north {options} ./job ::: {{1..6}}")
    vm.sh("grep -c . *.out* | cut -d: -f2", "1\n" * 6)


@full
def test_no_trial_follows_a_failure_that_has_written_outside_its_tree(vm):
    vm.start().add("local")
    vm.write("job", """#!/bin/sh\n[ ! -e $1/$2 ] || exit 0; echo >$1/$2
        [ $2 != wait ] || until [ -e $1/bad4 ]; do sleep .02; done; [ $2 = wait ]""")
    vm.sh("mkdir ~/out")
    run(vm, "", "--workdir ... ./job ~/out ::: wait bad{1..4}", 4)


@full
def test_the_files_of_a_neighbour_are_not_called_those_of_a_failed_attempt(vm, north):
    gate = write_job(vm, north, vm.home, ": >other.err; ! echo half | tee other.out >$1")
    said = run(vm, "", "-j2 -S :,north --retries 2 ./job {}.out ::: a b c d")
    vm.end(gate)
    assert not re.search(r"(such as|not changed) [^;]*other", said) and "not changed" in said

# SPDX-License-Identifier: BSD-3-Clause
"""Edits, failures and full disks, in the cases that test_histories.py does not draw."""
import re
import shlex
import sys

import pytest

import fakessh
import pvmtest
import signals

pytestmark = pytest.mark.seconds(20)

RUN = "pvm run -j1 --no-local -S north"
GATE = ": >~/.signals/came; until [ -e ~/.signals/go ]; do sleep .02; done"
STEPS = """
    #!/bin/sh
    echo step >>$1.state
    [ $(wc -l <$1.state) -ge 3 ]
"""
full = pytest.mark.full


@pytest.fixture(autouse=True)
def north(vm, hosts):
    return signals.prepare(vm, hosts.make("north"))


def with_edit(vm, north, command, edit):
    """The edit comes while the first job on north waits at the GATE."""
    end = " && pvm runs a wait && pvm runs a remove --force" * ("--detach" in command)
    return vm.sh(f"""{command} & until [ -e {north.home}/.signals/came ]; do sleep .02; done
        {edit}; touch ~/.signals/go {north.home}/.signals/go; wait $!{end}""")


@pytest.mark.parametrize("options, edit", [
    ("", "echo new >settings"), ("--basefile settings", "echo new >settings"),
    pytest.param("", "echo new >s; mv s settings", marks=full)])
def test_after_an_edit_no_host_goes_on_with_the_old_file(vm, north, options, edit):
    vm.write("job", f"#!/bin/sh\n{GATE}; cat settings >$1.out; :")
    vm.sh("echo old | tee settings {1..20}.out")
    with_edit(vm, north, f"pvm run -j1 -S north,: {options} ./job ::: {{1..20}}", edit)
    vm.sh("cat {3..20}.out | sort -u", "new\n")


def test_an_edited_input_reaches_the_other_jobs_that_read_it(vm, north):
    vm.write("job", f"#!/bin/sh\n{GATE}; cat $1 b")
    done = with_edit(vm, north, f"touch a b c; {RUN} --delay 0.001 ./job ::: a b c", "echo new >b")
    assert done.out == 3 * "new\n"


@full
def test_a_link_has_its_time_in_the_copy(vm):
    vm.sh("touch a; ln -s a near; ln -s $PWD/a whole; touch -hd @86400 near whole")
    vm.sh(f"{RUN} stat -c %Y ::: near whole", "86400\n" * 2)


@pytest.mark.parametrize("way", pvmtest.size([""], ["", "--detach --name a"]))
def test_a_late_host_gets_a_new_file(vm, way):
    """The jobs here wait, and an attached run cannot know that the first has not written it."""
    vm.write("job", f"""#!/bin/sh\n[ $HOME = {vm.home} ] || exec cp more seen
        : >~/.signals/came
        until [ -e seen ] || grep -q "waits.* more" ~/said$1; do sleep .02; done""")
    end = "; pvm runs a wait; pvm runs a remove --force" * bool(way)
    vm.sh(f"""set -e; touch ~/said{{2,3}}; pvm run -j1 {way} ./job ::: 1 2 3 2>~/said1 &
        until [ -e ~/.signals/came ]; do sleep .02; done; {"wait $!;" * bool(way)}
        echo 2 >more; pvm add north; wait $!{end}""")
    assert vm.read("seen") == "2\n"


def test_a_late_host_gets_the_new_file_that_an_edit_names(vm):
    vm.write("job", f"#!/bin/sh\n. ./settings; [ $1 = 2 ] || {{ {GATE}; }}; echo $v >$1.out")
    vm.sh("""echo v=1 >settings; pvm run -j1 ./job ::: 1 2 &
        until [ -e ~/.signals/came ]; do sleep .02; done
        echo v=2 >more; sed -i '$a. ./more' settings; pvm add north >&2
        until [ -e 2.out ]; do sleep .02; done; : >~/.signals/go; wait $!; cat ?.out""", "1\n2\n")


@pytest.mark.parametrize("way", pvmtest.size([""], ["", "--detach --name a"]))
def test_a_file_that_keeps_changing_is_in_the_copy(vm, way):
    end = " && pvm runs a wait && pvm runs a remove" * bool(way)
    vm.write("job", "#!/bin/sh\nhead -1 series >$1")
    vm.sh(f"""echo first >series; while sleep .001; do echo more; done >>series &
        trap 'kill $!' EXIT; {RUN} {way} ./job ::: out{end}""")
    assert vm.read("out") == "first\n"


def test_a_grown_directory_fails_the_jobs_that_need_more_than_they_name(vm):
    vm.write("job", "#!/bin/sh\ncat settings >$1; :")
    vm.sh(f"echo 7 >settings; {RUN} ./job ::: a; truncate -s 3G movie")
    vm.sh(f"{RUN} ./job ::: a", status=255, err="settings")
    assert vm.read("a") == "7\n"


@full
def test_the_state_of_a_folder_goes_a_month_after_it(vm):
    vm.sh(f"""pvm add north >&2; use() {{ mkdir $1; (cd $1; {RUN} true ::: 1); }}
        state=~/.local/state/pvm/folders
        use stays; use gone; touch -d 2001-01-01 $state/*; use recent; rmdir gone recent; use new
        basename -a $(grep -h . $state/*/origin) | sort""", "new\nrecent\nstays\n")


def test_a_success_takes_a_common_name_from_a_failure(vm):
    vm.sh(f"{RUN} 'echo {{}} >report; [ {{}} = 2 ]' ::: 1 2 3; grep . report*",
          "report:2\nreport.earlier1:1\nreport.failed3:3\n",
          err="is now report.earlier1")


@pytest.mark.parametrize("options", ["", pytest.param("--no-local --basefile job", marks=full),
                                     pytest.param("--no-local --return {}.state", marks=full)])
def test_retries_find_their_checkpoint(vm, options):
    vm.write("job", STEPS)
    vm.sh(f"pvm run -j1 -S north {options} --retries 3 ./job ::: a b && ls && cat *.state",
          "a.state\nb.state\njob\n" + "step\n" * 6)


@pytest.mark.parametrize("needs", ["", pytest.param("--cpus 1", marks=pytest.mark.full)])
def test_the_retries_of_a_detached_run_go_back_and_forth(vm, needs):
    vm.write("job", """
        #!/bin/sh -e
        echo $HOME >>hosts; mv $PVM_ATTEMPT.dump $((PVM_ATTEMPT + 1)).dump
        until [ -e ~/.signals/go -o $PVM_ATTEMPT != 1 ]; do sleep .02; done
        ls *.dump >>seen; [ $PVM_ATTEMPT = 4 ]
    """)
    vm.write("1.dump", "")
    done = vm.sh(f"pvm run -j1 {needs} -S north --detach --name a --retries 4 ./job ::: a")
    assert done.out.splitlines()[1].startswith("pvm runs a [follow | wait")
    vm.sh("""set -e; touch ~/.signals/go ~/north/home/.signals/go
        pvm runs a wait; pvm runs a remove >&2
        echo * $(cat seen) $(uniq hosts | wc -l)""",
          "5.dump hosts job seen 2.dump 3.dump 4.dump 5.dump 4\n")


def test_a_second_run_finds_its_checkpoint_without_a_copy(vm):
    vm.write("job", STEPS)
    line = f"{RUN} --basefile job --return {{}}.state ./job ::: a"
    vm.sh(f"{line} || {line} || {line}")


def test_a_success_from_a_checkpoint_blames_no_host(vm):
    done = vm.sh("pvm run -j3 -S :,north --retries 2 '[ -e {} ] || ! echo >{}' ::: {1..12}")
    assert "gets no jobs" not in done.err


def test_no_attempt_gets_the_checkpoint_of_another_job(vm):
    vm.write("job", "#!/bin/sh\n[ -e state ] || echo $1 >state; cat state; [ $PVM_ATTEMPT = 2 ]")
    vm.sh(f"{RUN} -kj2 --retries 2 ./job ::: a b", "a\nb\n")


def test_a_retried_job_of_an_attached_run_finds_its_checkpoint(vm, north):
    vm.write("job", f"#!/bin/sh\n[ $1 = 1 ] || {{ {GATE}; exit; }}; [ -e state ] || ! : >state")
    with_edit(vm, north, f"{RUN} --name a ./job ::: 1 2",
              "until [ -e state ]; do sleep .02; done; pvm runs a retry")
    vm.sh("ls", "job\nstate\n")


def same_as_loop(vm, setup, options, *jobs):
    """Runs the |jobs| in one slot, and compares the folder and the one above with a loop's."""
    words = " ".join(map(shlex.quote, jobs))
    end = " >&2; pvm runs a wait; pvm runs a fetch; pvm runs a remove >&2" * ("--detach" in options)
    show = r"""cd ..; find -name .pvm-replaced -prune -o -type d -print -o -printf '%p %y %n %l\n' |
        sed "s,$PWD,," | sort; grep -r --exclude-dir .pvm-replaced . | sort"""
    loop, run = (vm.sh(f"set -e; mkdir -p {top}/work; cd {top}/work; {setup}; {line}; {show}")
                 for top, line in [("loop", f'for job in {words}; do sh -ec "$job"; done'),
                                   ("run", f"{RUN} {options} sh -ec ::: {words}{end}")])
    assert run.out == loop.out


@pytest.mark.parametrize("options", pvmtest.size([""], ["", "--copy-folder", "--detach --name a"]))
def test_links_that_lead_out_of_the_folder(vm, options):
    same_as_loop(
        vm, """mkdir ../a ../b ../c ../d; echo 1 | tee ../{a,b,c,d}/{f,g} ../{x,y} >/dev/null
        ln -s ../{a,b,c,x,y} "${PWD%/*}/d" .; ln -s ../b twin; ln -s f ../b/near""", options,
        "mkdir new; echo 2 >>a/f; ln -sfn new a; echo 3 >a/h", "echo 2 >>x; sed -i s/1/3/ y",
        "echo 2 >>b/near; cat twin/f; rm b/g; echo 4 >b/h", "rm -r c; mkdir c", "mv d e; cat e/f",
        "cp -P b third")


@pytest.mark.parametrize("use", ["ls $real", "cat $real/b", "cat ../d/?"])
def test_the_files_beside_the_target_of_a_link_are_missed_loudly(vm, use):
    vm.write("job", f"#!/bin/sh\nreal=$(dirname $(realpath a)); {use}; cat a")
    vm.sh("mkdir ../d; echo 1 | tee ../d/a >../d/b; ln -s ../d/a .")
    vm.sh(f"{RUN} ./job ::: 1", "", 255, "north gets no jobs")


def test_targets_of_links_find_each_other_and_the_folder(vm):
    same_as_loop(
        vm, """mkdir -p ../d/e t; echo import b >../d/a.py; echo 'print(1)' >../d/b.py; echo 2 >f
        ln -s ../d/* .; ln -s ../../work/f ../d/e; ln -s ../../d/e t""", "",
        f"{sys.executable} -SB a.py; cat e/f; cp -r t u")


def test_a_retry_finds_a_moved_link_and_a_returned_file_outside(vm):
    vm.write("job", "#!/bin/sh\necho 2 >>../out; cat b ../out || ! mv a b")
    vm.sh(f"""echo 1 >../a; ln -s ../a .
        {RUN} --copy-folder --return ../out --retries 2 ./job ::: 1; readlink b""",
          "1\n2\n2\n../a\n")


@pytest.mark.parametrize("options, target, name", [("--no-local", "d/state", "state"), pytest.param(
    "--detach --name a", "d", "d/state", marks=full), pytest.param(
    "--no-local --same-path", "d/state", "state", marks=full)])
def test_retries_find_their_checkpoint_behind_a_link(vm, options, target, name):
    end = "; pvm runs a wait; pvm runs a remove" * ("--detach" in options)
    vm.write("job", "#!/bin/sh\necho step >>$1; [ $(wc -l <$1) = 5 ]")
    vm.sh(f"""set -e; mkdir ../d; : >../d/state; ln -s ../{target} .
        pvm run -j1 -S north {options} --retries 5 ./job ::: {name}{end}""")
    assert vm.read("../d/state") == "step\n" * 5


def test_the_next_job_finds_links_and_their_targets_as_they_were(vm):
    vm.sh(f"""mkdir ../d; echo 1 | tee ../d/f ../d/g >a; ln -s ../d .; ln a b
        {RUN} --copy-folder --basefile a --basefile b sh -ec ::: \\
        'echo 2 >>d/f; rm d/g; : >d/h; rm d b' 'test -h d; test a -ef b; cat d/*; ls d/'""",
          "1\n1\nf\ng\n")


@pytest.mark.parametrize("options", [
    "--basefile d --basefile c", "--transferfile d --transferfile c --detach --name a"])
def test_hard_links_of_sent_files(vm, options):
    same_as_loop(vm, "mkdir d; echo 1 >c; ln c d/a; ln c d/b", options, "echo 2 >>d/a; cat c d/b")


def on_small_disks(vm, mounts, line, **wanted):
    """The daemons stay outside, so only the run itself sees these mounts."""
    vm.sh("mkdir ~/spool; pvm add north")
    vm.write("../line", f"cd {vm.folder}; export TMPDIR=~/spool; {line}")
    setup = "; ".join(f"mount -t tmpfs -o size=1m none {vm.home / name}" for name in mounts)
    return vm.end(vm.popen([*fakessh.in_namespaces("m", setup), "bash", "line"], cwd=vm.home),
                  **wanted)


def test_a_small_tmp_loses_nothing(vm, north):
    on_small_disks(vm, ["spool"], f"{RUN} 'seq 500000 | tee {{}}' ::: a | cmp - <(seq 500000)")
    vm.sh("seq 500000 | cmp - a && ls -A", "a\n")
    pvmtest.wait_until(lambda: not list(north.home.rglob("pvm-run.*")), "the host keeps nothing")


@pytest.mark.parametrize("mounts", [["project"], ["project", "spool"]])
def test_a_host_keeps_what_cannot_be_stored(vm, north, mounts):
    done = on_small_disks(vm, mounts, f"{RUN} 'seq {{}} >n{{}}' ::: 5 500000 6", status=255)
    place, = re.findall(r"they stay in north:(\S+),", done.err)
    assert "/pvm-work/copies/" in place, "a reboot leaves it"
    north.sh(f"seq 500000 | cmp - {place}/2/n500000 && test ! -e {place}/1")
    assert place in vm.sh("pvm clean -S north").out
    vm.sh("pvm clean --force -S north")
    north.sh(f"test ! -e {place} && test ! -e ~/pvm-work")


@pytest.mark.parametrize("way", ["", "--detach --name a"])
def test_a_good_run_has_few_lines(vm, way):
    vm.write("model.py", "")
    vm.write("job", f"""#!/bin/sh\n{sys.executable} -SEc 'import model'; gzip $1; echo 1 >index
                        mkdir -p env $1; : >env/pyvenv.cfg""")
    done = vm.sh(f"touch a b; {RUN} {way} ./job ::: a b 2>&1")
    assert len(done.out.splitlines()) == 1 and "pycache" not in done.out
    if way:
        assert len(vm.sh("pvm runs a wait 2>&1").out.splitlines()) == 1
        vm.sh("pvm runs a wait 2>&1; pvm runs a remove >&2", "")

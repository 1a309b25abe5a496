# SPDX-License-Identifier: BSD-3-Clause
"""The content of a host's copy of the folder, and its cost for the host."""
import random
import re
import shutil
import sys
import tempfile

import pytest

import pvmtest
import signals

pytestmark = pytest.mark.seconds(20)

RUN = "pvm run -kj1 --no-local -S north"
needs_cc = pytest.mark.skipif(not shutil.which("cc"), reason="no C compiler")


@pytest.fixture(autouse=True)
def north(vm, hosts):
    return signals.prepare(vm, hosts.make("north"))


def test_a_named_file_is_as_it_is_when_its_job_starts(vm):
    vm.sh("mkdir in case; echo old | tee in/1 in/2 case/gone gone config >/dev/null")
    vm.write("prepare", """
        #!/bin/sh
        step() { echo $1; n=$((n + 1)); until [ $(wc -l <~/printed) = $n ]; do sleep .02; done; }
        step in/1
        echo changed >in/2; step in/2
        mkdir new; echo new >new/f; ln -s new link; step link/f
        rm case/gone; echo inside >case/f; step case
        rm gone; echo edited >config; step gone
        echo secret >raw; echo raw >.pvmignore; step raw
    """)
    done = vm.sh(f": >~/printed; ./prepare | {RUN} --per-host raw "
                 "'echo $(cat config {} {}/* 2>/dev/null)' >~/printed; cat ~/printed")
    assert done.out == "old old\nold changed\nold new\nold inside\nedited\nedited\n"


def test_a_prepared_file_that_its_job_changes_comes_back(vm, north):
    vm.sh(f"(for i in 1 2; do echo a >$i; echo $i; until rm {north.home}/.signals/done; do "
          f"sleep .02; done; done) | {RUN} 'sed -i s/a/b/ {{}}; : >~/.signals/done'")
    assert vm.sh("ls; cat 1 2").out == "1\n2\nb\nb\n"


def test_a_prepared_folder_is_renewed_after_a_job_has_changed_it(vm):
    done = vm.sh("mkdir c; echo 1 >c/in; (echo c; until grep -q used c/in; do sleep .02; done;"
                 f"echo 2 >c/in; echo c) | {RUN} 'cd {{}}; cat in; echo used >>in'")
    assert done.out == "1\n2\n"


def test_a_changed_file_that_no_job_names_reaches_the_next_job(vm, north):
    done = vm.sh(f"echo old >in; (echo 1; until [ -e {north.home}/.signals/done ]; do "
                 f"sleep .02; done; echo newer >in; echo 2) | {RUN} "
                 "sh -c 'cat i?; : >~/.signals/done' >out")
    assert (vm.read("out"), done.err) == ("old\nnewer\n", "")


def test_no_host_gets_what_a_local_job_is_writing(vm):
    vm.write("job", """
        #!/bin/sh
        test $1 = 1 || { ls; : >seen; exit; }
        echo half >index; pvm add north >&2
        until [ -e seen ]; do echo more >>index; sleep .02; done
    """)
    done = vm.sh("pvm run -j1 --per-host index ./job ::: 1 2")
    assert done.out == "job\n"


def test_add_keeps_the_copy_beside_large_results(vm):
    vm.sh(f"echo 10 >factor; {RUN} --detach --name a 'cat factor >{{}}' ::: 1 && pvm runs a wait")
    vm.sh("truncate -s 3G large; echo 20 >factor; pvm runs a add 2 && pvm runs a wait")
    assert vm.read("2") == "20\n"
    vm.sh("truncate -s 3G factor; pvm runs a add 3 && pvm runs a wait", status=255, err="factor")
    vm.sh("pvm runs a remove --force")


@pytest.mark.full
def test_add_sends_results_that_take_longer_than_a_controller_lingers(vm):
    vm.sh(f"{RUN} --detach --name a 'head -c 60M /dev/zero >{{}}' ::: 1 2 3 && pvm runs a wait")
    vm.sh("pvm runs a add 4 && pvm runs a wait && test -s 4 && pvm runs a remove")


def test_a_change_through_a_map_comes_back_from_a_tmpfs(vm, north):
    north.as_root("mkdir -p /tmp/ram; mount -t tmpfs none /tmp/ram")
    north.write(".pvmprofile", "export TMPDIR=/tmp/ram XDG_STATE_HOME=/tmp/ram\n")
    vm.write("upper.py", """
        import mmap, sys
        with open(sys.argv[1], "r+b") as file, mmap.mmap(file.fileno(), 0) as data:
            data[:] = data[:].upper()
    """)
    vm.sh(f"echo a >a; echo b >b; {RUN} {sys.executable} upper.py ::: a")
    vm.sh(f"{RUN} --basefile upper.py --transfer {sys.executable} upper.py ::: b")
    assert vm.sh("cat a b").out == "A\nB\n"


def test_copies_take_at_most_half_the_room(vm, north):
    north.as_root("mkdir -p /tmp/small; mount -t tmpfs -o size=9m none /tmp/small")
    north.write(".pvmprofile", "export TMPDIR=/tmp/small XDG_STATE_HOME=/tmp/small\n")
    vm.sh("head -c 2M /dev/zero >data")
    done = vm.sh("pvm run -j8 --no-local -S north 'echo {%}' ::: {1..8}")
    assert "runs only 2 jobs at a time" in done.err
    assert len(done.out.split()) == 8 and set(done.out.split()) <= {"1", "2"}


@pytest.mark.full
def test_copies_lie_in_the_first_place_that_outlasts_a_reboot_and_has_room(vm, north):
    with tempfile.TemporaryDirectory(dir="/var/tmp") as disk:
        pvmtest.give(disk)
        vm.sh(f"cd {disk}; mkdir pvm-run.old; cd *; touch .lock .pvm-made; touch -d '-2 days' .")
        north.write(".pvmprofile", f"export TMPDIR={disk}\n")
        done = vm.sh(f"{RUN} ::: pwd", err=f"has left files in {disk}/pvm-run.old")
        assert done.out.startswith(f"{disk}/pvm-run.")
        north.write(".pvmprofile", "export TMPDIR=/dev/shm\n")
        assert "/pvm-work/copies/" in vm.sh(f"{RUN} ::: pwd").out
        north.as_root('mount -t tmpfs -o size=1m,mode=700 none "$HOME/pvm-work"')
        vm.sh(f"{RUN} 'head -c 2M /dev/zero >{{}}' ::: large")
        north.as_root(f"export PVM_TMP={disk}")
        assert vm.sh(f"{RUN} ::: pwd").out.startswith(f"{disk}/pvm-run.")
        vm.sh(f"pvm clean -S north; test ! -e {disk}/pvm-run.old")


@pytest.mark.parametrize("profile", [
    "", pytest.param("export XDG_STATE_HOME=$HOME/.local/state", marks=pytest.mark.full),
    pytest.param(": >$HOME/pvm-work", marks=pytest.mark.full)])
def test_a_filter_for_hidden_paths_keeps_the_files_of_a_copy(vm, north, profile):
    north.write(".pvmprofile", profile + "\n")
    vm.write("job", "#!/bin/sh\nfind $PWD $(realpath b) -type f -not -path '*/.*' | wc -l")
    vm.sh(f"""touch a .hidden ../b; ln -s ../b .; ./job; {RUN} ::: ./job
        pvm --copy-folder --no-local -S north -np 1 ./job""", "3\n" * 3)


@pytest.mark.full
@pytest.mark.skipif(not shutil.which("git"), reason="no Git")
def test_git_in_a_copy_does_not_find_a_repository_of_the_host(vm, north):
    north.sh(f"git init -q; git init -q {vm.home}")
    vm.write("job", "#!/bin/sh\n! git rev-parse --git-dir")
    for option in ["--copy-folder"] + ["--same-path"] * vm.build.is_linux():
        vm.sh(f"{RUN} {option} ::: ./job && pvm {option} --no-local -S north -np 1 ./job", "")


def test_only_what_a_job_has_changed_is_put_back(vm):
    """Without --per-host, the last job gets the new d/f if that has come back by then."""
    vm.sh("mkdir d other; echo 1 | tee a b d/f >other/f")
    done = vm.sh(f"""{RUN} --per-host f 'eval {{}}' ::: 'stat -c %.9Z other/f' 'gzip a' \\
        'cp -a d e; rm -r d; mv e d' 'echo 3 >>d/f; rm b' \\
        'ls . d; cat d/f; stat -c %.9Z other/f'""")
    first, *listing, last = done.out.split()
    assert listing == [".:", "a", "b", "d", "other", "d:", "f", "1"] and first == last
    assert vm.read("d/f") == "1\n3\n", "a folder that was made anew is still watched"


def test_a_retry_gets_hard_links_of_which_it_has_read_one(vm):
    vm.sh("echo 0 >one; ln one two")
    vm.write("job", "#!/bin/sh\necho $PVM_ATTEMPT >>one; cat two >seen; test $PVM_ATTEMPT = 2")
    vm.sh(f"{RUN} --retries 2 ./job ::: x; cat seen", "0\n1\n2\n")


def test_a_copy_on_an_overlay_is_put_back_and_removed(vm, north):
    north.as_root("mkdir -p /tmp/low /tmp/high /tmp/both; mount -t tmpfs none /tmp/low;"
                  "mount -t tmpfs none /tmp/high; mkdir /tmp/high/upper /tmp/high/work;"
                  "mount -t overlay -o lowerdir=/tmp/low,upperdir=/tmp/high/upper,"
                  "workdir=/tmp/high/work,xino=off none /tmp/both || : >/tmp/refused")
    north.write(".pvmprofile", "export TMPDIR=/tmp/both XDG_STATE_HOME=/tmp/both\n")
    vm.start()
    vm.sh("pvm add north")
    if (north.tmp / "refused").exists():
        pytest.skip("no overlay in a user namespace")
    assert vm.sh(f"{RUN} 'mkdir d{{}}; : >d{{}}/f; ls' ::: 1 2").out == "d1\nd2\n"
    assert vm.sh(f"{RUN} --nonall 'ls /tmp/both/pvm/copies'").out == ""


def test_a_loop_of_links_is_sent_once(vm):
    done = vm.sh("mkdir ../store; echo 1 >../store/f; ln -s ~/store data; ln -s ~/store data;"
                 f"{RUN} cat data/{{}} ::: f")
    assert done.out == "1\n"
    vm.sh(f"{RUN} --dry-run cat data/{{}} ::: f", err="(2 files")


LIBRARY = "echo 'int k(void) { return %s; }' | cc -xc - -shared -fPIC -o %s/libk.so"
MAIN = """echo 'int k(void); int main(void) { return k(); }' |
    cc -xc - -o sim -L%s -lk -Wl,-rpath,%s"""


@needs_cc
@pytest.mark.parametrize("folder, run_path", [
    (".", "'$ORIGIN'"), pytest.param(".", "$PWD", marks=pytest.mark.full), ("..", "$HOME")])
def test_a_copy_holds_the_users_bytes_of_a_program(vm, folder, run_path):
    vm.sh(LIBRARY % (7, folder) + " && " + MAIN % (folder, run_path))
    vm.write("rebuild", "#!/bin/sh\n" + LIBRARY % ("'$1'", "."))
    done = vm.sh(f"{RUN} './sim; echo $? {{}}; chmod +x sim; ./sim; echo $?; cksum sim' ::: a")
    assert done.out == "7 a\n7\n" + vm.sh("cksum sim").out
    if folder == ".":
        assert vm.sh(f"{RUN} './rebuild {{}}; ./sim; echo $?' ::: 1 2").out == "1\n2\n"
        vm.write(".pvmignore", "libk.so\n")
        vm.sh(f"{RUN} --per-host libk.so './rebuild {{}}; ./sim; echo $?' ::: 3 4", "3\n4\n")


PARTS = ["a", "b", "ab", "a b", "x.h5", "#c", "!d", "e "]
PATTERNS = ["a", "b", "*", "**", "a*", "*b", "?", "*.h5", "[ab]", "[!a]*", "a b", "\\#c", "\\!d",
            "e\\ ", "x.h?", "***", "[[:alpha:]]"]


@pytest.mark.skipif(not shutil.which("git"), reason="no git")
def test_pvmignore_agrees_with_git(vm):
    draw = random.Random(1)
    for _ in range(60):
        *folders, name = draw.choices(PARTS, k=draw.randint(1, 4))
        try:
            vm.folder.joinpath(*folders).mkdir(parents=True, exist_ok=True)
            vm.folder.joinpath(*folders, name).touch()
        except (FileExistsError, NotADirectoryError):
            pass
    names = sorted(str(path.relative_to(vm.folder)) for path in vm.folder.rglob("*"))
    vm.sh("git init -q .")
    (vm.home / "names").write_text("\0".join(names))
    for _ in range(pvmtest.size(25, 500)):
        lines = ["".join([draw.choice(["", "", "", "!"]), draw.choice(["", "", "/"]),
                          "/".join(draw.choices(PATTERNS, k=draw.randint(1, 3))),
                          draw.choice(["", "", "/", " "])]) for _ in range(draw.randint(1, 4))]
        vm.write(".pvmignore", "\n".join(lines))
        ignored = vm.sh("git -c core.excludesFile=.pvmignore check-ignore -z --stdin <~/names",
                        status=None).out.split("\0")
        listed = vm.sh("pvm run --dry-run -S north true ::: 1").err
        copied = set(re.findall(r"^pvm run:   (.*?)/?$", listed, re.MULTILINE))
        assert copied - {".pvmignore"} == set(names) - set(ignored), lines


def test_the_locale_of_a_login_stays_only_with_no_env(vm, north):
    north.at_login("export LANGUAGE=de")
    vm.env.pop("LANGUAGE", None)
    job = "'echo $LANGUAGE.;:' ::: 1"
    assert vm.sh(f"{RUN} {job}; {RUN} --no-env --env PATH {job}").out == ".\nde.\n"

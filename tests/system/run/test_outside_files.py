# SPDX-License-Identifier: BSD-3-Clause
"""Files outside the directory that jobs get, and absolute paths into it (pvm-files(7))."""
import os
import signal

import pytest

import fakessh
import pvmtest
from computers import Hosts
from desk import Desk
from run_lines import table

pytestmark = pytest.mark.seconds(10)

QUIET = ""
# (line, output, status, part of the messages). Each begins in an empty directory that only this
# computer has. $UP is the directory above it, and `lent` lists what north has there. North has
# another home than the user, and south allows no user namespaces.
LINES = [
    ("""echo a >../a; echo b >'../b c'; RUN wc -c ::: $UP/a "$UP/b c" ../a | sed s,$UP,UP,
        echo $UP/a | RUN cat; RUN "cat $UP/a ../'b c' {}" ::: ../a; lent""",
     "2 UP/a\n2 UP/b c\n2 ../a\na\na\nb\na\n", 0, QUIET),
    ("echo a >../a; SOUTH cat ::: $UP/a ../a; lent south", "a\na\n", 0, QUIET),
    ("echo a >../a.txt; echo b >../b.txt; RUN 'cat ../*.txt; : {}' ::: 1", "a\nb\n", 0, QUIET),
    ("""echo a >../a; cd; echo b >b; RUN cat ::: $UP/a ~/b; RUN 'cat ~/b; : {}' ::: 1
        rm b; lent""", "a\nb\nb\n", 0, QUIET),
    # The host's own file is used as it is, and secrets and other names are never sent.
    ("""echo a >../a; there; cp ../a ~/north$UP; ls -i ~/north$UP >before
        RUN cat ::: $UP/a; ls -i ~/north$UP | cmp - before""", "a\n", 0, QUIET),
    ("""echo a | tee ../.env ../own >../unnamed
        RUN --per-host own --per-host .env 'test -e {} || echo none' ::: $UP/.env $UP/own
        RUN --per-host '*' "echo >$UP/unnamed || echo none; : {}" ::: 1 2>/dev/null""",
     "none\nnone\nnone\n", 0, QUIET),
    # Read-only data, under each spelling.
    ("""mkdir -p ../d/e; echo a >../d/e/f; : >../d/.env; name=${UP#~/}
        script s 'find $1 -type f | wc -l; cat $1/e/f; test -w $1/e/f && echo writable; :'
        RUN --read-only ../d ./s ::: ../d; RUN --read-only $UP/d ./s $UP/d ::: 1
        script t "./s ~/$name/d"; SOUTH --read-only $UP/d ./t ::: 1
        lent; ls ~/south/home | grep -c $name""", "1\na\n" * 3 + "0\n", 1, QUIET),
    ("""mkdir ../d; : >../d/f; added() { until grep -qs $1 ../d/log; do sleep .02; done; }
        { echo 1; added 1; echo 2; } | RUN --read-only ../d 'echo {} >>../d/log'; cat ../d/log""",
     "1\n2\n", 0, QUIET),
    ("""mkdir ../d; echo a >../d/f.in; made() { until [ -s ../d/$1 ]; do sleep .02; done; }
        { echo 1; made 1; echo 2; made 2; echo 3; } | RUN --read-only ../d 'cat ../d/*.in >../d/{}'
        cat ../d/[123]""", "a\n" * 3, 0, QUIET),
    ("RUN --read-only .. true ::: 1", "", 255, "hold this directory or your home"),
    # Another version, or a place in which the user cannot write.
    ("""mkdir ../d; echo new >../d/f; there d; echo older | tee ~/north$UP/d/{f,g} >/dev/null
        RUN --read-only $UP/d "cat $UP/d/*; : {}" ::: 1; cat ~/north$UP/d/f
        RUN --read-only $UP/d/f cat $UP/d/f ::: /dev/null""", "new\nolder\nnew\n", 0, QUIET),
    ("""echo new >../f; mkdir -p ~/south$UP; echo older >~/south$UP/f
        SOUTH --read-only $UP/f cat $UP/f ::: /dev/null""", "", 255, "remove that file there"),
    ("""mkdir ../d; echo a >../a; echo b >../d/b; there; chmod a-w ~/north$UP
        RUN cat $UP/a ::: $UP/d/b; RUN cat ::: $UP/d/b $UP/a; chmod u+w ~/north$UP; lent""",
     "a\nb\nb\na\n", 0, QUIET),
    ("""echo a >../a; echo b >../b; RUN --detach --name a 'cat {} >{#}' ::: $UP/a >/dev/null
        pvm runs a wait >/dev/null; pvm runs a add ../b >/dev/null; pvm runs a wait >/dev/null
        pvm runs a remove >/dev/null; cat 1 2; lent""", "a\nb\n", 0, None),
    # Tasks and ranks get the same, but no mounts.
    ("""echo a >../a; mkdir ../d; echo b >../d/f; script s 'cat $1/f'
        NP cat $UP/a ../a; NP --copy-folder cat $UP/a ../a; NP --read-only $UP/d ./s $UP/d
        script t 'cat ../d/f'; pvm mpirun --host north --read-only ../d ./t; lent""",
     "a\n" * 8 + "b\n" * 3, 0, QUIET),
    ("""echo new >../f; there; echo older >~/north$UP/f
        NP --read-only $UP/f cat $UP/f; cat ~/north$UP/f""", "new\nnew\nolder\n", 0, QUIET),
    # The directory itself, by its absolute path.
    ("""echo a >in; RUN cp $PWD/in {} ::: $PWD/1; echo $PWD/2 | RUN cp in; cat 1 2
        RUN 'echo {} | grep -c ^$(pwd -P)' ::: $PWD/in; lent""", "a\na\n1\n", 0, QUIET),
    ("truncate -s 3G big; echo a >in; echo $PWD/in | RUN cp {} {}.out; cat in.out", "a\n", 0,
     QUIET),
]
PRELUDE = """script() { printf '#!/bin/sh\\n%s\\n' "$2" >"$1"; chmod +x "$1"; }
UP=$PWD; mkdir p; cd p; there() { mkdir -p ~/north$UP/$1; }
lent() { for _ in {1..3000}; do [ -z "$(ls ~/${1-north}$UP 2>/dev/null)" ] && return; sleep .02
    done; ls ~/${1-north}$UP; }
"""
RUN = "pvm run -kj1 --only-hosts -S north"


@pytest.fixture(scope="module")
def common_desk(build):
    if not fakessh.has_namespaces():
        pytest.skip("no user namespaces")
    with Desk(build) as desk:
        hosts = Hosts(desk)
        hosts.make("north").write(".pvmprofile", "export PVM_HOST_GPUS=1\n")
        hosts.make("south").as_root("echo 1 >/proc/sys/user/max_user_namespaces")  # for the login
        desk.start().sh("pvm add north south")
        yield desk
        desk.sh("pvm halt")


@table("line, out, status, err", LINES)
def test_line(corner, line, out, status, err):
    if os.geteuid() == 0 and ("chmod a-w" in line or "writable" in line):
        pytest.skip("root may write any file")
    line = line.replace("RUN", RUN).replace("SOUTH", RUN.replace("north", "south"))
    line = line.replace("NP", "pvm -np 2 --no-local")
    corner.sh(PRELUDE + line, out, status, err)


def start_reader(desk, name, path, options=""):
    """Returns a run on north whose job has begun, and reads |path| once release() is called."""
    gate = desk.home / "north" / name
    run = desk.begin(f"{RUN} {options} --per-host '{gate}*' ': >{gate}.on; "
                     f"until [ -e {gate}.go ]; do sleep .02; done; cat {{}}' ::: {path}")
    pvmtest.wait_until(lambda: gate.with_suffix(".on").exists(), "the job runs")
    return run


def release(desk, name):
    (desk.home / "north" / f"{name}.go").touch()


def make_input(desk):
    """Returns a file outside the directory, and where north gets it."""
    path = desk.write(f"{desk.folder}.data/in", "a\n")
    return path, fakessh.own_view(desk.home, "north", path.relative_to(desk.home))


def test_a_lent_file_stays_until_the_last_run_that_needs_it_has_ended(corner):
    path, lent = make_input(corner)
    first, second = (start_reader(corner, name, path) for name in ("first", "second"))
    for name, run in ("first", first), ("second", second):
        assert lent.exists()
        release(corner, name)
        corner.end(run, "a\n", err="")
    pvmtest.wait_until(lambda: not lent.parent.exists(), "the file and its directory go")


def test_a_job_that_misses_the_file_of_another_run_later_has_a_bad_verdict(corner):
    path, lent = make_input(corner)
    lender, gate = start_reader(corner, "lender", path), corner.home / "north/guest"
    corner.write("guest", f"""
        #!/bin/sh
        cat {path}; : >{gate}.on
        until [ -e {gate}.go ]; do sleep .02; done; cat {path}; :
    """)
    guest = corner.begin(f"{RUN} --per-host '{gate}*' ./guest ::: 1")
    pvmtest.wait_until(gate.with_suffix(".on").exists, "the job has read it")
    release(corner, "lender")
    corner.end(lender, "a\n", err="")
    pvmtest.wait_until(lambda: not lent.exists(), "the file goes")
    release(corner, "guest")
    corner.end(guest, "", status=255, err="which you have and north lacks")


def test_a_renewal_leaves_data_on_a_shared_disk_writable(corner):
    """Each job changes the data while it is offered again."""
    data = corner.home / "north/shared"
    corner.sh(f"""mkdir {data}; : >{data}/log
        {RUN} -j4 --read-only {data} 'for i in $(seq 500); do echo >>{data}/log; done; : {{}}' \\
            ::: {{1..12}}; wc -l <{data}/log""", "6000\n")


@pytest.mark.parametrize("words", ["cat PATH", "--read-only PATH cat PATH",
                                   "--read-only NEAR cat NEAR"])
def test_later_jobs_get_the_new_version_of_a_lent_file(corner, words):
    path, _ = make_input(corner)
    words = words.replace("PATH", str(path)).replace("NEAR", os.path.relpath(path, corner.folder))
    corner.sh(f"""{{ echo /dev/null; until [ -s ../out$$ ]; do sleep .02; done
                     echo newer >{path}; echo /dev/null; }} | {RUN} {words} >../out$$
                  cat ../out$$""", "a\nnewer\n")


@pytest.mark.parametrize("use", ["cat NEAR/*", "cat NEAR/added NEAR/in 2>/dev/null"])
def test_a_job_that_lacks_a_file_added_beside_the_directory_has_a_bad_verdict(corner, use):
    path, _ = make_input(corner)
    near = os.path.relpath(path.parent, corner.folder)
    corner.sh(f"""{{ echo 1; until [ -s ../out$$ ]; do sleep .02; done; echo b >{near}/added; echo 2
                  }} | {RUN} --read-only {near} '{use.replace("NEAR", near)}; : {{}}' >../out$$""",
              status=255, err="added")


def test_the_first_job_gets_an_edit_that_follows_the_loan(corner):
    """It waits for the only GPU, which another run has."""
    path, lent = make_input(corner)
    holder = start_reader(corner, "holder", "/dev/null", "--gpus 1")
    run = corner.begin(f"{RUN} --gpus 1 --read-only {path} cat {path} ::: /dev/null")
    pvmtest.wait_until(lambda: lent.exists() and lent.read_text(), "the file is lent")
    path.write_text("newer\n")
    release(corner, "holder")
    corner.end(holder, "", err=None)
    corner.end(run, "newer\n", err=None)


def test_a_lent_file_goes_when_its_run_is_killed(corner):
    path, lent = make_input(corner)
    run = start_reader(corner, "killed", path)
    assert lent.exists()
    run.send_signal(signal.SIGKILL)
    run.communicate()
    pvmtest.wait_until(lambda: not lent.parent.exists(), "the file and its directory go")

# SPDX-License-Identifier: BSD-3-Clause
"""The files that 4.1.0 to 4.5.0 have left serve this release; see docs/dev/formats.md.

With PVM_TEST_RELEASE=PREFIX and `-k COMMIT` that installation writes them anew. A stored run knows
its folder by the path. So Ada works on a host, in whose /tmp each test has the same paths."""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess

import pytest

import fakessh
from computers import write
from test_stored_outputs import differences

STORED = pathlib.Path(__file__).with_name("stored")
RELEASE = os.environ.get("PVM_TEST_RELEASE")
VARIABLES = ("HOME=/tmp/ada PVM_TMP=$PVM_TMP PVM_RSH=/tmp/ssh PVMHOSTFILE=/tmp/addresses "
             "PVM_ALLOW_ROOT=1 PATH=/tmp/pvm/bin:/usr/bin:/bin")
ON_LAPTOP = "mkdir -p /tmp/laptop $PVM_TMP/laptop; HOME=/tmp/laptop PVM_TMP=$PVM_TMP/laptop "
SOUTH = fakessh.in_namespaces("mu", "hostname south; mount -t tmpfs none /tmp/ada")
# Each name leads to south.
SSH = f"""#!/bin/sh
shift $(($# - 1)); unset PVMSOCK; export HOME=/tmp/south PVM_TMP=$PVM_TMP/south
mkdir -p $HOME $PVM_TMP; cd; exec {shlex.join(SOUTH)} sh -c "$1"
"""
JOB = """#!/bin/sh
until [ $1 != c ] || [ -e /tmp/go ]; do sleep 0.1; done
echo $1 >>/tmp/starts; echo $1 $(cat data) | tee $1.out
"""
# The log and its mark are put back as they were in the middle of the run, as by a power cut.
CUT = """
run() { pvm run -j1 --log l --resume '[ {} = 1 ] || [ -e then ] || { until [ $(wc -l <l) = 2 ]
        do sleep 0.1; done; mkdir then; cp l l.pending then; }; echo {}' ::: 1 2 >>out; }
rm -rf l out then; run; cp then/* .; printf '1\\n\\0%s\\n' NOTE >out; run
"""
AWAY = "pvm run -S south --no-local"
ORDERS = ["wait", "jobs", "retry", "wait", "add c", "wait", "follow", "fetch", "drop", "t wait",
          "add hold", "pause", "set -j 2", "resume", "cancel", "remove --force"]


class Ada:
    def __init__(self, vm, hosts):
        self.host = hosts.make("north")
        self.tmp = self.host.tmp
        write(self.tmp / "ssh", SSH)
        write(self.tmp / "addresses", fakessh.host_lines(["north", "south", "alias"], "&"))
        if RELEASE:  # a link would put the installation's own path into the sample
            self.host.as_root(f"mount --bind -o X-mount.mkdir {RELEASE} /tmp/pvm")
        else:
            (self.tmp / "pvm").symlink_to(vm.build.stage)

    def sh(self, folder, line, status=0):
        """The sample gets none of the test's variables."""
        env = f"env {'-i' * bool(RELEASE)} {VARIABLES}"
        return self.host.sh(f"mkdir -p /tmp/ada/{folder}; cd /tmp/ada/{folder}; "
                            f"{env} sh -ec {shlex.quote(line)}", status)

    def answers(self):
        """The output of each of the ORDERS with --json."""
        shutil.rmtree(self.tmp / "ada", ignore_errors=True)
        self.sh("json", "pvm </dev/null; for name in s t; do pvm run --detach --name $name -j1 "
                "'echo {}; case {} in b) false;; hold) sleep 999; esac' ::: a b; done")
        found = {}
        for number, order in enumerate(ORDERS):
            out = self.sh("json", f"pvm runs --json s {order}", None).out
            lines = re.sub(r'\.[0-9a-f]{16}/|"text": ?\[".*"\],', "", out).splitlines()  # id, words
            found[f"{number} {order}"] = list(map(json.loads, lines))
        self.sh("json", "pvm runs t remove --force; pvm halt")
        return found


@pytest.fixture(params=["a97ca6ee", pytest.param("e3ef5487", marks=pytest.mark.full)])
def ada(vm, hosts, request):
    ada, sample = Ada(vm, hosts), STORED / f"{request.param}.tar.gz"
    if RELEASE:
        recorders = {"": record, "cancelled": record_cancelled, "links": record_links,
                     "state": record_state, "mirror": record_mirror,
                     "digests": record_digests}
        recorders[request.param.partition("-")[2]](vm, ada, sample)
        pytest.exit("the sample is written", 0)
    subprocess.run(["tar", "xf", sample, "-C", ada.tmp], check=True)
    return ada


def record(vm, ada, sample):
    write(ada.tmp / "answers.json", json.dumps(ada.answers(), indent=1))
    ada.sh("cut", CUT.replace("NOTE", "old"))
    ada.sh("kept", f"echo old | tee a >b; {AWAY} 'echo {{}} >a; rm b' ::: new; "
                   f"{AWAY} 'echo half >{{}}; false' ::: c || :")
    boot = write(ada.tmp / "boot", "00000000-0000-4000-8000-000000000001\n")
    ada.host.as_root(f"mount --bind /tmp/{boot.name} /proc/sys/kernel/random/boot_id")
    write(ada.tmp / "ada/work/job", JOB)
    ada.sh("work", """
        echo sent >data; echo mine >a.out; echo a.out >.pvmignore
        pvm run --detach --name s -S south --no-local -j1 -k ./job ::: a b c
        until pvm runs s | grep 2/3; do sleep 0.1; done; pvm runs s fetch
        """ + ON_LAPTOP + "pvm runs -S alias")
    pack(vm, ada, sample, "laptop", "answers.json")


def record_cancelled(vm, ada, sample):
    write(ada.tmp / "ada/work/job", "#!/bin/sh\ncat data >out; touch /tmp/begun\n"
          "until [ -e /tmp/go ]; do sleep 0.1; done; cat data\n")
    ada.sh("work", f"""echo sent >data; {AWAY} --detach --name s --once ./job
        until [ -e /tmp/begun ]; do sleep 0.1; done; pvm runs s cancel""")
    pack(vm, ada, sample)


def record_links(vm, ada, sample):
    write(ada.tmp / "ada/work/job", "#!/bin/sh\ntouch /tmp/begun\n"
          "until [ -e /tmp/go ]; do sleep 0.1; done; cat both/x own/x >out\n")
    ada.sh("work", f"""mkdir /tmp/both ../own; ln -s /tmp/both ../own .
        echo shared >both/x; echo sent >own/x; {AWAY} --copy-folder --detach --name s --once ./job
        until [ -e /tmp/begun ]; do sleep 0.1; done""")
    pack(vm, ada, sample, "both")


STEPS = AWAY + " --basefile job ./job ::: c"


def record_state(vm, ada, sample):
    write(ada.tmp / "ada/failed/job", "#!/bin/sh\ncat $1 || ! echo half >$1\n")
    ada.sh("failed", f"{STEPS} || :")
    ada.sh("kept", f"""echo old | tee a b >unseen; echo unseen >.pvmignore
        {AWAY} 'echo {{}} | tee a >unseen; rm b' ::: new""")
    write(ada.tmp / "ada/work/job", JOB + "echo same >index\n")
    ada.sh("work", f"""echo sent >data; {AWAY} --detach --name s -j1 -k ./job ::: a b c
        until pvm runs s | grep 2/3; do sleep 0.1; done; pvm runs s fetch""")
    pack(vm, ada, sample)


def record_mirror(vm, ada, sample):
    ada.sh("work", f"yes sent | head -n 400000 >data; {AWAY} --copy-folder uniq ::: data")
    pack(vm, ada, sample, has_caches=True)


PIPE = ("seq 300000 | pvm run -j1 -k --pipe --block 500k --log log %s "
        "'[ {#} -lt 3 -o -e mended ] && wc -l | tee -a counts'")
RANK = "echo $PVM_INDEX >>/tmp/ranks; until [ -e /tmp/go ]; do sleep 0.1; done; uniq data"


def record_digests(vm, ada, sample):
    """All that holds a digest of data, or the name of a file that does."""
    ada.sh("pipe", PIPE % "--halt now,fail=1" + " || :")
    ada.sh("kept", f"echo old | tee a >b; {AWAY} 'echo {{}} >a; rm b' ::: new")
    boot = write(ada.tmp / "boot", "00000000-0000-4000-8000-000000000001\n")
    ada.host.as_root(f"mount --bind /tmp/{boot.name} /proc/sys/kernel/random/boot_id")
    write(ada.tmp / "ada/work/job", JOB.replace("cat data", "uniq data"))
    ada.sh("", f"""pvm </dev/null; for name in ended work launched; do
            mkdir -p $name; yes sent | head -n 400000 >$name/data; done
        cd ended; {AWAY} --detach --name e -k 'uniq data | tee {{}}.out' ::: a b; pvm runs e wait
        cd ../work; {AWAY} --detach --name s -j1 -k ./job ::: a b c
        until pvm runs s | grep 2/3; do sleep 0.1; done; pvm runs s fetch
        cd ../launched; pvm --detach --name p -S south --no-local -np 2 sh -c '{RANK}'
        until [ "$(wc -l </tmp/ranks)" = 2 ]; do sleep 0.1; done""")
    pack(vm, ada, sample, has_caches=True)


def pack(vm, ada, sample, *more, has_caches=False):
    vm.end_all()
    subprocess.run(["tar", "czf", sample, "-C", ada.tmp, "--format=posix", "--numeric-owner",
                    "--owner=0", "--group=0", "--exclude=*.files",
                    *([] if has_caches else ["--exclude=.cache"]),
                    "ada", "south", *more], check=True)


def test_an_interrupted_run_goes_on_after_a_reboot(ada):
    """By HOST.boot, and with the folder from its journal. warnings.KEY has the messages."""
    work = ada.tmp / "ada/work"
    os.utime(work / ".pvm-replaced/a.out.earlier1", (0, 0))
    (ada.tmp / "go").touch()
    assert "job 1 wrote a.out on south without being sent" in ada.sh("work", "pvm runs s wait").err
    assert ada.sh("work", "pvm runs s fetch").out == "a sent\nb sent\nc sent\n"
    assert (ada.tmp / "starts").read_text() == "c\n"
    assert ada.sh("work", "cat c.out .pvm-replaced/a.out.*").out == "c sent\nmine\n"


@pytest.mark.parametrize("ada", ["e3ef5487"], indirect=True)
def test_backups_open_beside_new_ones_until_they_expire(ada):
    line = ("touch -d %s .pvm-replaced/*/used; " + AWAY + " 'echo {} >a' ::: %s; "
            "cat .pvm-replaced/*/*/? c.failed1")
    assert sorted(ada.sh("kept", line % ("now", "newer")).out.split()) == [
        "half", "new", "old", "old"]
    assert ada.sh("kept", line % ("2001-01-01", "newest")).out == "newer\nhalf\n"


@pytest.mark.full
@pytest.mark.parametrize("ada", ["e3ef5487-cancelled"], indirect=True)
def test_a_cancelled_run_resumes_with_the_folder_as_it_is_now(ada):
    """The retry with a text ends no stop."""
    assert b"interrupted" in next(ada.tmp.glob("ada/**/north.journal")).read_bytes()
    assert "it was cancelled" in ada.sh("work", "pvm runs s", None).out
    ada.sh("work", "echo edited >data; touch /tmp/go; pvm runs s resume; pvm runs s wait")
    assert ada.sh("work", "pvm runs s fetch; cat out").out == "edited\nedited\n"


@pytest.mark.full
@pytest.mark.parametrize("ada", ["e3ef5487"], indirect=True)
def test_a_run_with_an_inventory_gets_an_edit(ada):
    assert b"data" in next(ada.tmp.glob("ada/**/inventory")).read_bytes()
    ada.sh("work", "echo edited >data; touch /tmp/go; pvm runs s resume; pvm runs s wait")
    assert ada.sh("work", "pvm runs s fetch >&2; cat c.out").out == "c edited\n"


@pytest.mark.full
@pytest.mark.parametrize("ada", ["e3ef5487-links"], indirect=True)
def test_a_run_resumes_with_its_outward_links(ada):
    ada.sh("work", "touch /tmp/go; pvm runs s resume; pvm runs s wait")
    assert ada.sh("work", "cat out; readlink own").out == "shared\nsent\n../own\n"


STATE = pytest.mark.parametrize("ada", ["d4f1ba1f-state"], indirect=True)


@STATE
def test_linked_backups_open_beside_new_ones_until_they_expire(ada):
    line = ("touch -d %s .pvm-replaced/*/used; " + AWAY + " 'echo {} >a' ::: %s; "
            "cat .pvm-replaced/*/*/? .pvm-replaced/unseen.earlier1")
    assert sorted(ada.sh("kept", line % ("now", "newer")).out.split()) == ["new", *["old"] * 3]
    assert ada.sh("kept", line % ("2001-01-01", "newest")).out == "newer\nold\n"


@pytest.mark.full
@STATE
def test_the_list_of_a_failed_jobs_files_opens(ada):
    """The name of the state and the stamp in the list depend on inodes, which tar does not keep.
    So the job fails once more, and the stored list gets that place and that stamp."""
    lists = "ada/.local/state/pvm/folders/*/failed/*"
    stored, = ada.tmp.glob(lists)
    command, _, rest = stored.read_text().split(" ", 2)
    stored.unlink()
    ada.sh("failed", f"rm c; {STEPS}", 1)
    fresh, = ada.tmp.glob(lists)
    fresh.write_text(" ".join([command, fresh.read_text().split()[1], rest]))
    done = ada.sh("failed", f"{STEPS}; cat c.failed1")
    assert fresh.name == stored.name and "c.failed1" in rest
    assert done.out == "half\nhalf\n" and "have not changed c," in done.err


@pytest.mark.full
@STATE
@pytest.mark.parametrize("removed", ["", "told", "names"])
def test_a_run_knows_its_remarks_and_the_first_names_of_its_folder(ada, removed):
    """remarks.KEY has the remark, and `told` knows that it was printed. Only `names` shows that a
    large file is new, so that the copy may do without it."""
    if removed:
        next(ada.tmp.glob(f"ada/**/{removed}")).unlink()
    done = ada.sh("work", "truncate -s 3G more; : >/tmp/go; pvm runs s resume; pvm runs s wait")
    is_bare = b"above the limit" in next(ada.tmp.glob("ada/**/inventory")).read_bytes()
    assert is_bare == (removed == "names")
    assert ("job 2 wrote index on south as it is here already" in done.err) == (removed == "told")


@pytest.mark.full
@pytest.mark.parametrize("ada", ["e3ef5487", "d4f1ba1f-state"], indirect=True)
def test_clean_frees_old_backups(ada):
    assert "/tmp/ada/kept\n" in ada.sh("kept", "pvm clean -n").out
    assert ada.sh("kept", "pvm clean --backups >&2; ls .pvm-replaced; find ~ -name b").out == ""


@pytest.mark.parametrize("ada", ["45414e0d-mirror"], indirect=True)
def test_a_mirror_names_its_project_and_serves_the_next_run(ada):
    """By .pvm-record."""
    ada.sh("", "touch /tmp/south/.cache/pvm/folders/*/used")  # or it expires with the sample's age
    assert "/tmp/ada/work" in ada.sh("", "pvm clean -n -S south").out
    done = ada.sh("work", f"echo more >>data; {AWAY} --copy-folder uniq ::: data")
    assert done.out == "sent\nmore\n"


DIGESTS = pytest.mark.parametrize("ada", ["7646cfd9-digests"], indirect=True)


@DIGESTS
def test_a_log_of_4_5_0_knows_the_blocks_of_its_pipe(ada):
    done = ada.sh("pipe", "touch mended; " + PIPE % "--resume-failed" + " >&2; cat counts")
    assert sum(map(int, done.out.split())) == 300000 and "differ" not in done.err


@DIGESTS
def test_an_interrupted_run_of_4_5_0_goes_on_with_its_large_file(ada):
    """That file is in the mirror, and the journal has only its digest."""
    ada.sh("", "touch /tmp/south/.cache/pvm/folders/*/used")  # or it expires with the sample's age
    done = ada.sh("work", "touch /tmp/go; pvm runs s resume; pvm runs s wait")
    assert "changed" not in done.err and (ada.tmp / "starts").read_text() == "c\n"
    assert ada.sh("work", "pvm runs s fetch; cat ?.out").out == "a sent\nb sent\nc sent\n" * 2
    assert not (ada.tmp / "ada/work/.pvm-replaced").exists()


@DIGESTS
def test_a_finished_run_of_4_5_0_gives_its_output_and_its_files(ada):
    done = ada.sh("ended", "rm a.out; pvm runs e fetch --all; cat a.out b.out; ls -A")
    assert done.out == "sent\n" * 4 + "a.out\nb.out\ndata\n"


@pytest.mark.full
@DIGESTS
def test_a_detached_program_of_4_5_0_starts_again(ada):
    done = ada.sh("launched", "touch /tmp/go; pvm runs p resume >&2; pvm runs p follow")
    assert done.out == "sent\nsent\n"


@pytest.mark.full
@DIGESTS
def test_backups_of_4_5_0_open_beside_new_ones(ada):
    line = f"touch .pvm-replaced/*/used; {AWAY} 'echo {{}} >a' ::: newer; cat .pvm-replaced/*/*/?"
    assert sorted(ada.sh("kept", line).out.split()) == ["new", "old", "old"]


def test_returned_files_are_known(ada):
    """By files.KEY."""
    done = ada.sh("work", "rm b.out; touch /tmp/go; pvm runs s wait")
    assert "1 of the results that had arrived, such as b.out, are gone" in done.err


def test_another_computer_logs_in_as_before(ada):
    """By `logins`: the card does not know this name."""
    out = ada.sh("", ON_LAPTOP + "pvm runs s").out
    assert "2 of 3 done" in out and "the results are kept in alias:" in out


def test_removed_output_stays(ada):
    assert "is moved to l.removed" in ada.sh("cut", CUT.replace("NOTE", "new")).err
    assert (ada.tmp / "ada/cut/l.removed").read_text() == "\0old\n\0new\n"


def test_json_of_runs_keeps_its_fields(ada):
    stored = json.loads((ada.tmp / "answers.json").read_text())
    assert not list(differences(stored, ada.answers()))

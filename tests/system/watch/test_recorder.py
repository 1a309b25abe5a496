# SPDX-License-Identifier: BSD-3-Clause
"""The recorder (system/open_hook.h) notes the files of real programs, which do not notice it."""
import os
import pathlib
import platform
import shutil
import signal
import subprocess
import sys

import pytest

import fakessh
from pvmtest import wait_until

pytestmark = pytest.mark.newer

LINKS = {"dynamic": ["cc"], "static": ["cc", "-static"], "musl": ["musl-gcc"]}
on_x86 = pytest.mark.skipif(platform.machine() != "x86_64", reason="needs an x86 processor")


class Record(dict):
    """The set of words of each entry, by its name."""
    gap = ""


class Bench:
    def __init__(self, build, top):
        self.program = build.helpers / "watched"
        self.top, self.directory = top, top / "project"
        self.directory.mkdir()
        self.env = {"PATH": "/usr/bin:/bin", "HOME": str(top), "PVM_TMP": str(top),
                    "LD_LIBRARY_PATH": str(build.lib)}
        self.machines = top / f"pvm-{os.geteuid()}"
        self.machines.mkdir(mode=0o700)
        self.output = ""

    def write(self, *names):
        for name in names:
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text("old\n")

    def compile(self, name, text, *options):
        subprocess.run(["cc", "-xc", "-", "-o", name, *options], input=text, text=True, check=True,
                       cwd=self.directory)

    def jobs(self, *command, sites=0, status=0, before=()):
        report = self.top / "report"
        report.unlink(missing_ok=True)
        done = subprocess.run([*before, self.program, str(sites), report, *command], text=True,
                              cwd=self.directory, env=self.env, capture_output=True, timeout=120)
        assert (done.returncode, done.stderr) == (status, "")
        self.output = done.stdout
        records = []
        for text in ("\n" + report.read_text()).split("\njob\n")[1:]:
            gap, *lines = text.split("\n")
            pairs = (line.split("\t") for line in lines if line)
            records.append(Record((name, set(words.split())) for words, name in pairs))
            records[-1].gap = gap
        return records

    def run(self, *command, **options):
        record, = self.jobs(*command, **options)
        assert record.gap == ""
        return record

    def sh(self, line, **options):
        return self.run("/bin/sh", "-c", line, **options)


@pytest.fixture
def bench(build, tmp_path):
    if not (build.helpers / "watched").exists() or build.is_sanitized():
        pytest.skip("this build has no recorder")
    return Bench(build, tmp_path.resolve())


@pytest.fixture(scope="module")
def uses(tmp_path_factory):
    directory = tmp_path_factory.mktemp("uses")

    def build_once(kind):
        if not shutil.which(LINKS[kind][0]):
            pytest.skip("needs musl-tools")
        if not (directory / kind).exists():
            subprocess.run([*LINKS[kind], "-std=gnu2x", "-Dnullptr=NULL", "-include", "stdbool.h",
                            "-o", directory / kind, pathlib.Path(__file__).with_name("uses.c")],
                           check=True)
        return str(directory / kind)
    return build_once


def check(record, expected):
    """A word with a "-" before it must be absent."""
    for name, words in expected.items():
        for word in words.split():
            assert (word.lstrip("-") in record[name]) != word.startswith("-"), (name, word)


@pytest.mark.parametrize("kind",
                         ["dynamic", "static", pytest.param("musl", marks=pytest.mark.full)])
def test_each_kind_of_use_is_told_apart(bench, uses, kind):
    bench.write("in", "out", "log", "counter", "mapped", "shared", "alone", "streamed", "seen",
                "mode", "gone", "source", "linked", "data/a", "asked", "taken")
    record = bench.run(uses(kind), *"""
        read:in write:out read:out append:log read:log append:fresh count:counter claim:lock
        claim:taken map:mapped flock:shared setlk:alone stream:streamed stat:seen stat:absent
        write:absent read:nothing write:nowhere/x unlink:never syscall:asked list:data mkdir:made
        mkdir:data chmod:mode unlink:gone rename:source,target link:linked,twin
        mkstemp:tempXXXXXX""".split())
    check(record, {
        "in": "existed read read-first read-old size=4 -written",
        "out": "existed emptied written overwritten read -read-first -read-old size=4",
        "log": "appended written read-old -read-first -overwritten -found-nothing",
        "fresh": "found-nothing new created appended written -existed -missed",
        "counter": "read-first written overwritten -appended",
        "lock": "excluded new -found-nothing", "taken": "excluded looked -written",
        "mapped": "read -written", "shared": "locked -locked-alone",
        "alone": "locked-alone -written", "streamed": "appended written",
        "seen": "looked looked-first -read", "absent": "missed new written -existed",
        "nothing": "missed", "nowhere": "missed", "never": "removed-nothing -missed",
        "asked": "looked", "data/.": "listed -searched", "made": "made new",
        "data": "directory looked -made", "mode": "mode -written", "gone": "existed removed",
        "source": "renamed removed read-old", "target": "new replaced written",
        "linked": "read -removed", "twin": "new replaced excluded", uses(kind): "executed"})
    temporary, = (name for name in record if name.startswith("temp"))
    check(record, {temporary: "new created -existed"})


def test_a_descriptor_for_both_counts_for_what_is_done_with_it(bench, uses):
    bench.write("table")
    check(bench.run(uses("dynamic"), "extend:table"), {"table": "appended -read -overwritten"})


@pytest.mark.parametrize("kind", ["dynamic", "static"])
def test_names_are_real_inside_and_as_spelled_outside(bench, uses, kind):
    bench.write("sub/a", "sub/b", "sub/c", "sub/d", "other/a", "../up", "../disk/k", "../disk/far")
    (bench.top / "data").symlink_to("disk")
    (bench.top / "alias").symlink_to("project")
    (bench.directory / "now").symlink_to("sub")
    (bench.directory / "out").symlink_to("../disk/far")
    top = bench.top
    record = bench.run(uses(kind), *f"""
        read:now/a unlink:now symlink:other,now read:now/a read:.//sub/../sub/b read:../up
        read:{top}/data/k read:{top}/alias/sub/c read:out stat:{top}/no/such stat:/usr/nothing
        read:/etc/passwd read:/proc/self/stat stat:/nothing glob:~/disk/* stat:sub/a/ list:sub/b/.
        chdir:sub read:d stat:..""".split())
    assert {name for name in record if "read" in record[name] and "executed" not in record[name]
            } == {"sub/a", "other/a", "sub/b", "sub/c", "sub/d", f"{top}/up", f"{top}/data/k",
                  f"{top}/disk/far"}
    assert {name for name in record if "missed" in record[name]} == {f"{top}/no/such", "/nothing"}
    check(record, {"now": "link looked", "out": "link looked", ".": "directory looked",
                   f"{top}/disk/.": "listed"})


@pytest.mark.parametrize("kind", ["dynamic", "static"])
def test_ranks_hold_a_file_until_they_let_go(bench, uses, kind):
    bench.write("mapped", "closed", "streamed")
    steps = [uses(kind), "map:mapped", "read:closed", "stream:streamed"]
    check(bench.run(*steps, sites=2), {"mapped": "readers=0", "streamed": "writers=0 written"})
    if kind == "dynamic":
        check(bench.run(*steps, "unmap:closed", "kill:", sites=2, status=137),
              {"mapped": "readers=1", "closed": "readers=0", "streamed": "writers=1"})


def test_an_inherited_descriptor_is_held(bench):
    bench.write("deck")
    check(bench.sh("exec sh -c 'kill -9 $$' <deck", sites=2, status=137), {"deck": "readers=1"})
    check(bench.sh("cat <deck >copy; (cat) <deck", sites=2),
          {"deck": "readers=0", "copy": "writers=0 written"})


def test_imports_are_no_listings_and_compiled_modules_count_as_read(bench):
    bench.write("data/a")
    (bench.top / "lib").mkdir()
    (bench.top / "lib/mine.py").write_text("K = 1\n")
    script = (f"import os, sys; sys.path.append('{bench.top}/lib'); import mine; "
              "os.listdir(os.path.abspath('data'))")
    for _ in "source", "compiled":
        record = bench.run(sys.executable, "-c", script)
        check(record, {f"{bench.top}/lib/.": "searched -listed", "data/.": "listed -searched",
                       f"{bench.top}/lib/mine.py": "read", ".": "searched -listed"})
        assert not any("__pycache__" in name for name in record)


@pytest.mark.parametrize("line", [
    "env -i cat in", "LD_PRELOAD= cat in", "unset PVMFOLDEROPENS PVMFOLDERTURN; cat in",
    "LD_PRELOAD=libm.so.6 cat in", "ulimit -v 20000; cat in", "env -i {static} read:in",
    "env -i $(seq -f V%g=1 2000) cat in", "{static} $(seq -f x%g: 2000) read:in",
    "{dynamic} spawn {static} read:in", "{static} exec {dynamic} read:in",
    "awk 'BEGIN { system(\"cat '\\''in'\\''\") }'", "echo e cat in | env -i sed -f - /etc/passwd",
    "printf '#!{static} read:in\\n' >script; chmod +x script; ./script; true"])
def test_no_way_of_starting_a_program_loses_it(bench, uses, line):
    bench.write("in")
    for kind in "static", "dynamic":
        line = line.replace("{%s}" % kind, uses(kind))
    check(bench.sh(line), {"in": "read"})


def test_a_program_can_be_named_by_its_descriptor(bench, uses):
    bench.write("in")
    for path in "fd", "f'/proc/self/fd/{fd}'":
        script = (f"import os; fd = os.open('{uses('static')}', os.O_RDONLY); "
                  f"os.execve({path}, ['uses', 'read:in'], {{}})")
        check(bench.run(sys.executable, "-S", "-c", script), {"in": "read"})


@on_x86
def test_the_loader_can_start_itself_again(bench, uses):
    bench.write("in")
    check(bench.run("/lib64/ld-linux-x86-64.so.2", uses("dynamic"), "exec", "/proc/self/exe",
                    uses("dynamic"), "read:in"), {"in": "read"})


def test_the_environment_is_the_programs_own(bench):
    bench.sh('env -i A=1 env; env -i LD_PRELOAD=libm.so.6 env; echo "${LD_PRELOAD-none}"')
    assert bench.output == "A=1\nLD_PRELOAD=libm.so.6\nnone\n"


def test_only_programs_that_bypass_the_library_get_a_filter(bench, uses):
    bench.compile("go", """
        #include <unistd.h>
        __attribute__((section(".go.buildinfo"), used)) static const char mark[] = "go";
        int main(int count, char **words) { return execvp(words[2], words + 2); }""")
    show = "exec grep -c ^Seccomp_filters:.%s$ /proc/self/status"
    own = pathlib.Path("/proc/self/status").read_text().split("Seccomp_filters:")[1].split()[0]
    bench.sh("; ".join(f"{program} {show % (int(own) + more)}" for program, more in
                       [(uses("dynamic"), 0), (uses("static"), 1), ("./go", 1)]))


@on_x86
def test_a_32_bit_program_is_watched(bench):
    bench.write("in")
    bench.compile("narrow", r"""
        void _start(void) {
            int result;
            __asm__ volatile("int $0x80" : "=a"(result) : "a"(5), "b"("in"), "c"(0));
            __asm__ volatile("int $0x80" : : "a"(1), "b"(result < 0));
        }""", "-m32", "-nostdlib", "-static", "-fno-pie", "-fno-stack-protector")
    check(bench.sh("./narrow"), {"in": "read"})


@on_x86
def test_an_old_program_keeps_the_old_version_of_a_function(bench):
    """Only the old posix_spawn() gives a script without #! to the shell."""
    bench.write("in")
    (bench.directory / "bare").write_text("exit 0\n")
    (bench.directory / "bare").chmod(0o755)
    for name, version in ("old", "2.2.5"), ("new", "2.15"):
        bench.compile(name, """
            #include <spawn.h>
            #include <stdio.h>
            __asm__(".symver posix_spawn,posix_spawn@GLIBC_%s");
            int main(int count, char **words) {
                pid_t child;
                printf("%%d ", posix_spawn(&child, "./bare", 0, 0, words, 0));
            }""" % version)
    for name, failure in ("old", 0), ("new", 8):
        check(bench.run(f"./{name}"), {"bare": "executed"})
        assert bench.output == f"{failure} "


def test_the_record_grows_while_many_write(bench, uses):
    record = bench.sh(f"for i in 1 2 3; do {uses('dynamic')} many:20000 & done; wait")
    assert all("missed" in record[str(number)] for number in range(20000))


def test_a_record_that_cannot_grow_says_so_and_the_program_goes_on(bench, uses):
    record, = bench.jobs("/bin/sh", "-c", f"ulimit -f 1; {uses('dynamic')} many:2000")
    assert record.gap.startswith(uses("dynamic") + " could not enlarge the record")


def test_a_removed_record_is_a_gap(bench):
    record, = bench.jobs("/bin/sh", "-c", 'rm "$PVMFOLDEROPENS"; cat /dev/null')
    assert "could not reach" in record.gap


@pytest.mark.parametrize("kind", ["dynamic", "static"])
def test_a_setuid_program_is_a_gap(bench, uses, kind):
    su = pathlib.Path("/usr/bin/su")
    if os.geteuid() == 0 or not su.exists() or not su.stat().st_mode & 0o4000:
        pytest.skip("needs an ordinary user and a setuid program")
    record, = bench.jobs(uses(kind), "exec", su, "--version")
    assert record.gap == f"{su} is a setuid program, which cannot be watched"


def test_without_seccomp_a_static_program_runs_and_is_a_gap(bench, uses):
    """A process can have only one listener, so a second watch gets none."""
    inner = bench.top / "inner"
    bench.run(uses("static"), "exec", bench.program, "0", inner, uses("static"), "write:out")
    assert (bench.directory / "out").exists()
    assert f"{uses('static')} is a static, Go or 32-bit program" in inner.read_text()


def test_under_yama_the_watcher_traces_children_which_keep_their_signals(bench, uses):
    """Only the setting is imitated. Yama lets a tracer read, and otherwise only an ancestor."""
    if not fakessh.has_namespaces():
        pytest.skip("needs user namespaces")
    bench.write("in")
    yama = fakessh.in_namespaces("m", "mount -t tmpfs none /proc/sys/kernel; cd /proc/sys/kernel; "
                                 "mkdir yama; echo 1 >yama/ptrace_scope; cd $OLDPWD")
    script = """
        tracer() { sed -n 's/^TracerPid:.//p' /proc/self/status; }
        cat in /proc/$(tracer)/comm
        sh -c 'trap "echo caught" USR1; kill -USR1 $$; kill $$'; echo $?
        python3 -S -c 'if True:
            import os, signal
            if not (child := os.fork()):
                os.kill(os.getpid(), signal.SIGSTOP)
                os._exit(3)
            print(os.WIFSTOPPED(os.waitpid(child, os.WUNTRACED)[1]))
            os.kill(child, signal.SIGCONT)
            print(os.WEXITSTATUS(os.waitpid(child, 0)[1]))'"""
    check(bench.run(uses("static"), "exec", "/bin/sh", "-c", "exec 2>/dev/null" + script,
                    before=yama), {"in": "read"})
    assert bench.output == "old\npvm-watcher\ncaught\n143\nTrue\n3\n"
    bench.run(uses("static"), "exec", "/bin/grep", "-q", "^TracerPid:.0$", "/proc/self/status",
              before=yama)
    wait_until(lambda: not watchers_of(bench), "the watchers end")


def test_an_installation_with_a_blank_is_preloaded_too(bench, build):
    bench.write("in")
    libraries = bench.top / "my tools"
    (libraries / "pvm3/mpi").mkdir(parents=True)
    for name in "libpvm3.so.3", "pvm3/mpi/libpvm-opens.so":
        shutil.copy(build.lib / name, libraries / name)
    bench.env["LD_LIBRARY_PATH"] = str(libraries)
    check(bench.sh("cat in"), {"in": "read"})
    assert not list(bench.machines.iterdir())


@pytest.mark.parametrize("kind", ["dynamic", "static"])
def test_a_program_that_outlives_its_job_works_but_is_not_in_the_next_record(bench, uses, kind):
    bench.write("first", "late", "second")
    for name in "gate", "done":
        os.mkfifo(bench.directory / name)
    first, second = bench.jobs(
        "/bin/sh", "-c",
        f"{uses(kind)} read:first write:done read:gate read:late write:done & cat done", ";",
        "/bin/sh", "-c", "echo >gate; cat second done")
    assert bench.output == "xold\nx"
    assert "first" in first and "second" in second
    assert not {"first", "late"} & set(second)


def watchers_of(bench):
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if ((process / "comm").read_text() == "pvm-watcher\n" and
                    str(bench.machines) in (process / "cmdline").read_text()):
                found.append(int(process.name))
        except OSError:
            pass
    return found


def test_a_program_can_be_killed_while_its_watcher_is_stopped(bench, uses):
    os.mkfifo(bench.directory / "gate")
    job = subprocess.Popen([bench.program, "0", bench.top / "report", "/bin/sh", "-c",
                            f"echo $$; exec {uses('static')} read:gate many:1000000000"],
                           cwd=bench.directory, env=bench.env, stdout=subprocess.PIPE)
    program = int(job.stdout.readline())
    (bench.directory / "gate").write_text("")
    watcher, = watchers_of(bench)
    os.kill(watcher, signal.SIGSTOP)
    os.kill(program, signal.SIGTERM)
    assert job.communicate(timeout=60) == (b"", None)
    assert job.returncode == 128 + signal.SIGTERM
    os.kill(watcher, signal.SIGCONT)
    wait_until(lambda: not watchers_of(bench), "the watcher ends")

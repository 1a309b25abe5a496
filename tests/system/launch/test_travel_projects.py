# SPDX-License-Identifier: BSD-3-Clause
"""A program on another host loads the libraries that it loads here, or the user is told.

Projects are drawn from seeds: one or two programs, and libraries with run paths, links, chains and
namesakes. Each file prints its identity when it is loaded. The oracle is the same command on the
caller's computer. PVM_TEST_SEEDS=FIRST-LAST chooses the seeds.

Nothing is compiled for a case: its files are copies of two templates, with other strings."""
import contextlib
import os
import random
import re
import shlex
import shutil
import signal
import struct

import pytest

import fakessh
import pvmtest
from desk import Desk
from planting import CRASH, accepts, planted

pytestmark = pytest.mark.generic

IDENTITY, RUN_PATH, SONAME = "I" * 80, "P" * 2000, "S" * 80
NEEDS = [letter * 200 for letter in "XYZ"]
LIBRARY_C = r"""#include <stdio.h>
__attribute__((constructor)) static void tell(void) { printf("<%%s>", "%s"); }
""" % IDENTITY
MAIN_C = LIBRARY_C + r"""#include <stdlib.h>
#include <unistd.h>
int main(void)
{
    const char *member = getenv("MEMBER");
    return printf("@%s\n", getenv("PVM_TMP")) < 0 || fflush(stdout) ||
           (member && execl(member, member, (char *)NULL));
}"""
DT_RPATH, DT_RUNPATH, DT_IGNORED = 15, 29, 0x60000010

PROGRAMS = ["sim", "julia", "python3", "R", "a.out", "sim ü"]
# grep needs the last.
LIBRARIES = ["liba.so", "libb.so.1", "libutil.so", "libm.so", "ld-model.so", "lib (ü).so",
             "libpcre2-8.so.0"]
FOLDERS = ["bin", "lib", "v1", "v2", "my libs"]
# PROGRAM stands for the first program, COMMAND for all, COPY for --copy or nothing, and RUNNER
# for env or nothing.
WAYS = {
    "pvm_spawn": "PVM_EXPORT=LD_LIBRARY_PATH travel spawn 2 PROGRAM",
    "launch": "pvm COPY -np 2 PROGRAM",
    "replacement": "MEMBER=$(command -v seats) GATE=wait exec pvm COPY -np 2 RUNNER PROGRAM",
    "run": "pvm run COPY --no-local PROGRAM ::: 1",
    "shell": "pvm run COPY --no-local COMMAND ::: 1",
    "detached": "pvm run COPY --detach --name d --no-local COMMAND ::: 1 && "
                "pvm runs d follow >/dev/null; s=$?; pvm runs d fetch; "
                "pvm runs d remove --force >/dev/null 2>&1; exit $s"}
STATES = ["no folder", "empty", "same", "stale", "stale libraries", "no libraries",
          "another account's", "another account's libraries", "a group's"]
# On the host this lies below a folder of root. In its user namespace that is the account nobody.
OF_OTHER, NOBODY = "other/share", 65534
MOUNTS = """setup='mkdir -p "$top/other/share" "$PVM_TMP/kept"
mount --bind "$top/other/share" "$PVM_TMP/kept"
mount --rbind /usr "$top/other"
mount --bind "$PVM_TMP/kept" "$top/other/share"'
"""


class Template:
    """An ELF file whose strings and dynamic entries can be replaced."""

    def __init__(self, user, name):
        self.content = (user.tmp / name).read_bytes()
        listing = user.sh("readelf -dW " + name).out
        start = int(re.search(r"at offset (0x\w+)", listing)[1], 16)
        self.tags = {}  # a string's entry, by its offset in the file
        for index, line in enumerate(re.findall(r"(?m)^ 0x.*", listing)):
            if text := re.search(r"\[(.*)\]", line):
                self.tags[text[1]] = start + index * struct.calcsize("LL")

    def make(self, identity, needs=(), soname=None, tag=DT_RUNPATH, run_path=None):
        content = bytearray(self.content)
        struct.pack_into("L", content, self.tags[RUN_PATH], tag)
        texts = {IDENTITY: identity, RUN_PATH: run_path, SONAME: soname,
                 **dict(zip(NEEDS, [*needs, None, None, None]))}
        for old, new in texts.items():
            if new:
                assert len(new.encode()) <= len(old), new
                content = content.replace(old.encode(), new.encode().ljust(len(old), b"\0"))
            elif old in self.tags:
                struct.pack_into("L", content, self.tags[old], DT_IGNORED)
        return bytes(content)


class User(Desk):
    def __init__(self, build):
        super().__init__(build)
        addresses = self.write("addresses", fakessh.host_lines(["north"], "&"))
        ssh = self.write("ssh", fakessh.script())
        self.env.update(PVM_RSH=str(ssh), PVMHOSTFILE=str(addresses),
                        PATH="%s:%s" % (build.helpers, self.env["PATH"]))
        self.write("north.env", MOUNTS)
        self.write("library.c", LIBRARY_C)
        self.write("main.c", MAIN_C)
        link = "-Wl,--no-as-needed,-rpath,%s -L. -l:%s" % (RUN_PATH, " -l:".join(NEEDS))
        self.sh(f"cc -fPIC -c library.c && cc -shared library.o -o {NEEDS[0]} && "
                f"cp {NEEDS[0]} {NEEDS[1]} && cp {NEEDS[0]} {NEEDS[2]} && "
                f"cc -shared library.o -Wl,-soname,{SONAME} {link} -o library && "
                f"cc main.c {link} -o program")
        self.library, self.program = Template(self, "library"), Template(self, "program")

    def put(self, folder, files, host=None):
        """A content that is a text makes a link."""
        top = fakessh.own_view(self.tmp, host, folder) if host else self.tmp / folder
        top.mkdir(parents=True, exist_ok=True)
        for name, content in files.items():
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            if isinstance(content, str):
                (top / name).symlink_to(content)
            else:
                (top / name).write_bytes(content)
                (top / name).chmod(0o755)

    def run_in(self, folder, line):
        """Its status, [(is it from north, the identities)], and all else that it has printed."""
        child = self.popen(["bash", "-c", line], cwd=self.tmp / folder)
        said = b"".join(child.communicate(timeout=pvmtest.STEP_LIMIT_S)).decode()
        result = r"((?:<[^<>]*>)+)@(\S+)"
        return (child.returncode, [(place.endswith("/north"), loaded) for loaded, place in
                                   re.findall(result, said)], re.sub(result, "", said))


@pytest.fixture(scope="module")
def user(build):
    if not fakessh.has_namespaces() or not shutil.which("cc") or not shutil.which("readelf"):
        pytest.skip("no user namespaces, or cc is not installed")
    if os.geteuid() == NOBODY:
        pytest.skip("in a user namespace, the files of all other accounts are this user's")
    with User(build) as desk:
        desk.start().sh("pvm add north")
        yield desk
        desk.sh("pvm halt")


# ---- drawn cases ----

def draw_project(user, draw, top, is_in_folder, seed):
    """Returns the programs, their variables, and the files by name. |is_in_folder| tells that all
    processes start in the project's folder, so that relative paths have a meaning."""
    def folder_text(folder, has_origin=True):
        forms = [f"{top}/{folder}"] + [folder] * is_in_folder
        return draw.choice(forms + ["$ORIGIN/../" + folder, "${ORIGIN}/../" + folder] * has_origin)

    def make(template, path, names, least, **more):
        needs = [by_path.get(name, name) for name in draw.sample(
            names, draw.randint(min(least, len(names)), min(3, len(names))))]
        run_path = ":".join(map(folder_text, draw.sample(FOLDERS, draw.choice([5, 5, 3, least]))))
        files[path] = template.make(f"new {seed} {path}", needs, run_path=run_path,
                                    tag=draw.choice([DT_RPATH, DT_RUNPATH]), **more)

    files, by_path, names = {}, {}, draw.sample(LIBRARIES, draw.randint(1, 4))
    for index, name in reversed(list(enumerate(names))):
        first, *others = draw.sample(FOLDERS, draw.randint(1, 3))
        soname = draw.choice([name, None])
        make(user.library, f"{first}/{name}", names[index + 1:], 0, soname=soname)
        for folder in others:
            kind = draw.choice(["namesake", "namesake", "link", "hwcaps", "word size"])
            path = f"{folder}/{'glibc-hwcaps/x86-64-v2/' if kind == 'hwcaps' else ''}{name}"
            make(user.library, path, names[index + 1:], 0, soname=soname)
            if kind == "link":
                files[path] = f"../{first}/{name}"
            if kind == "word size":
                files[path] = files[path][:4] + bytes([3 - files[path][4]]) + files[path][5:]
        if not soname and draw.random() < 0.25:
            by_path[name] = f"{folder_text(first)}/{name}"
    programs = []
    for index, folder in enumerate(draw.sample(FOLDERS, 2)):
        path = f"{folder}/{draw.choice(PROGRAMS)}"
        make(user.program, path, names, 1)
        if draw.random() < 0.3:
            files[f"link{index}"], path = path, f"link{index}"
        programs.append(draw.choice(["./", f"{top}/"]) + path)
    has_variable = draw.random() < 0.25 and LIBRARIES[-1] not in names
    variables = "export LD_LIBRARY_PATH=%s; " % shlex.quote(
        folder_text(draw.choice(FOLDERS), False)) if has_variable else ""
    return programs, variables, files


def files_of_host(state, files, seed):
    def is_library(name):
        return os.path.basename(name) in LIBRARIES

    def rebuilt(name, content):
        if isinstance(content, str) or (state.endswith("libraries") and not is_library(name)):
            return content
        return content.replace(b"new %d" % seed, (b"bob %d" if "account" in state else b"old %d")
                               % seed)

    if state in ("same", "a group's"):
        return files
    if state in ("empty", "no libraries"):
        return {name: content for name, content in files.items()
                if state != "empty" and not is_library(name)}
    return {name: rebuilt(name, content) for name, content in files.items()}


def replace_member(user, draw, folder, line, files, seed):
    """Starts a team, compiles a part of the project again on some hosts, and kills a member.
    Returns what its replacement has loaded, or None after the verdict of pvm-files(7) on "a file
    that you change after its use, but before the comparison"."""
    job = user.popen(["bash", "-c", line], cwd=user.tmp / folder)
    lines, rebuilt = pvmtest.Lines(job), set()

    def await_team():
        said = ""
        while said.count("gate") < 2:
            said += lines.next() + "\n"
        return said

    try:
        pids = re.findall(r"pid (\d+)", await_team())
        for top in user.tmp / folder, fakessh.own_view(user.tmp, "north", folder):
            for path in [top / name for name in files if draw.random() < 0.6]:
                # The placeholder of --same-path is inaccessible, and Path.is_file() would raise.
                if os.path.isfile(path) and not path.is_symlink():
                    path.write_bytes(path.read_bytes().replace(b"new %d" % seed, b"mod %d" % seed))
                    rebuilt.add(path.name)
        os.kill(int(draw.choice(sorted(pids))), signal.SIGKILL)
        with contextlib.suppress(pvmtest.Failure):
            return re.findall("(<.*>)@", await_team())
        job.wait(pvmtest.STEP_LIMIT_S)
    finally:
        job.terminate()
        out, said = job.communicate(timeout=pvmtest.STEP_LIMIT_S)
        print(line, out, said, sep="\n")
    used = re.search(r"a task used ~/\S*/(\S+) on north, which differs from yours", said.decode())
    assert job.returncode != 0 and used and used[1] in rebuilt
    return None


def judge(ended, wanted, line, state, variables):
    status, results, said = ended
    outcome = line, wanted, status, results, said
    got = [loaded for is_north, loaded in results if is_north]
    assert "<bob" not in str(got), outcome
    assert status == 0, outcome
    if got != [loaded for _, loaded in wanted]:
        assert len(got) == len(wanted), outcome
        assert "LD_PRELOAD" in variables and re.search(r'north"?: it uses its own ', said), outcome
    elif state not in ("stale", "stale libraries") and not variables:
        assert not re.search("its own|leaves out", said), outcome


@planted(stale={"loaded": ["<a>", "<old>"]}, lost_line={"loaded": ["<a>"]},
         repeated_line={"loaded": ["<a>", "<b>", "<b>"]},
         other_account={"loaded": ["<a>", "<bob>"], "said": "north: it uses its own b"},
         crash={"status": CRASH, "said": "north gets no jobs"},
         unexpected_error={"status": 255, "said": "out of memory"})
def test_the_judge(change, is_right):
    results = [(True, name) for name in change.get("loaded", ["<a>", "<b>"])]
    ended = change.get("status", 0), results, change.get("said", "")
    assert accepts(judge, ended, [(False, "<a>"), (False, "<b>")], "", "empty", "") == is_right


@pytest.mark.parametrize("seed", pvmtest.seeds(6, 300, 2000))
def test_drawn_case(user, seed):
    draw = random.Random(seed)
    way, state = list(WAYS)[seed % len(WAYS)], draw.choice(STATES)
    flag = draw.choice(["", "--copy"])
    folder = f"{OF_OTHER if 'account' in state or 'group' in state else 'own'}/w{seed}"
    print(f"{way} {flag}, host: {state}")
    status = 1
    while status != 0:  # until the loader finds all libraries
        shutil.rmtree(user.tmp / folder, ignore_errors=True)
        programs, variables, files = draw_project(user, draw, user.tmp / folder,
                                                  way != "pvm_spawn", seed)
        words = list(map(shlex.quote, programs))
        command = draw.choice(["%s" % words[0], "%s | grep ." % words[0],
                               "%s; %s" % tuple(words)]) if "COMMAND" in WAYS[way] else words[0]
        user.put(folder, files)
        status, wanted, _ = user.run_in(folder, f"set -eo pipefail; {variables}{command}")
    if state != "no folder":
        user.put(folder, files_of_host(state, files, seed), "north")
    line = WAYS[way].replace("COPY", flag).replace("PROGRAM", words[0])
    line = variables + line.replace("COMMAND", shlex.quote(command + " #"))
    if way == "replacement":
        line = line.replace("RUNNER", draw.choice(["", "env A=1"]))
        if variables and "env A=1" in line:
            assignment = variables[len("export "):-len("; ")]
            line = line[len(variables):].replace("A=1", assignment)
        got = replace_member(user, draw, folder, line, files, seed)
        assert got in ([wanted[0][1]], None), line
    else:
        judge(user.run_in(folder, line), wanted, line, state, variables)
    shutil.rmtree(user.tmp / folder)


# ---- stories ----

def test_a_program_has_hundreds_of_libraries(user):
    count = pvmtest.size(130, 600)
    files = {f"lib{i}.so": user.library.make(
        str(i), [f"lib{k}.so" for k in range(3 * i + 1, 3 * i + 4) if k < count])
        for i in range(count)}
    user.put("many", {**files, "sim": user.program.make("sim", ["lib0.so"], None, DT_RPATH,
                                                        "$ORIGIN")})
    status, results, said = user.run_in("many", "./sim; pvm -np 2 ./sim")
    assert status == 0 and [loaded for _, loaded in results] == [results[0][1]] * 3, said


def test_each_program_of_a_job_loads_its_own_of_two_namesakes(user):
    user.put("namesakes", {
        "a": user.program.make("a", ["liba.so", LIBRARIES[-1]], run_path="$ORIGIN/v1"),
        "b": user.program.make("b", ["liba.so"], run_path=f"{user.tmp}/namesakes/v2"),
        "v1/liba.so": user.library.make("v1"), "v2/liba.so": user.library.make("v2"),
        "v1/" + LIBRARIES[-1]: user.library.make("pcre")})
    # These words name no tool that would end the check.
    command = "./a | grep .; ./b; cp v1/liba.so v2; cd v1; ../b; true alltrace valgrind.log"
    _, got, said = user.run_in("namesakes", f"pvm run --no-local '{command} #' ::: 1")
    user.put("namesakes", {"v2/liba.so": user.library.make("v2")})
    wanted = [(True, loaded) for _, loaded in user.run_in("namesakes", command)[1]]
    assert got == wanted and len(got) == 3, said


@pytest.mark.parametrize("index, command", list(enumerate([
    "pushd debug; ./sim; popd; ./sim", "cat script; [ 1 = 2 ] && cd debug; ./sim",
    "./abs; ./script | grep .", "cat script; LD_LIBRARY_PATH=other ./sim",
    "cat script; cd debug && env -i ./sim", "cat script; env a.b=c MEMBER=/usr/bin/env ./sim",
    "./ltrace ./sim"])))
def test_a_check_of_namesakes_changes_no_start_that_is_right(user, index, command):
    folder = f"right{index}"
    files = {"abs": user.program.make("abs", [LIBRARIES[-1]], run_path=f"{user.tmp}/{folder}/lib"),
             "lib/" + LIBRARIES[-1]: user.library.make("pcre"), "script": b"#!/bin/sh\n./abs\n",
             "other/liba.so": user.library.make("other"),
             "ltrace": b'#!/bin/sh\nhead -c 4 "$1" | grep -q ELF && "$@"\n'}
    for top in "./", "debug/":
        files[top + "sim"] = user.program.make(top, ["liba.so"], run_path="$ORIGIN")
        files[top + "liba.so"] = user.library.make(top + "a")
    user.put(folder, files)
    _, got, said = user.run_in(folder, f"pvm run --no-local '{command} #' ::: 1")
    _, wanted, said_here = user.run_in(folder, command)
    assert got and [loaded for _, loaded in got] == [loaded for _, loaded in wanted], said
    assert ("\na.b=c" in said) == ("\na.b=c" in said_here)


@pytest.mark.parametrize("index, change, loaded", [
    (0, "true", "<new><sim>"), (1, "cp built sim", "<built>"), (2, "cp built.so liba.so", None),
    (3, "cp old.so liba.so", None)])
def test_a_run_path_to_the_hosts_own_folder_gives_no_stale_library(user, index, change, loaded):
    folder = f"run_path{index}"
    user.put(folder, {"liba.so": user.library.make("old")}, "north")
    user.put(folder, {
        "sim": user.program.make("sim", ["liba.so"], None, DT_RPATH, str(user.tmp / folder)),
        "liba.so": user.library.make("new"), "built": user.program.make("built"),
        "built.so": user.library.make("built"), "old.so": user.library.make("old")})
    status, got, said = user.run_in(folder, f"pvm run --copy --no-local '{change}; ./sim #' ::: 1")
    assert (status, got) == ((0, [(True, loaded)]) if loaded else (1, [])), said
    assert ("runs from PVM's cache" in said) == (change == "true"), said
    assert loaded or re.search("(?s)has changed .*liba.so.*link the program", said), said


def test_a_copy_finds_versions_of_symbols_and_opens_its_library_by_soname(user):
    user.put("versions", {
        "map": b"V1 { global: f; };", "f.c": b"int f(void) { return 7; }",
        "main.c": rb"""#include <dlfcn.h>
#include <stdio.h>
int f(void);
int main(void) { printf("<%d %d>@\n", f(), dlopen("libf.so.1", RTLD_NOW) != NULL); }"""})
    said = user.run_in("versions", "cc -shared -fPIC f.c -o libf.so.1 "
                       "-Wl,-soname,libf.so.1,--version-script,map && "
                       "cc main.c libf.so.1 -ldl -Wl,-rpath,$PWD -o sim && "
                       "pvm run --no-local ./sim ::: 1")[2]
    assert "<7 1>" in said


def test_the_libraries_that_env_chooses_are_compared_and_sent(user):
    def project(build):
        return {"sim": user.program.make("sim", ["liba.so"], None, DT_RUNPATH, "$ORIGIN/v1"),
                "v1/liba.so": user.library.make("v1"), "v2/liba.so": user.library.make(build)}

    command = "/usr/bin/env LD_LIBRARY_PATH=$PWD/v2 $PWD/sim"
    both = [(False, "<new><sim>"), (True, "<new><sim>")]
    user.put("env", project("new"))
    for line in "pvm -np 2 ", "travel spawn 2 ":
        _, results, said = user.run_in("env", line + command)
        assert sorted(results) == both, (line, results, said)
    said = user.run_in("env", "pvm run --no-local 'LD_LIBRARY_PATH=v2 ./sim {}' ::: 1")[2]
    assert "the command sets LD_LIBRARY_PATH" in said
    user.put("env", project("old"), "north")
    for line in "pvm -np 2 ", "PVM_COPY=on pvm -np 2 ":  # a copy hides the old project
        assert sorted(user.run_in("env", line + command)[1]) == both


def test_a_host_that_lacks_the_build_of_ld_preload_is_named(user):
    user.put("preload", {"sim": user.program.make("sim")})
    user.sh("cd preload; echo 'int build = 1;' | cc -shared -fPIC -xc - -o pre.so")
    library = (user.tmp / "preload/pre.so").read_bytes()
    for content, warning in ((None, "LD_PRELOAD there"), (library, None),
                             (library + b"old", "it uses its own .*pre.so")):
        if content:
            user.put("preload", {"pre.so": content}, "north")
        for line in ("pvm -np 2 env %s ./sim", "%s pvm -np 2 ./sim",
                     "%s pvm run --no-local ./sim ::: 1"):
            said = user.run_in("preload", line % 'LD_PRELOAD="$LD_PRELOAD $PWD/pre.so"')[2]
            assert (re.search("north.*" + warning, said) if warning
                    else "LD_PRELOAD" not in said), (line, warning, said)


def test_the_folder_of_pvm_gives_a_copy_only_the_libraries_of_pvm(user):
    user.put("beside", {"sim": user.program.make("sim", ["libpvm3.so.3"])})
    said = user.run_in("beside", f"LD_LIBRARY_PATH={user.build.lib} pvm run --no-local "
                       "'./sim; for d in ${LD_LIBRARY_PATH//:/ }; do echo has $(ls $d); done #' "
                       "::: 1")[2]
    assert re.search("(?m)^has libfpvm3.so.3 libgpvm3.so.3 libpvm3.so.3 pvm3$", said)


def test_a_file_of_another_account_is_refused_where_no_copy_can_take_its_place(user):
    folder = OF_OTHER + "/refused"
    script = b'#!/bin/sh\necho "<%s>@$PVM_TMP"\n'
    user.put(folder, {"s": script % b"new", "sim": user.program.make("new", run_path="$ORIGIN"),
                      "abs": user.program.make("new", run_path=str(user.tmp / folder))})
    user.put(folder, {"s": script % b"bob", "libc.so.6": user.library.make("bob"),
                      "sim": (user.tmp / folder / "sim").read_bytes()}, "north")
    for line in ("PVM_COPY=0 travel spawn 2 ./s", "PVM_COPY=0 pvm -np 2 sh s",
                 "PVM_COPY=0 pvm run --no-local sh s ::: 1", "pvm -np 2 ./abs"):
        status, results, said = user.run_in(folder, line)
        assert status in (1, 255) and "bob" not in str(results), (line, results, said)
        assert re.search("north.*/refused/.* is not yours", said), (line, said)
    assert (True, "<new>") in user.run_in(folder, "pvm -np 2 ./sim")[1]


def test_an_installed_interpreter_is_that_of_each_host(user):
    for host, build in (None, "new"), ("north", "own"):
        user.put("julia", {"bin/julia": user.program.make(build), "lib/julia/sys": b""}, host)
    _, results, said = user.run_in("julia", "pvm --copy -np 2 bin/julia")
    assert sorted(results) == [(False, "<new>"), (True, "<own>")], (results, said)


def test_a_program_that_the_loader_refuses_is_not_called_missing(user):
    user.put("broken", {"sim": user.program.make("sim", ["liba.so", "libnone.so"], None, DT_RPATH,
                                                 "$ORIGIN"), "liba.so": user.library.make("a")})
    status, _, said = user.run_in("broken", "pvm run --no-local ./sim ::: 1")
    assert status == 1 and "libnone.so" in said and "lacks" not in said, (status, said)


@pytest.fixture
def noexec(user):
    def add_again(login):
        user.write("north.env", login)
        user.sh("pvm delete north && pvm add north")

    add_again("setup='for each in $HOME/pvm-work $PVM_TMP/pvm-work-'$(id -u)'; do\n"
              "mount -t tmpfs -o X-mount.mkdir=700,mode=700,noexec none $each; done'\n")
    yield
    add_again(MOUNTS)


def test_a_program_runs_from_the_cache_if_nothing_may_run_in_a_copy(user, noexec):
    user.put("noexec", {"sim": user.program.make("sim")})
    for command in "./sim", "'./sim {} | cat'", "nice ./sim":
        status, results, said = user.run_in("noexec", f"pvm run --no-local {command} ::: 1")
        assert (status, results) == (0, [(True, "<sim>")]), (command, said)

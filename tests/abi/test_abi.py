# SPDX-License-Identifier: BSD-3-Clause
"""Checks what programs compiled elsewhere rely on: names, sizes, layouts, constants, functions.

Ours against the lists in this folder always; against the original's header too where it is
installed (pvm-dev). Also that the archive hides everything but the interface: a program with
functions of our internal names links with it."""
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

import pvmtest
from planting import accepts, planted

HERE = pathlib.Path(__file__).resolve().parent
ORIGINAL = pathlib.Path("/usr/include/pvm3.h")
HEADERS = ["pvm3.h", "pvmproto.h", "pvmtev.h"]
# Surface ABI-10: name and size.
DATA_SIZES = {
    "pvm_errno": 4, "pvm_errlist": 296, "pvm_nerr": 4, "pvmtevinfo": 6104, "pvmtevdidlist": 1968,
    "pvmctrc": 68, "pvmtrc": 68, "pvmmytid": 4, "pvmmyptid": 4, "pvmmyupid": 4, "pvmmyctx": 4,
    "pvmmydsig": 4, "pvmschedtid": 4, "pvmautoerr": 4, "pvmdebmask": 4, "pvmrouteopt": 4,
    "pvmfrgsiz": 4, "pvmudpmtu": 4, "pvmrescode": 4, "pvmshowtaskid": 4, "pvmnoreset": 4,
    "pvmnoresetindex": 4, "pvmnsibs": 4, "pvmtoplvl": 4, "pvm_useruid": 4, "pvmsibtids": 8,
    "pvmmytaskname": 8, "pvmrbuf": 8, "pvmsbuf": 8, "pvmrxlist": 8, "pvmmboxclasses": 8,
    "waitlist": 8,
}
# Constants that the original derives from sizes of its own packets.
NOT_COMPARED = {"MAXHDR", "PVMTMPNAMLEN"}
LAYOUTS = {
    "pvmhostinfo": ["hi_tid", "hi_name", "hi_arch", "hi_speed", "hi_dsig"],
    "pvmtaskinfo": ["ti_tid", "ti_ptid", "ti_host", "ti_flag", "ti_a_out", "ti_pid"],
    "pvmminfo": ["len", "ctx", "tag", "wid", "enc", "crc", "src", "dst"],
    "pvmmboxinfo": ["mi_name", "mi_nentries", "mi_indices", "mi_owners", "mi_flags"],
    "Pvmtracer": ["trctid", "trcctx", "trctag", "outtid", "outctx", "outtag", "trcbuf", "trcopt",
                  "tmask"],
    "Pvmtevinfo": ["name", "desc_status", "mark", "total", "count"],
    "Pvmtevdid": ["did", "desc"],
}
# Surface ABI-11 to ABI-15, in the order above: size, then each offset.
LAYOUTS_64 = """32 0 8 16 24 28
32 0 4 8 12 16 24
32 0 4 8 12 16 20 24 28
40 0 8 16 24 32
68 0 4 8 12 16 20 24 28 32
56 0 8 16 32 48
16 0 8
"""
PROGRAM = """
#include <stdio.h>
#include <pvm3.h>
int list_add(void), log_info(void), buf_new(void), heap_set(void), map_get(void), note(void);
int result(void), task_enrol(void), client_create(void);
int list_add(void) { return 1; }
int log_info(void) { return 1; }
int buf_new(void) { return 1; }
int heap_set(void) { return 1; }
int map_get(void) { return 1; }
int note(void) { return 1; }
int result(void) { return 1; }
int task_enrol(void) { return 1; }
int client_create(void) { return 1; }
int main(void)
{
    int value = 7, back = 0;
    const int own = list_add() + log_info() + buf_new() + heap_set() + map_get() + note() +
                    result() + task_enrol() + client_create();
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&value, 1, 1);
    pvm_setrbuf(pvm_getsbuf());
    pvm_upkint(&back, 1, 1);
    printf("%d %d\\n", own, back);
    return 0;
}
"""
GROUPS = """
#include <pvm3.h>
enum { PVM_INT64, PVM_UINT64 };
int pvm_allreduce(int own) { return own; }
int plan_make(int own) { return own; }
int main(void)
{
    int type = PVM_INT, x = pvm_allreduce(plan_make(2)), y = 3, count = 1, info;
    PvmSum(&type, &x, &y, &count, &info);
    return pvm_gsize("") == PvmNullGroup && x == 5 ? 0 : 1;
}
"""
TEAMS = """
#include <pvmteam.h>
int pvm_state = 1;
int pvm_broadcast(void) { return pvm_state; }
int pvm_gatherv(void) { return 1; }
int pvm_scatterv(void) { return 1; }
int pvm_split(void) { return pvm_broadcast() + pvm_gatherv() + pvm_scatterv(); }
int main(void) { return pvm_gsize("") == PvmNullGroup && pvm_split() == 3 ? 0 : 1; }
"""
OWN_ROUTINES = """
subroutine pvmfsplit(n)
  n = 6
end subroutine
subroutine pvmfstate(n)
  n = n + 1
end subroutine
program own
  use pvm3
  call pvmfgsize('', n)
  call pvmfsplit(n)
  call pvmfstate(n)
  print '(i0)', n
end program
"""
SHOW = r"""
#include <stdarg.h>
#define SHOW(x) _Generic((x), char *: text, default: number)(0, (x))
static void text(int n, ...) { va_list a; va_start(a, n); puts(va_arg(a, char *)); }
static void number(int n, ...) { va_list a; va_start(a, n); printf("%d\n", va_arg(a, int)); }
"""
SYSTEM = "#include <stddef.h>\n#include <stdio.h>\n#include <sys/time.h>\n"

on_64_bits = pytest.mark.skipif(sys.maxsize < 2**32, reason="only 64 bits have these sizes")


def run(*command, text=None):
    done = subprocess.run(command, input=text, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


class Compiler:
    """Its methods take a folder with the headers, or the text of a program."""

    def __init__(self, folder):
        self.words, self.folder = os.environ.get("CC", "cc").split(), folder

    def __call__(self, text, *options):
        (self.folder / "main.c").write_text(text)
        return run(*self.words, self.folder / "main.c", *options)

    def output(self, text, *options):
        self(text, *options, "-o", self.folder / "main")
        return run(self.folder / "main")

    def macros(self, include, form=" .+"):
        """Those of the headers with |form| after the name: constants, if none is given."""
        with_pvm, without = (set(re.findall(rf"(?m)^#define (\w+){form}$", self(text, "-E", "-dM")))
                             for text in (includes(include), SYSTEM))
        return with_pvm - without

    def values(self, include, expressions):
        """As a program sees them."""
        calls = "".join(f"SHOW({expression});\n" for expression in expressions)
        out = self.output(includes(include) + SHOW + "int main(void) {\n%s}" % calls, "-w")
        return dict(zip(expressions, out.splitlines(), strict=True))

    def layouts(self, include):
        lines = []
        for name, fields in LAYOUTS.items():
            lines += [f'printf("%zu", sizeof(struct {name}));',
                      *(f'printf(" %zu", offsetof(struct {name}, {field}));' for field in fields),
                      'puts("");']
        return self.output(includes(include) + "int main(void) {%s}" % "\n".join(lines), "-w")

    def prototypes(self, include):
        """The declarations of functions, one text each."""
        own, keep = [], False
        for line in self(includes(include), "-E").splitlines():
            if marker := re.match(r'# \d+ "(.*?)"', line):
                keep = marker[1].startswith(str(include))
            elif keep:
                own.append(line)
        text = re.sub(r"\s+", " ", " ".join(own))
        return re.findall(r"((?:int|void|char \*|int \(\*)\s?\w+\([^;{}]*\)[^;{}]*;)", text)


def includes(folder):
    return SYSTEM + "".join(f'#include "{folder}/{header}"\n' for header in HEADERS)


@pytest.fixture
def cc(tmp_path):
    return Compiler(tmp_path)


@pytest.fixture
def theirs():
    """The folder of the original's headers."""
    if not ORIGINAL.exists() or "3.4.6" not in ORIGINAL.read_text(errors="replace"):
        pytest.skip("the original's headers are not installed")
    return ORIGINAL.parent


def defined(library):
    """Names and sizes of global definitions."""
    listing = run("nm", "-S", "-g", "--defined-only", *["-D"] * (library.suffix != ".a"), library)
    return {words[-1]: int(words[1], 16) if len(words) == 4 else 0
            for words in map(str.split, listing.splitlines()) if len(words) >= 3}


def judge_names(names, library, private=()):
    """But for those that begin with |private|, they are the names in the list of |library|."""
    lines = (HERE / f"{library}.symbols").read_text().splitlines()
    listed = [line.split()[0] for line in lines if line[:1].isalpha()]
    assert (sorted(name for name in names if not name.startswith(private)) ==
            sorted(name for name in listed if not name.startswith(private)))


def judge_sizes(names):
    assert {name: names.get(name) for name in DATA_SIZES} == DATA_SIZES


# ---- the libraries ----

@pytest.mark.parametrize("file, private", [
    ("libpvm3.so.3", ()), ("libpvm3.a", ()),
    ("libgpvm3.so.3", "pvmi_"), ("libgpvm3.a", "pvmi_"),  # between the two libraries
    ("libfpvm3.a", "__")])  # the module's procedures are of the compiler that made it
def test_a_library_shows_the_listed_names(build, file, private):
    judge_names(defined(build.lib / file), file.partition(".")[0], private)


@on_64_bits
def test_data_symbols_have_the_sizes_of_the_original(build):
    judge_sizes(defined(build.lib / "libpvm3.so.3"))


@on_64_bits
@planted(lost_name={"pvm_send": None}, further_name={"list_add": 9}, other_size={"pvm_errno": 8})
def test_the_judges(build, change, is_right):
    names = defined(build.lib / "libpvm3.so.3") | change
    names = {name: size for name, size in names.items() if size is not None}
    assert (accepts(judge_names, names, "libpvm3") and accepts(judge_sizes, names)) == is_right


def test_libpvm3_has_its_soname_and_no_versions_and_needs_only_libc(build):
    dynamic = run("readelf", "-d", "-V", build.lib / "libpvm3.so.3")
    assert "Library soname: [libpvm3.so.3]" in dynamic
    assert "Version definition section" not in dynamic
    for name in re.findall(r"NEEDED.*\[(.*)\]", dynamic):
        assert re.match(r"libc|ld-|libpthread|libdl|libasan|libubsan|libtsan", name)


def test_the_loader_chooses_nothing_in_libpvm3(build):
    """Every task loads it: a choice by the loader asks the processor, which takes long under a
    hypervisor, also of tasks that never make use of it."""
    relocations = run("readelf", "-r", "-W", build.lib / "libpvm3.so.3")
    assert "Relocation section" in relocations and "_IRELATIV" not in relocations


def test_the_loader_refuses_a_group_library_with_another_protocol(build, cc):
    """Its private calls may differ, so the program must not start."""
    required = f"pvmi_protocol_{pvmtest.protocol_version()}"
    program = cc.folder / "half_static"
    cc('#include <pvm3.h>\n'
       'int main(int argc, char **argv) { return argc > 1 && pvm_gsize("g"); }\n',
       "-I", build.include, build.lib / "libgpvm3.a", build.lib / "libpvm3.so.3",
       f"-Wl,-rpath,{build.lib}", "-o", program)
    run(program)
    program.write_bytes(program.read_bytes().replace(required.encode(), b"pvmi_protocol_00"))
    done = subprocess.run([program], capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "pvmi_protocol_00" in done.stderr
    assert required in run("nm", "-D", "-u", build.lib / "libgpvm3.so.3")


def test_libgpvm3_asks_for_no_libpvm3(build):
    dynamic = run("readelf", "-d", build.lib / "libgpvm3.so.3")
    assert "Library soname: [libgpvm3.so.3]" in dynamic and "libpvm3" not in dynamic


def test_programs_with_functions_of_our_names_link_with_the_archives(build, cc):
    assert cc.output(PROGRAM, "-I", build.include, build.lib / "libpvm3.a") == "9 7\n"
    for text in GROUPS, TEAMS:
        cc.output(text, "-I", build.include, build.lib / "libgpvm3.a", build.lib / "libpvm3.a")


def test_a_program_that_uses_pvm3_may_have_routines_of_later_names(build, tmp_path):
    modules = build.folder / "src/library/libfpvm"
    if not (modules / "pvm3.mod").exists():
        pytest.skip("no gfortran")
    (tmp_path / "own.f90").write_text(OWN_ROUTINES)
    run("gfortran", "-I", modules, tmp_path / "own.f90", "-o", tmp_path / "own",
        *(build.lib / f"lib{name}3.a" for name in ("fpvm", "gpvm", "pvm")))
    assert run(tmp_path / "own") == "7\n"


def test_all_fortran_routines_of_the_original_are_there(build):
    top = pathlib.Path("/usr/lib")
    archive = min([*top.glob("libfpvm3.a"), *top.glob("*/libfpvm3.a")], default=None)
    if not archive:
        pytest.skip("its libfpvm3.a is not installed")
    routines = {name for name in defined(archive) if name.endswith("_")}
    assert len(routines) > 60 and routines <= set(defined(build.lib / "libfpvm3.a"))


# ---- the headers ----

@on_64_bits
def test_structures_have_the_known_layouts(build, cc):
    assert cc.layouts(build.include) == LAYOUTS_64


@pytest.mark.parametrize("language", ["c", "c++"])
def test_the_headers_compile_without_stdio_before_them(build, cc, language):
    words = ([*cc.words, "-std=c99", "-pedantic"] if language == "c" else
             list(filter(shutil.which, ["c++", "g++", "clang++"]))[:1])
    if not words:
        pytest.skip("no compiler")
    text = ("".join(f'#include "{header}"\n' for header in HEADERS) +
            "int old_way __ProtoGlarp__((int, char *));\n"
            "#include <stdio.h>\nint main(void) { return 0; }\n")
    run(*words, "-Wall", "-Wextra", "-Werror", "-I", build.include, "-fsyntax-only", "-x", language,
        "-", text=text)


def test_every_macro_and_guard_of_the_original_is_there(build, cc, theirs):
    assert cc.macros(theirs, ".*") <= cc.macros(build.include, ".*")


def test_every_constant_is_worth_what_it_is_in_the_original(build, cc, theirs):
    names = sorted(name for name in cc.macros(theirs) - NOT_COMPARED if not name.startswith("_"))
    assert len(names) > 200
    assert cc.values(build.include, names) == cc.values(theirs, names)


def test_sequence_numbers_compare_as_in_the_original(build, cc, theirs):
    edges = 0, 1, 20000, 32767, 32768, 32769, 50000, 65535
    calls = [f"NEXTSEQNUM({a})" for a in edges]
    calls += [f"{name}({a},{b})" for name in ("SEQLESSTHAN", "SEQNUMCOMPARE")
              for a in edges for b in edges]
    assert cc.values(build.include, calls) == cc.values(theirs, calls)


def test_structures_are_laid_out_as_in_the_original(build, cc, theirs):
    assert cc.layouts(build.include) == cc.layouts(theirs)


def test_functions_are_declared_as_in_the_original(build, cc, theirs):
    # The original declares what pvm_recvf() returns as a function of a function: a slip there.
    declared = [text for text in cc.prototypes(build.include) if "pvm_recvf" not in text]
    assert len(declared) > 100
    cc(includes(theirs) + "\n".join(declared), "-fsyntax-only")

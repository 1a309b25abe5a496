# SPDX-License-Identifier: BSD-3-Clause
"""The generic build takes from the C library only what POSIX declares, and a few calls that macOS
and the BSDs have too. It names no file in /proc or /sys."""
import re
import subprocess

HEADERS = """arpa/inet assert ctype dirent dlfcn errno fcntl fenv fnmatch ftw glob grp inttypes
langinfo libgen locale math net/if netdb netinet/in poll pthread pwd regex sched setjmp signal spawn
stdio stdlib string strings sys/mman sys/resource sys/select sys/socket sys/stat sys/statvfs
sys/time sys/uio sys/utsname sys/wait termios time unistd wchar wctype""".split()
COMMON = set("""dladdr dlinfo environ flock freeifaddrs getentropy getifaddrs getloadavg ioctl
memmem strsep usleep wait4""".split())
# Users type these paths, or are told of them: src/common/system/paths.h.
TEXTS = {"/proc/", "/proc/self/fd/", "/proc/sys/kernel/yama/ptrace_scope"}
# It looks for this text in users' programs, and warns of it.
DAEMONS_TEXTS = {"/proc/self/exe"}


def output(*command, **more):
    return subprocess.run(command, capture_output=True, text=True, check=True, **more).stdout


def test_no_program_needs_anything_of_linux(build):
    source = "".join("#include <%s.h>\n" % name for name in HEADERS)
    known = COMMON | set(re.findall(r"\w+", output(
        "cc", "-E", "-std=c11", "-D_XOPEN_SOURCE=700", "-D_FILE_OFFSET_BITS=64", "-",
        input=source)))
    assert "openat" in known and not known & {"pipe2", "syscall", "madvise"}
    for path in sorted([*build.stage.rglob("*"), *build.folder.glob("python/pvm/*.so")]):
        if path.is_symlink() or not path.is_file() or path.read_bytes()[:4] != b"\x7fELF":
            continue
        # Names that begin with _ belong to the compiler, or stand behind a macro.
        names = re.findall(r" ([a-z]\w*)@GLIBC", output("nm", "-Du", path))
        texts = re.findall(r"(?<![\w.])/(?:proc|sys)\b[\w/]*",
                           output("readelf", "-p", ".rodata", path, errors="replace"))
        allowed = TEXTS | DAEMONS_TEXTS if path.name == "pvmd" else TEXTS
        assert sorted(set(names) - known | set(texts) - allowed) == [], path

# SPDX-License-Identifier: BSD-3-Clause
"""tools/deps.sh installs little and says so. Its PATH has mocks of apt, sudo and pkg-config."""
import shutil

import pytest

pytestmark = pytest.mark.newer

# It answers with the values of __clang_major__ and __GNUC__.
COMPILER = 'cat >/dev/null; cat "version.${0##*/}" 2>/dev/null || echo __clang_major__ 16'
# The files of the current folder are the state: lacks.LIBRARY, offers.PACKAGE, lists, stale, ...
MOCKS = {
    "meson": "cat version.meson", "ninja": "", "objcopy": "", "clang-format-22": "",
    "cc": COMPILER,
    "python3": "! [ -e lacks.pytest ]",
    "id": "if [ -e root ]; then echo 0; else echo 1000; fi",
    "uname": "cat system 2>/dev/null || echo Linux",
    "pkg-config": '[ "$1" = --modversion ] && exec cat "version.$2"; ! [ -e "lacks.$2" ]',
    "sudo": """[ "$1" = -n ] && shift && ! [ -e password ] || exit 1
        case $1 in *=*) [ -e no-setenv ] && exit 1; shift ;; esac
        [ "$1" = apt-get ] && BY_SUDO=1 exec "$@" """,
    "apt-cache": r"""shift
        for name; do
            [ -e lists ] && [ -e "offers.$name" ] || continue
            printf '%s:\n  Installed: (none)\n  Candidate: %s\n' "$name" \
                "$(cat "version.$name" 2>/dev/null || echo 10.0)"
        done""",
    "apt-get": """case $* in
        --version) exit ;;
        indextargets*) ! [ -e lists ] || echo 'MetaKey: main'; exit ;;
        --print-uris*)
            echo '1 upgraded, 6 newly installed, 0 to remove and 3 not upgraded.'
            echo 'Need to get 2.5 MB/12.5 MB of archives.'
            echo 'After this operation, 48.2 MB of additional disk space will be used.'
            exit ;;
        esac
        [ -e root ] || [ "$BY_SUDO" ] || exit 100
        case $* in *update) echo update >>calls; rm -f stale; : >lists; exit ;; esac
        words=$*
        echo "install ${words#* install }" >>calls
        if [ -e stale ]; then echo 'E: 404 Not Found'; exit 100; fi
        case $* in *clang-22) cp bin/cc bin/clang-22 ;; esac
        for name; do rm -f "lacks.${name%-dev}" "lacks.${name%1-dev}"; done""",
}
WEB = ["lacks.libmicrohttpd", "offers.libmicrohttpd-dev"]
UV = ["lacks.libuv", "offers.libuv1-dev"]
NO_WEB = "deps: left out: `pvm web`; install libmicrohttpd-dev\n"


@pytest.fixture(autouse=True)
def mocks(vm):
    for name, text in MOCKS.items():
        vm.write(f"bin/{name}", f"#!/bin/sh\n{text}\n")
    for name in "awk", "cat", "cmp", "cp", "env", "mkdir", "readlink", "rm", "tail":
        (vm.folder / "bin" / name).symlink_to(shutil.which(name))


def deps(vm, target, *state, status=0, **variables):
    """Adds these files to the state. Returns what deps.sh says, and how it has called apt."""
    for name in "calls", *state:
        vm.write(name, "")
    outcome = vm.run([vm.build.source / "tools/deps.sh", target],
                     env=dict(variables, PATH=vm.folder / "bin"))
    assert outcome.status == status, outcome
    return outcome.out + outcome.err, vm.read("calls").splitlines()


@pytest.mark.parametrize("who", ["root", "sudo-for-apt-get", "no-setenv"])
def test_it_says_what_and_how_much_installs_and_is_silent_afterwards(vm, who):
    assert deps(vm, "build", "lists", who, *WEB) == (
        "deps: installing libmicrohttpd-dev\n"
        "deps: with dependencies 7 packages, 2.5 MB to fetch, 48.2 MB on disk\n",
        ["install libmicrohttpd-dev"])
    assert deps(vm, "build") == ("", [])


@pytest.mark.parametrize("thing, version, state, words", [
    ("meson", "0.56.2", ["lists"], "Meson 1.0 or newer, and this system has 0.56.2"),
    ("libcrypto", "1.1.1w", ["lists"], "OpenSSL 3.0 or newer, and this system has 1.1.1w"),
    ("libuv1-dev", "2:1.9.1-3", [], "libuv 1.30 or newer, and this system has 1.9.1-3")])
def test_a_version_that_is_too_old_is_told_before_any_install(vm, thing, version, state, words):
    vm.write(f"version.{thing}", version)
    said, calls = deps(vm, "build", *state, *UV, *WEB, status=1)
    assert words in said and set(calls) <= {"update"}


@pytest.mark.parametrize("macros, words", [
    ("__clang_major__ 12", "`cc` is GCC 12"), ("__clang_major__ 15", "`cc` is GCC 15"),
    ("21 4", "`cc` is clang 21"), ("__clang_major__ __GNUC__", "`cc` is neither"),
    (None, "there is no `cc`")])
def test_without_a_new_compiler_it_stops_before_any_install(vm, macros, words):
    if macros:
        vm.write("version.cc", macros)
    else:
        (vm.folder / "bin/cc").unlink()
    said, calls = deps(vm, "check", "lists", "offers.gcc", *UV, status=1)
    assert f"needs GCC 16 or clang 22, or newer, but {words}.\n" in said and not calls
    assert "On Debian 12 and 13, run `export CC=clang-22`" in said


def test_a_new_compiler_beside_an_old_one_is_named_and_the_build_directory_keeps_it(vm):
    vm.write("version.cc", "__clang_major__ 12")
    vm.write("bin/gcc-16", f"#!/bin/sh\n{COMPILER}\n")
    assert "run `export CC=gcc-16` and try again" in deps(vm, "demo", status=1)[0]
    assert deps(vm, "demo", CC="gcc-16") == ("", [])
    vm.write("build/compiler", "gcc-16")
    assert deps(vm, "demo", "build/build.ninja") == ("", [])


def test_the_compiler_that_cc_names_is_installed_first_or_nothing_is(vm):
    said, calls = deps(vm, "demo", "lists", "offers.clang-22", *UV, CC="gcc-16", status=1)
    assert "has no gcc-16" in said and "CC=clang-22" in said and calls == ["update"]
    vm.write("version.clang-22", "22 4")
    assert deps(vm, "demo", CC="clang-22")[1] == ["install clang-22", "install libuv1-dev"]


@pytest.mark.parametrize("project", [".", "python"])
def test_meson_refuses_an_old_compiler_too(vm, project):
    vm.write("old", '#!/bin/sh\nexec cc -U__clang_major__ -U__GNUC__ -D__GNUC__=15 "$@"\n')
    done = vm.sh(f"CC=$PWD/old meson setup build {vm.build.source / project}", status=1)
    assert "needs GCC 16 or clang 22, or newer" in done.out and "old` is GCC 15" in done.out


def test_npm_installs_the_linters_of_the_page_once_and_only_with_a_new_node(vm):
    vm.write("bin/node", "#!/bin/sh\n! [ -e old-node ]\n")
    vm.write("bin/npm", '#!/bin/sh\necho "npm $1 $3" >>calls; ! [ -e stale ]\n')
    said, calls = deps(vm, "lint", "password", "old-node")
    assert "left out: the linters of the page; install Node.js 26" in said and not calls
    (vm.folder / "old-node").unlink()
    assert deps(vm, "lint", OFFLINE="1")[1] == []
    assert "because npm has failed" in deps(vm, "lint", "stale", BUILD="out")[0]
    (vm.folder / "stale").unlink()
    assert deps(vm, "lint", BUILD="out")[1] == ["npm ci out/page-lint"]
    assert deps(vm, "lint", BUILD="out")[1] == []


def test_the_demo_installs_nothing_optional(vm):
    assert deps(vm, "demo", "lists", *WEB, *UV)[1] == ["install libuv1-dev"]


def test_without_a_password_it_says_what_is_lost(vm):
    assert deps(vm, "build", "lists", "password", *WEB) == (NO_WEB, [])


@pytest.mark.parametrize("target", ["build", "check", "ci", "check-all", "bench"])
def test_offline_it_installs_nothing_and_says_what_is_lost(vm, target):
    said, calls = deps(vm, target, "lists", "root", *WEB, OFFLINE="1")
    assert NO_WEB in said and not calls


@pytest.mark.parametrize("target, count", [("build", 0), ("check", 1), ("ci", 3), ("check-all", 5)])
def test_each_check_wants_more_than_the_one_before_it(vm, target, count):
    names = ["patchelf", "chromium", "clang-tidy-22", "valgrind", "qemu-user"]
    said = deps(vm, target, "password")[0].split()
    assert [name for name in names if name in said] == names[:count]


def test_a_needed_thing_that_stays_missing_fails_with_the_line_that_brings_it(vm):
    said, _ = deps(vm, "demo", "lists", "password", *UV, status=1)
    assert "apt-get install libuv1-dev\n" in said


def test_a_package_that_the_release_lacks_is_told_and_the_lists_are_fetched_once(vm):
    assert deps(vm, "build", "lacks.libfabric", *WEB)[1] == ["update", "install libmicrohttpd-dev"]
    said, calls = deps(vm, "build")
    assert "has no libfabric-dev" in said and "left out: the fabric" in said and not calls


def test_stale_lists_are_fetched_again(vm):
    _, calls = deps(vm, "demo", "lists", "stale", *UV)
    assert calls == ["install libuv1-dev", "update", "install libuv1-dev"]


def test_absent_names_what_is_missing_and_installs_nothing(vm):
    said, calls = deps(vm, "absent", *WEB)
    assert "libmicrohttpd" in said.split() and "libuv" not in said and not calls


@pytest.mark.parametrize("system, line", [("Darwin", "brew install libuv openssl@3 libedit"),
                                          ("FreeBSD", "pkg install libuv openssl libedit"),
                                          ("NetBSD", "pkgin install libuv openssl editline")])
def test_another_system_is_told_its_own_packages_and_none_for_the_tests_of_linux(vm, system, line):
    vm.write("system", system)
    assert deps(vm, "check", "lists", "root", *WEB) == (NO_WEB.replace("-dev", ""), [])
    said, calls = deps(vm, "demo", *UV, "lacks.libcrypto", "lacks.libedit", status=1)
    assert said.endswith(f"deps:   {line}\n") and not calls


@pytest.mark.parametrize("system, line", [
    ("Darwin", "pip install --user --break-system-packages pytest"),
    ("FreeBSD", "pkg install devel/py-pytest"), ("NetBSD", "pkgin install py312-test")])
def test_the_check_of_another_system_needs_pytest_in_its_own_python(vm, system, line):
    vm.write("system", system)
    assert deps(vm, "check", "lacks.pytest", status=1)[0].endswith(line + "\n")


def test_an_unknown_target_is_refused(vm):
    assert "no target chek" in deps(vm, "chek", status=2)[0]

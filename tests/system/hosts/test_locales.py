# SPDX-License-Identifier: BSD-3-Clause
"""A host that lacks the user's locale gets it, and keeps its own."""
import os
import subprocess

import pytest

from computers import write

pytestmark = [pytest.mark.newer, pytest.mark.seconds(3)]

THERE = "-S north --no-local"
NUMBER = "/usr/bin/printf %.1f"
WARNING = "it lacks the locale xx_XX.ISO-8859-1, and "


def define_locale(vm, point, *target):
    """A tiny locale with this decimal point. localedef complains of the missing categories."""
    if not os.path.isdir("/usr/share/i18n/charmaps"):
        pytest.skip("needs the package locales")
    source = write(vm.home / "source", f"""
        LC_COLLATE
        copy "POSIX"
        END LC_COLLATE
        LC_NUMERIC
        decimal_point "{point}"
        thousands_sep ""
        grouping -1
        END LC_NUMERIC
    """)
    subprocess.run(["localedef", "-c", "--quiet", "-f", "ISO-8859-1", "-i", source, *target])


@pytest.fixture
def north(vm, hosts):
    """The user has the locale xx_XX as a folder, and north has yy_YY in its archive."""
    host = hosts.make("north")
    (host.home / "usr/lib/locale").mkdir(parents=True)
    (vm.home / "locales").mkdir()
    define_locale(vm, ";", f"--prefix={host.home}", "yy_YY.ISO-8859-1")
    define_locale(vm, ",", vm.home / "locales/xx_XX.iso88591")
    host.as_root(f"mount --bind {host.home}/usr/lib/locale /usr/lib/locale")
    vm.env.update(LOCPATH=str(vm.home / "locales"), LANG="xx_XX.ISO-8859-1", LC_ALL="")
    vm.ordinary.append(".*it lacks the locale")
    vm.start().sh("pvm add north")
    return host


def test_jobs_and_tasks_get_the_locale_and_the_hosts_archive_still_serves(vm, north):
    vm.write("job", f"#!/bin/sh\n{NUMBER} 1; LANG=yy_YY.ISO-8859-1 {NUMBER} 2; echo")
    assert "locale" not in vm.sh(f"pvm run {THERE} ./job ::: 1", "1,02;0\n").err
    assert "locale" not in vm.sh(f"pvm -np 2 {THERE} ./job", "1,02;0\n" * 2).err
    assert "LC_" not in vm.sh("pvm clean --dry-run -S north 2>&1").out


@pytest.mark.full
def test_a_pool_and_a_detached_run_get_the_locale(vm, north):
    assert vm.python("""
        import locale, pvm
        def point():
            locale.setlocale(locale.LC_ALL, "")
            return locale.localeconv()["decimal_point"]
        with pvm.Executor(1, hosts=["north"]) as ex:
            print(ex.options(host="north").submit(point).result())
    """).out == ",\n"
    vm.sh(f"pvm run {THERE} --detach --name far {NUMBER} ::: 1")
    vm.sh("pvm runs far wait >&2 && pvm runs far fetch", "1,0")


@pytest.mark.full
def test_a_locale_is_sent_from_an_archive(vm, north):
    inner = f"env -u LOCPATH LANG=yy_YY.ISO-8859-1 pvm run --only-hosts -S h0 {NUMBER} ::: 1"
    vm.write("task", f"#!/bin/sh\n{inner}; echo")
    vm.sh(f"pvm -np 1 {THERE} --copy-folder ./task", "1;0\n")


def test_a_locale_that_the_host_cannot_load_is_an_error_and_the_remedy_works(vm, north):
    refuser = north.write("refuser", "#!/bin/sh\ntest $LC_ALL = C.UTF-8 || echo no LC_ALL >&2")
    north.as_root(f"mount --bind {refuser} /usr/bin/locale")
    vm.sh("pvm delete north && pvm add north")
    for line in f"pvm run {THERE} true ::: 1 2 3", f"pvm -np 3 {THERE} true":
        done = vm.sh(line, status=None, err="or set LC_ALL=C.UTF-8")
        assert done.status != 0 and WARNING + "its C library cannot load yours" in done.err
        assert "locale" not in vm.sh(f"LC_ALL=C.UTF-8 {line}").err


@pytest.mark.full
def test_a_locale_that_the_user_lacks_too_is_no_news(vm, north):
    for line in f"pvm run {THERE} {NUMBER} ::: 1", f"pvm -np 1 {THERE} {NUMBER} 1":
        done = vm.sh(f"env LANG=zz_ZZ.UTF-8 LC_TERMINAL=iTerm2 {line}")
        assert done.out.strip() == "1.0" and "locale" not in done.err

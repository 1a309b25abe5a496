# SPDX-License-Identifier: BSD-3-Clause
"""Tests each form of a release in a fresh Debian root, in which forms.py runs offline. It needs
root, Debian's mirror and conda-forge. `tools/release.sh install` runs it; PVM_TEST_DIST names the
folder of the release."""
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

import pytest

import forms
import pvmtest
from computer import SOURCE

DIST = pathlib.Path(pvmtest.setting("DIST", str(SOURCE / "dist"))).resolve()
LIMIT_S = 1200
NOBODY = 65534  # root would make a /var/tmp on the bare host, and copy there
INSTALLED = ("gcc libc6-dev pkgconf python3-pytest openssh-client pvm pvm-dev pvm-examples "
             "tablix2 slang-pvm slsh netpipe-pvm").split()
# Only downloaded, so that a form which needs one of them and does not say so fails.
DOWNLOADED = " ".join([*forms.TOOLS.values(), "libuv1 libfuse3-3 libmicrohttpd12"]).split()
# Lays the archive $0 out as a build, opens FUSE to all users as udev does, and runs a command.
STAGE_WITH_FUSE = """chmod 755 .; tar xf "$0"; mv pvm-* stage
                     mknod -m 666 fuse c 10 229; mount --bind fuse /dev/fuse; exec "$@" """


def output_of(*command):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", timeout=LIMIT_S)
    assert done.returncode == 0, done.stdout[-6000:]
    return done.stdout


def root(*words):
    return output_of(SOURCE / "packaging/root.sh", *words)


def prepare_conda(folder):
    """Fills the folder with micromamba and an environment of the package's dependencies."""
    assert shutil.which("micromamba"), "micromamba is not in PATH"
    micromamba = shutil.copy(shutil.which("micromamba"), folder)
    output_of(micromamba, "package", "extract", *DIST.glob("pvm-*.conda"), folder / "package")
    depends = json.loads((folder / "package/info/index.json").read_text())["depends"]
    output_of(micromamba, "create", "-qy", "--always-copy", "-p", folder / "env",
              "--override-channels", "-c", "conda-forge", *depends)


@pytest.fixture(scope="module")
def users_root():
    root("make", "user", *INSTALLED)
    root("fetch", "user", "apt-get", "-qy", "--download-only", "install", *DOWNLOADED)
    return "user"


@pytest.mark.parametrize("form", forms.FORMS)
def test_form_is_installed_used_and_removed(users_root, tmp_path, form):
    tmp_path.chmod(0o755)
    if form == "conda":
        prepare_conda(tmp_path)
    root("run", "-b", f"{DIST}:/srv/dist", "-b", f"{SOURCE}:/srv/source",
         "-b", f"{tmp_path}:/opt/conda", users_root,
         "python3", "-B", "/srv/source/tests/packaging/forms.py", form)


@pytest.fixture
def archive():
    found, = DIST.glob(f"pvm-*-linux-{forms.MACHINE}.tar.gz")
    return found


def test_archive_serves_a_host_with_nothing_but_busybox(archive):
    said = output_of("env", f"PVM_TEST_UID={NOBODY}", f"PVM_TEST_ARCHIVE={archive}", sys.executable,
                     "-B", "-m", "pytest", SOURCE / "tests/system/hosts/test_bare_host.py")
    assert "skipped" not in said


def test_archive_shows_the_users_software_and_directory_on_other_hosts(archive):
    with tempfile.TemporaryDirectory(dir="/var/tmp") as build:
        said = output_of(
            "env", "-C", build, "unshare", "--mount", "sh", "-ec", STAGE_WITH_FUSE, archive,
            "setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", "env",
            f"PVM_TEST_BUILD={build}", sys.executable, "-B", "-m", "pytest", "-pno:cacheprovider",
            "-k", "each_others_changes or without_her_command",
            SOURCE / "tests/system/mpi/test_share_folder.py",
            SOURCE / "tests/system/software/test_users_software.py")
    assert "skipped" not in said


@pytest.fixture(scope="module")
def lint():
    """Runs a line beside the packages, in a root with Debian's checks. That root is kept, so it
    gets another /tmp. /srv/base is an untouched root."""
    root("make", "linters", "lintian", "piuparts", "systemd")
    base = root("path", "base").strip()
    return lambda line: root(
        "fetch", "-b", f"{DIST}:/srv/dist", "-b", f"{base}:/srv/base", "linters",
        "sh", "-ec", "mount -t tmpfs tmp /tmp; cd /srv/dist; " + line)


def test_lintian_finds_no_error(lint):
    lint("lintian --fail-on error *.deb")


def test_piuparts_installs_upgrades_from_debians_version_and_purges(lint):
    assert "PASS: All tests" in lint("piuparts --existing-chroot /srv/base --keep-sources-list "
                                     "-d bookworm --log-level info *.deb")


def test_systemd_accepts_the_user_service(lint):
    assert "pvm" not in lint(
        "dpkg -x pvm_*.deb /tmp/pvm; cd /tmp/pvm; "
        "sed 's|/usr/bin|/tmp/pvm&|' usr/lib/systemd/user/* >pvm@.service; "
        "XDG_RUNTIME_DIR=/tmp systemd-analyze --user --man=no verify ./pvm@.service")

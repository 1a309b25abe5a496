# SPDX-License-Identifier: BSD-3-Clause
"""Builds the distributions, installs them in fresh environments, and runs the gallery there.

Under root the gallery runs as nobody. The complete wheel bundles the programs of the build folder,
unless --compile is given.
"""
import base64
import hashlib
import importlib.util
import os
import re
import runpy
import shutil
import subprocess
import sys
import types
import zipfile

import cloudpickle
import pytest

import pvm
from helpers import GALLERY, SOURCE

pytestmark = pytest.mark.full

NOBODY = "65534"
MISSING = [*(name for name in ("mesonpy", "build", "pip") if not importlib.util.find_spec(name)),
           *(name for name in ("git", "patchelf", "setpriv") if not shutil.which(name))]


def builds_packages(test):
    return pytest.mark.skipif(bool(MISSING), reason=f"{' '.join(MISSING)}: not installed")(test)


def run(*command, **more):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, **more)
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]


@pytest.fixture
def checkout(box):
    del box.env["PYTHONPATH"], os.environ["PYTHONPATH"]
    shutil.copytree(SOURCE, "checkout", ignore=lambda folder, names: [
        name for name in names if name in (".git", "__pycache__", "corpus", "conformance", "dist")
        or os.path.exists(f"{folder}/{name}/build.ninja")])
    for words in ["init", "-q"], ["add", "."], ["commit", "-qm", "All"]:
        run("git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words,
            cwd="checkout")
    return box.tmp / "checkout"


def pip_install(*words):
    run(sys.executable, "-m", "pip", "--python", "env/bin/python", "install", "-q", "--no-index",
        "--no-build-isolation", "--no-cache-dir", "--no-deps", *words)


def run_gallery(box):
    shutil.rmtree("checkout")
    box.fake_nodes(shares_home=True)  # for the installation, the solver and the calls' files
    box.compile("solver.c")
    if os.geteuid() == 0:
        run("chown", "-hR", NOBODY, box.tmp)
        box.wrap = ["setpriv", "--reuid", NOBODY, "--regid", NOBODY, "--clear-groups"]
    del box.env["PVM_ALLOW_ROOT"]
    library = box.python(GALLERY + "print(pvm._core.library_path())", "env/bin/python")
    return os.path.relpath(library.strip())


def test_every_module_is_listed():
    listed = re.findall(r"'([\w.]+)'", (SOURCE / "python/pvm/meson.build").read_text())
    assert set(os.listdir(SOURCE / "python/pvm")) - set(listed) <= {"meson.build", "__pycache__"}


@pytest.mark.parametrize("suffix, given, tag", [
    ("abi3", "cp313-cp313", "cp311-abi3"), ("abi3", "cp311-abi3", "cp311-abi3"),
    ("cpython-314t-x86_64-linux-gnu", "cp314-cp314t", "cp314-cp314t")])
def test_tag_and_licences_of_the_wheel(monkeypatch, suffix, given, tag):
    def about(tag, licence):
        return {"pvm-1.dist-info/WHEEL": f"Tag: {tag}-linux_x86_64\n".encode(),
                "pvm-1.dist-info/METADATA": f"License: {licence}\nSummary: s\n".encode()}

    def record_of(files):
        digests = {name: base64.urlsafe_b64encode(hashlib.sha256(text).digest()).decode()
                   for name, text in files.items()}
        return "".join(f"{name},sha256={digests[name].rstrip('=')},{len(text)}\n"
                       for name, text in files.items()).encode()

    def build_wheel(folder, *settings):
        files = about(given, "Copyright\n        \n        Redistribution")
        with zipfile.ZipFile(f"{folder}/pvm-1-{given}-linux_x86_64.whl", "w") as wheel:
            for name in f"_core.{suffix}", "lib/libmicrohttpd-pvm", "lib/libother-pvm":
                wheel.writestr(f"pvm/{name}.so", "")
            for name, text in {**files, "pvm-1.dist-info/RECORD": record_of(files)}.items():
                wheel.writestr(name, text)
        return os.path.basename(wheel.filename)

    monkeypatch.setitem(sys.modules, "mesonpy", types.SimpleNamespace(build_wheel=build_wheel))
    os.mkdir("dist")
    name = runpy.run_path(str(SOURCE / "python/backend.py"))["build_wheel"]("dist")
    assert [name] == os.listdir("dist") == [f"pvm-1-{tag}-linux_x86_64.whl"]
    expected = about(tag, "BSD-3-Clause AND LGPL-2.1-or-later AND LicenseRef-libother")
    with zipfile.ZipFile("dist/" + name) as wheel:
        assert {name: wheel.read(name) for name in expected} == expected
        assert wheel.read("pvm-1.dist-info/RECORD") == record_of(expected)


@builds_packages
def test_source_package_to_complete_wheel(box, checkout, pytestconfig):
    options = ["-Druntime=bundled"]
    if not pytestconfig.getoption("compile"):
        options += [f"-Dprebuilt={box.build.folder}", "-Doptimization=0"]
    run(sys.executable, "-m", "build", "--no-isolation", "-o", "dist", checkout / "python",
        *("-Csetup-args=" + option for option in options))
    source, = box.tmp.glob(f"dist/pvm-{pvm.__version__}.tar.gz")
    wheel, = box.tmp.glob("dist/pvm-*-cp311-abi3-*.whl")
    shutil.unpack_archive(source)
    run("meson", "setup", "configured", f"pvm-{pvm.__version__}/runtime", "-Dtests=false",
        "-Dfortran=disabled")
    run(sys.executable, "-m", "venv", "--without-pip", "env")
    pip_install(wheel)
    packages, = box.tmp.glob("env/lib/*/site-packages")
    shutil.copytree(cloudpickle.__path__[0], packages / "cloudpickle")
    assert set(os.listdir(SOURCE / "python/pvm")) - set(os.listdir(packages / "pvm")) <= {
        "meson.build", "__pycache__"}
    assert "/pvm/_runtime/lib/" in run_gallery(box)
    assert "1 host" in box.run(["env/bin/pvm"], text="conf\nhalt\n").out
    assert box.run(["env/bin/pvm", "run", "echo", ":::", "a"]).out == "a\n"
    (box.tmp / "rank.c").write_text(
        "#include <mpi.h>\nint main(void) { return MPI_Init(0, 0) || MPI_Finalize(); }\n")
    run("env/bin/pvm", "mpicc", "-o", "rank", "rank.c")
    assert "/pvm/_runtime/lib/pvm3/mpi/libmpi" in box.run(["ldd", "rank"]).out
    assert box.run(["env/bin/pvm", "mpirun", "-n", "1", "./rank"]).status == 0
    assert "(Python wheel; " in box.run(["env/bin/pvm", "version"]).err
    if (box.build.bin / "pvmweb").exists():
        assert box.run(["env/bin/pvm", "web", "--version"]).out.startswith("pvmweb ")
        assert "_runtime/bin/../lib/libmicrohttpd" in box.run(
            ["ldd", packages / "pvm/_runtime/bin/pvmweb"]).out
    if (box.build.bin / "pvm-fs").exists():
        assert "_runtime/bin/../lib/libfuse3" in box.run(
            ["ldd", packages / "pvm/_runtime/bin/pvm-fs"]).out
    needs = box.run(["ldd", packages / "pvm/_runtime/bin/pvmd"]).out.splitlines()
    assert ["_runtime" in line for line in needs if "libuv" in line or "crypto" in line] == [1, 1]


@builds_packages
def test_git_url_with_an_installed_pvm(box, checkout):
    shutil.copytree(box.build.lib, "prefix/lib", symlinks=True)
    for path, folder in ((box.build.pvmd, "prefix/bin"),
                         (box.build.pvmd.with_name("pvm-run"), "prefix/bin"),
                         (box.build.folder / "packaging/pvm3.pc", "prefix/lib/pkgconfig")):
        os.makedirs(folder, exist_ok=True)
        shutil.copy(path, folder)
    shutil.copytree(box.build.include, "prefix/include")
    os.environ["PKG_CONFIG_PATH"] = str(box.tmp / "prefix/lib/pkgconfig")
    run(sys.executable, "-m", "venv", "--without-pip", "--system-site-packages", "env")
    pip_install("--config-settings=setup-args=-Doptimization=0",
                f"git+file://{checkout}#subdirectory=python")
    assert run_gallery(box) == "prefix/lib/libpvm3.so.3" and not os.path.exists("env/bin/pvm")

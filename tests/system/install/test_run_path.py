# SPDX-License-Identifier: BSD-3-Clause
"""The run paths that PVM asks for yield to LD_LIBRARY_PATH, whatever the linker's default is."""
import shutil

import pytest

from computers import SYSTEM_PATH
from test_install import HOSTS_C, compiler, libraries  # noqa: F401

OLD_LINKER = "-Wl,--disable-new-dtags"
KINDS = "readelf -d {} | grep -oE 'R(UN)?PATH' | sort -u"


def test_installed_files_have_no_rpath(vm, prefix, libraries):  # noqa: F811
    vm.sh(KINDS.format(f"{prefix}/bin/pvm {prefix}/bin/pvmd {libraries}/libgpvm3.so"), "RUNPATH\n")


def test_pkg_config(compiler, vm, libraries):  # noqa: F811
    vm.env.update(PATH=SYSTEM_PATH, PKG_CONFIG_PATH=f"{libraries}/pkgconfig")
    vm.sh(f"cc {OLD_LINKER} {HOSTS_C} $(pkg-config --cflags --libs pvm3) && " +
          KINDS.format("a.out"), "RUNPATH\n")


@pytest.mark.skipif(not shutil.which("cmake"), reason="cmake is not installed")
def test_cmake(compiler, vm, prefix):  # noqa: F811
    vm.write("CMakeLists.txt", f"""
        cmake_minimum_required(VERSION 3.25)
        project(hosts C)
        find_package(PVM3 REQUIRED)
        add_executable(hosts {HOSTS_C})
        target_link_libraries(hosts PVM3::gpvm3)
    """)
    vm.sh(f"LDFLAGS={OLD_LINKER} cmake -B b -DCMAKE_PREFIX_PATH={prefix} && cmake --build b")
    vm.sh(KINDS.format("b/hosts"), "RUNPATH\n")

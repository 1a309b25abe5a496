# SPDX-License-Identifier: BSD-3-Clause
"""The package for Spack. Run Spack in the folder that holds the source archive."""
import os

from spack.package import conflicts, depends_on, license, variant, version
from spack_repo.builtin.build_systems.meson import MesonPackage


class Pvm(MesonPackage):
    """PVM (Parallel Virtual Machine) joins a set of computers into one."""

    url = f"file://{os.getcwd()}/pvm-5.0.0.tar.xz"
    manual_download = True

    license("BSD-3-Clause")

    # An archive cannot hold its own checksum: add sha256= from SHA256SUMS.
    version("5.0.0")

    variant("fabric", default=False, description="Messages between compute nodes by libfabric")
    variant("fortran", default=True, description="The Fortran module pvm3, for gfortran")
    variant("web", default=False, description="The command pvm web")

    conflicts("%gcc@:15", msg="PVM needs GCC 16 or clang 22")
    conflicts("%clang@:21", msg="PVM needs GCC 16 or clang 22")

    depends_on("c", type="build")
    depends_on("fortran", type="build", when="+fortran")
    depends_on("meson@1:", type="build")
    depends_on("pkgconfig", type="build")
    depends_on("python@3:", type="build")
    depends_on("xxhash@0.8:")
    depends_on("libedit")
    depends_on("libuv")
    depends_on("openssl@3:")
    depends_on("libfabric", when="+fabric")
    depends_on("libmicrohttpd@0.9.71:", when="+web")

    def meson_args(self) -> list[str]:
        features = [f"-D{name}={'enabled' if self.spec.satisfies('+' + name) else 'disabled'}"
                    for name in ("fabric", "fortran", "web")]
        return ["-Ddaemon=enabled", "-Dtests=false", "-Dinstalled_by=Spack package", *features]

# SPDX-License-Identifier: BSD-3-Clause
# On conda-forge its own pinning sets these. The source needs GCC 16.
c_compiler_version: ["16"]
c_stdlib: [sysroot]
c_stdlib_version: ["2.17"]
openssl: ["3"]

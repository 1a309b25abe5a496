# SPDX-License-Identifier: BSD-3-Clause
# On conda-forge its own pinning sets these.
c_compiler_version: ["14"]
c_stdlib: [sysroot]
c_stdlib_version: ["2.17"]
openssl: ["3"]

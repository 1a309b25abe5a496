# SPDX-License-Identifier: BSD-3-Clause
package:
  name: pvm
  version: 5.0.0

source:
  path: ../..

build:
  number: 0
  skip: not linux
  script:
    - >-
      meson setup build --prefix="$PREFIX" --libdir=lib -Ddebug=false -Dtests=false
      -Dauto_features=enabled -Dfabric=disabled -Dfortran=disabled
      -Dinstalled_by='conda package; conda update pvm'
    - meson compile -C build -j "$CPU_COUNT"
    - meson install -C build --quiet

requirements:
  build:
    - ${{ compiler('c') }}
    - ${{ stdlib('c') }}
    - binutils
    - meson
    - ninja
    - pkg-config
  host:
    - libedit
    - libfuse3
    - libmicrohttpd
    - libuv
    - openssl
    - xxhash
  ignore_run_exports:
    from_package:
      - xxhash  # only its header is used
  run_exports:
    - ${{ pin_subpackage('pvm', upper_bound='x') }}

tests:
  - script:
      - test "$(PVM_ALLOW_ROOT=1 pvm run echo job {} ':::' 1)" = 'job 1'

about:
  summary: Parallel Virtual Machine
  description: >-
    PVM joins a set of computers into one. Programs start tasks on any host, exchange messages
    and are notified of failures.
  license: BSD-3-Clause AND BSD-2-Clause  # the second is that of xxHash
  license_file: LICENSE

# The wheel and the source package. With an installed PVM the wheel has only the Python package;
# without one it is complete, and brings PVM in pvm/_runtime.
project('pvm', 'c', version: '5.0.0', license: 'BSD-3-Clause', meson_version: '>=1.0',
        default_options: ['c_std=c2x'])

fs = import('fs')
cc = meson.get_compiler('c')
python = import('python').find_installation(pure: false)
is_darwin = host_machine.system() == 'darwin'
origin = is_darwin ? '@loader_path' : '$ORIGIN'
python_package_dir = python.get_install_dir() / 'pvm'
pvm_source = fs.is_dir('runtime') ? 'runtime' : '..'
compiler_check = run_command(pvm_source / 'tools/compiler.sh', cc.cmd_array(), check: false)
if compiler_check.returncode() != 0
  error(compiler_check.stdout())
endif
bundle = [python.full_path(), meson.current_source_dir() / 'bundle.py']
meson.add_dist_script(bundle, 'source', meson.current_source_dir() / pvm_source)

installed = dependency(get_option('runtime') == 'bundled' ? '' : 'pvm3', method: 'pkg-config',
                       required: get_option('runtime') == 'installed')
libdir = installed.found() ? installed.get_variable('libdir') : ''
needs_installed = get_option('runtime') == 'installed'
if (installed.found() and
    cc.find_library('pvmjobs', dirs: libdir, required: needs_installed).found() and
    cc.has_member('struct pvmjobs_summary', 'resting', prefix: '#include <pvmjobs.h>',
                  dependencies: installed.partial_dependency(compile_args: true)))
  python_core_needs = []
  headers = installed.partial_dependency(compile_args: true, includes: true)
  libraries = [libdir / 'libpvmjobs.a', '-Wl,-rpath,' + libdir]
else
  assert(not needs_installed, 'the installed PVM is older than this package; install this release')
  find_program('patchelf', required: host_machine.system() == 'linux')
  python_core_needs = custom_target('runtime', output: '_runtime', console: true,
    command: [bundle, 'runtime', meson.current_source_dir() / pvm_source, '@OUTPUT@',
              get_option('prebuilt'), get_option('archive')],
    install: true, install_dir: python_package_dir)
  libdir = meson.current_build_dir() / '_runtime/lib'
  headers = declare_dependency(include_directories: pvm_source / 'include')
  libraries = [libdir / 'libpvmjobs.a']
  subdir('scripts')
endif
libraries += ['-L' + libdir] + (is_darwin ? ['-lgpvm3.3', '-lpvm3.3']
                                          : ['-l:libgpvm3.so.3', '-l:libpvm3.so.3'])
# The libraries export neither src/common/system nor account and succession, so the module compiles
# these.
is_on_linux = host_machine.system() == 'linux'
system_folder = meson.current_source_dir() / pvm_source / 'src/common/system' / (
  is_on_linux ? 'linux' : {'darwin': 'darwin', 'freebsd': 'bsd',
                           'netbsd': 'bsd'}.get(host_machine.system(), 'posix'))
system_inc = include_directories(pvm_source / 'src/common', pvm_source / 'src/compute',
                                 pvm_source / 'src/library', pvm_source / 'src/batch')
system_sources = []
foreach name : ['affinity', 'changes', 'filesystem', 'gpus', 'machine', 'memfile', 'peer',
                'proctable', 'self']
  own = system_folder / name + '.c'
  system_sources += fs.exists(own) ? own : fs.parent(system_folder) / 'posix' / name + '.c'
endforeach
if is_on_linux
  system_sources += [system_folder / 'gpu_files.c', system_folder / 'nvml.c',
                     system_folder / 'descriptors.c', fs.parent(system_folder) / 'descriptors.c']
else
  system_sources += fs.parent(system_folder) / 'posix/proc_files.c'
  system_sources += fs.parent(system_folder) / 'posix/peer_pid.c'
endif
python_core_inc = include_directories(pvm_source / 'src/common')
foreach name : ['common/base/arena', 'common/base/elf', 'common/base/program',
                'common/base/map', 'common/base/word_list',
                'common/base/check', 'common/base/mem', 'common/base/str', 'common/wire/rw',
                'common/system/disk', 'common/system/self',
                'common/system/proctable', 'common/system/rand', 'compute/resources/account',
                'compute/resources/capacity', 'compute/resources/job_environment',
                'compute/resources/gpu_kind', 'compute/resources/gpu_set',
                'compute/resources/placement', 'common/system/allowance', 'common/system/traits',
                'compute/accounting/measure', 'compute/accounting/gpu_watch',
                'compute/accounting/admission', 'compute/accounting/headroom',
                'compute/resources/gpu_health', 'common/base/thresholds',
                'common/base/size', 'common/base/software', 'common/base/utf8',
                'compute/accounting/account_client', 'batch/durable/succession',
                'compute/pool/demand', 'batch/jobs/tenure', 'batch/run/protocol/leader_lock']
  system_sources += meson.current_source_dir() / pvm_source / 'src' / name + '.c'
endforeach
system_lib = static_library('system_layer', system_sources, include_directories: system_inc,
  dependencies: headers, gnu_symbol_visibility: 'hidden',
  c_args: is_on_linux ? ['-D_GNU_SOURCE', '-include' + system_folder / 'old_libc/missing.h']
                      : ['-D_DEFAULT_SOURCE'])
python_core_deps = [python.dependency(), headers, declare_dependency(link_args: libraries),
                    declare_dependency(link_with: system_lib, include_directories: system_inc)]
if is_on_linux
  python_core_deps += declare_dependency(sources: files(system_folder / 'old_libc/fallbacks.c'))
endif
if '@0@'.format(python.get_variable('Py_GIL_DISABLED', 0)) == '1' # it has no stable ABI
  python_core_suffix = python.get_variable('EXT_SUFFIX').substring(1)
endif
subdir('pvm')

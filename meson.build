project('pvm', 'c', version: '5.0.0', license: 'BSD-3-Clause', meson_version: '>=1.0',
        default_options: ['c_std=c2x', 'libdir=lib', 'warning_level=3', 'b_ndebug=false',
                          'buildtype=debugoptimized'])

fs = import('fs')
if fs.is_samepath(get_option('prefix') / get_option('includedir'), 'include')
  error('installing in this prefix would overwrite the source folder; choose another --prefix')
endif
cc = meson.get_compiler('c')
compiler_check = run_command('tools/compiler.sh', cc.cmd_array(), check: false)
if compiler_check.returncode() != 0
  error(compiler_check.stdout() + 'A build directory keeps its compiler; run `make clean` first.')
endif
if get_option('c_std') not in ['c2x', 'gnu2x', 'c23', 'gnu23']
  error('PVM is written in C23, but this build directory is set to ' + get_option('c_std') +
        '. Run `make clean`, and try again.')
endif
warnings = cc.get_supported_arguments(
  '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wpointer-arith', '-Wundef',
  '-Wvla', '-Wimplicit-fallthrough', '-Wformat=2', '-Wno-format-nonliteral',
  '-Wno-unused-parameter', '-Werror=implicit-function-declaration')
add_project_arguments(warnings, language: 'c')
# Functions and lines serve a backtrace. Variables would slow the build, and swell the programs that
# travel to hosts. -Dc_args=-g2 and the build type `debug` have them.
if get_option('buildtype') == 'debugoptimized' and get_option('debug')
  add_project_arguments('-g1', language: 'c')
endif
if cc.get_id() == 'clang' # it would fuse a * b + c on aarch64, and hosts would round differently
  add_project_arguments('-ffp-contract=off', language: 'c')
  add_project_arguments('-Wno-c2y-extensions', language: 'c') # for __COUNTER__, in src/mpi
endif
if get_option('fuzz') # so that libFuzzer sees which paths an input takes in the layers too
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

# For each target that uses #embed. Older versions of ccache do not know the directive, and would
# miss a change of the embedded file. With -Xpreprocessor they compare the preprocessed source.
embed_args = ['-Xpreprocessor', '-DEMBEDS']

pub_inc = include_directories('include')
system_name = host_machine.system()
is_darwin = system_name == 'darwin'
is_bsd = system_name in ['dragonfly', 'freebsd', 'netbsd', 'openbsd']
platform = get_option('platform') # the folder in src/common/system that goes before posix/
if platform == 'auto'
  platform = {'linux': 'linux', 'darwin': 'darwin', 'freebsd': 'bsd',
              'netbsd': 'bsd'}.get(system_name, 'generic')
endif
# Pure layers see ISO C only: a clock or a socket does not even compile there.
# macOS and the BSDs show all that they have, unless a feature macro hides it.
os_args = is_darwin or is_bsd ? [] : ['-D_XOPEN_SOURCE=700']
if is_darwin # the warning is about its own macro dirfd()
  os_args = ['-Dst_mtim=st_mtimespec', '-Dst_ctim=st_ctimespec', '-Wno-gnu-statement-expression']
elif platform == 'linux'
  os_args = ['-D_GNU_SOURCE', '-DPLATFORM_LINUX=1']
  glibc_minor = cc.get_define('__GLIBC_MINOR__', prefix: '#include <unistd.h>')
  if glibc_minor != '' and glibc_minor.to_int() < 34
    old_libc = meson.current_source_dir() / 'src/common/system/linux/old_libc'
    os_args += ['-idirafter' + old_libc, '-include' + old_libc / 'missing.h']
  endif
elif host_machine.system() == 'linux' # for dladdr(); tests/generic/test_symbols.py limits the calls
  os_args = ['-D_GNU_SOURCE']
endif

# How run paths, shared libraries and lists of exported names are spelled in Mach-O and in ELF.
origin = is_darwin ? '@loader_path' : '$ORIGIN'
shared_suffix = is_darwin ? '.3.dylib' : '.so.3'
exports_option = is_darwin ? '-Wl,-exported_symbols_list,' : '-Wl,--version-script='
exports_script = (is_darwin ? '/^[a-zA-Z]/ { print "_" $1 }' :
  'BEGIN { print "{ global:" } /^[a-zA-Z]/ { print $1 ";" } END { print "local: *; };" }')
# Linkers differ in their default. DT_RUNPATH yields to LD_LIBRARY_PATH, as the manual promises.
runpath_option = is_darwin ? [] : ['-Wl,--enable-new-dtags']
add_project_link_arguments(runpath_option, language: 'c')
system_libraries = '-lpthread ' + (is_bsd ? '-lrt' : '-ldl') # for programs that link an archive

# Every installed program uses these options and is added to the list. It finds its own library,
# whatever else of that name the machine has.
is_static = get_option('static_programs')
programs = []
program_options = {'install': true, 'install_tag': 'programs'}
if is_static
  assert(system_name == 'linux', 'static_programs needs Linux; leave that option out')
  add_project_arguments('-Dmap_init=base_map_init', language: 'c') # libedit.a has one too
  program_options += {
    'link_args': ['-static-pie', '-Wl,--gc-sections',
                  '-Wl,--wrap=dlopen,--wrap=getaddrinfo,--wrap=getpwuid,--wrap=getgrgid'],
    'link_whole': static_library('static_libc', 'src/common/system/linux/static_libc.c',
                                 c_args: ['-D_GNU_SOURCE', '-ffunction-sections'])}
endif
own_library = {'install_rpath': origin / '..' / get_option('libdir'),
               'build_rpath': origin / '../lib'} # for its place in BUILD/stage
task_options = program_options + (is_static ? {} : own_library)

subdir('src')
subdir('classic')
alias_target('programs', programs)

# BUILD/stage has the layout of an installation; tests, benches, demo and wheel use only that.
# The target NAME.staged puts one file there.
staged = {'libpvm3': [libpvm3, 'lib'], 'libgpvm3': [libgpvm3, 'lib'],
          'libfpvm3': [libfpvm3.get_shared_lib(), 'lib'],
          'libpvm3.a': [libpvm3_archive, 'lib'], 'libgpvm3.a': [libgpvm3_archive, 'lib'],
          'libfpvm3.a': [libfpvm3.get_static_lib(), 'lib'],
          'libpvmjobs.a': [libpvmjobs_archive, 'lib'], 'libpvmtrc.a': [libpvmtrc_archive, 'lib']}
foreach program : programs
  staged += {program.name(): [program, 'bin']}
endforeach
foreach module : modules
  staged += {'lib' + module.name(): [module, 'lib/pvm3']}
endforeach
stamps = {}
foreach name, file : staged
  stamps += {name: custom_target(input: file[0], output: name + '.staged', build_by_default: true,
    command: [files('packaging/stage.sh'), '@INPUT@', 'stage' / file[1], '@OUTPUT@'])}
endforeach

subdir('packaging')
foreach folder : ['examples', 'docs/man'] # the Python source package has neither
  if fs.is_dir(folder)
    subdir(folder)
  endif
endforeach

# A copy of the Python package, for tests, benches and hosts with another processor. Users install
# the package by pip.
have_python = get_option('python_headers') != []
if have_python
  python_flags = []
  foreach folder : get_option('python_headers')
    python_flags += '-idirafter' + folder
  endforeach
  python_dep = declare_dependency(compile_args: python_flags)
elif get_option('tests')
  python_dep = dependency('python3', version: '>=3.11', required: false, include_type: 'system')
  have_python = (python_dep.found() and get_option('b_sanitize') == 'none' and
                 meson.get_external_property('has_python', not meson.is_cross_build()) and
                 cc.check_header('Python.h', dependencies: python_dep))
endif
if have_python
  staged_libraries = declare_dependency(
    link_args: ['-Lstage/lib', '-lgpvm3', '-lpvm3', '-Wl,-rpath,' + origin / '../../stage/lib'])
  python_core_deps = [python_dep.partial_dependency(compile_args: true), publish_dep, system_dep,
                      accounting_dep, leader_lock_dep, pool_dep, staged_libraries]
  if platform == 'linux'
    python_core_deps += declare_dependency(
      sources: files('src/common/system/linux/old_libc/fallbacks.c'))
  endif
  python_core_inc = include_directories('src/common')
  python_core_needs = [stamps['libgpvm3'], stamps['libpvm3']]
  subdir('python/pvm')
  alias_target('python-package', python_targets)
endif
if not get_option('tests')
  subdir_done()
endif
if system_name == 'linux'
  subdir('sim')
  subdir('bench')
endif
subdir('tests')

project('pvm', 'c', version: '0.1.0', license: 'BSD-3-Clause', meson_version: '>=1.0',
        default_options: ['c_std=c11', 'libdir=lib', 'warning_level=3', 'b_ndebug=false',
                          'buildtype=debugoptimized'])

fs = import('fs')
if fs.is_samepath(get_option('prefix') / get_option('includedir'), 'include')
  error('installing in this prefix would overwrite the source folder; choose another --prefix')
endif
cc = meson.get_compiler('c')
warnings = cc.get_supported_arguments(
  '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wpointer-arith', '-Wundef',
  '-Wvla', '-Wimplicit-fallthrough', '-Wformat=2', '-Wno-format-nonliteral',
  '-Wno-unused-parameter', '-Werror=implicit-function-declaration')
add_project_arguments(warnings, language: 'c')
if get_option('fuzz') # so that libFuzzer sees which paths an input takes in the layers too
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

src_inc = include_directories('src')
pub_inc = include_directories('include')
platform = get_option('platform')
if platform == 'auto'
  platform = host_machine.system() == 'linux' ? 'linux' : 'generic'
endif
# Pure layers see ISO C only: a clock or a socket does not even compile there.
os_args = ['-D_XOPEN_SOURCE=700']
if platform == 'linux'
  os_args = ['-D_GNU_SOURCE', '-DPLATFORM_LINUX=1']
endif

subdir('src')
subdir('classic')
subdir('sim')
# A copy of the Python package for tests and benches. Users install it by pip.
python_dep = dependency('python3', version: '>=3.11', required: false, include_type: 'system')
have_python = (fs.is_dir('python') and python_dep.found() and get_option('b_sanitize') == 'none' and
               not meson.is_cross_build() and cc.check_header('Python.h', dependencies: python_dep))
if have_python
  python_core_deps = [python_dep.partial_dependency(compile_args: true), gpvm3_dep, pvm3_dep,
                      jobs_dep]
  python_core_needs = []
  subdir('python/pvm')
  alias_target('python-package', python_targets)
endif
if fs.exists('examples/meson.build')
  subdir('examples')
endif
if fs.exists('bench/meson.build')
  subdir('bench')
endif
if fs.exists('docs/man/meson.build')
  subdir('docs/man')
endif
subdir('packaging')
if fs.exists('tests/meson.build')
  subdir('tests')
endif

# The library has the binary interfaces of Open MPI and MPICH on 64-bit Linux. It is installed in a
# directory of its own, where neither the compiler nor the loader looks.
have_mpi = system_name == 'linux' and cc.sizeof('void *') == 8
if not have_mpi
  subdir_done()
endif
mpi_dir = get_option('libdir') / 'pvm3/mpi'
mpi_inc = [include_directories('.', 'interface', '../common', '../transport', '../library'),
           pub_inc]
# The target NAME.staged puts each file into its subdirectory of BUILD/stage/lib/pvm3/mpi.
mpi_staged = {}

foreach layer : ['interface', 'object', 'datatype', 'matching', 'schedule', 'runtime', 'fileio',
                 'window', 'calls', 'abi']
  subdir(layer)
endforeach

mpi_pure_sources = (mpi_object_sources + mpi_datatype_sources + mpi_matching_sources +
                    mpi_schedule_sources)
# For the unit tests and the check of purity.
mpi_pure_lib = static_library('mpi_pure', mpi_pure_sources, mpi_h, include_directories: mpi_inc,
                              link_whole: mpi_op_lib, build_by_default: get_option('tests'))
object_lib = mpi_pure_lib # tests/lint looks for an archive by the name of a pure layer
mpi_pure_dep = declare_dependency(link_with: mpi_pure_lib, sources: mpi_h,
                                  include_directories: mpi_inc, dependencies: base_dep)

rare_entry_options = {
  'c_args': os_args, 'pic': true, 'gnu_symbol_visibility': 'hidden', 'build_by_default': false,
  'override_options': ['optimization=1', 'debug=false']}
rare_entries_lib = static_library('rare_entries', rare_entries, mpi_h, api_h,
                                  include_directories: mpi_inc, kwargs: rare_entry_options)

# The library is not linked with -Bsymbolic, because executables hold copies of its predefined
# handles. It has a DT_RPATH, so that no search path can lead it to the libpvm3 of PVM 3.4.
mpi_rpaths = {'build_rpath': '$ORIGIN:$ORIGIN/../..', 'install_rpath': '$ORIGIN:$ORIGIN/../..'}
mpi_core_sources = [mpi_runtime_sources, mpi_fileio_sources, mpi_window_sources, mpi_calls_sources,
                    mpi_abi_sources, api_h]
mpi_core_options = mpi_rpaths + {
  'link_whole': mpi_op_lib,
  'dependencies': [pvm3_dep, settings_dep, system_dep, wire_dep, cc.find_library('m')],
  'c_args': os_args + lto_args + load_args, 'gnu_symbol_visibility': 'hidden',
  'link_args': lto_args + ['-Wl,--exclude-libs,ALL', '-Wl,--disable-new-dtags'],
  'install': true, 'install_dir': mpi_dir}
libmpi = shared_library('mpi', mpi_pure_sources, mpi_core_sources, 'abi/openmpi.c', common_entries,
  mpi_h, objects: rare_entries_lib.extract_all_objects(recursive: false),
  include_directories: mpi_inc, soversion: '40', kwargs: mpi_core_options)
mpi_staged += {'libmpi': [libmpi, '.']}

# Programs built with Open MPI also ask for these libraries. Those for Fortran are empty, and lead
# to libmpi, which has the bindings.
companions = {'mpi_cxx': 'abi/cxx.c'}
foreach name : ['mpi_mpifh', 'mpi_usempif08', 'mpi_usempi_ignore_tkr']
  companions += {name: 'abi/empty.c', name + '-gfortran': 'abi/empty.c'}
endforeach
foreach name, source : companions
  companion = shared_library(name, source, mpi_h, link_with: libmpi,
    include_directories: mpi_inc, c_args: os_args + '-DNEEDED_SYMBOL=ompi_mpi_comm_world',
    gnu_symbol_visibility: 'hidden', override_options: ['optimization=0', 'debug=false'],
    soversion: '40', install: true, install_dir: mpi_dir, kwargs: mpi_rpaths)
  mpi_staged += {'lib' + name: [companion, '.']}
endforeach
# These would break Open MPI's own tools, so only hosts that lack the real ones search for them.
foreach name : ['open-rte', 'open-pal']
  stub = shared_library(name, 'abi/empty.c', soversion: '40', install: true,
                        install_dir: mpi_dir / 'stubs')
  mpi_staged += {'lib' + name: [stub, 'stubs']}
endforeach
subdir('mpich')
# The libraries of system/rank_hook.h and system/open_hook.h.
if platform == 'linux'
  rank_hook = shared_module('pvm-rank',
    '../common/system/linux/rank_hook.c', '../common/base/elf.c',
    gnu_symbol_visibility: 'hidden', install: true, install_dir: mpi_dir, kwargs: hook_options)
  # Every process of a job loads this one, so it has few segments. musl has no outline atomics.
  inline_atomics = host_machine.cpu_family() == 'aarch64' ? ['-mno-outline-atomics'] : []
  open_map = meson.project_source_root() / 'src/common/system/linux/open_library.map'
  open_hook = shared_module('pvm-opens', open_sources, '../common/base/open_record.c',
    '../common/system/linux/open_hook.c', '../common/system/linux/open_hook_descriptors.c',
    '../common/system/linux/open_hook_fortran.c', '../common/system/linux/open_hook_r.c',
    '../common/system/linux/open_hook_programs.c', '../common/system/linux/open_library.c',
    '../common/system/linux/open_hook_loads.c', '../common/system/linux/open_tracks.c',
    link_depends: open_map,
    gnu_symbol_visibility: 'hidden', install: true, install_dir: mpi_dir,
    kwargs: hook_options + {
      'c_args': hook_options['c_args'] + inline_atomics,
      'link_args': ['-nostdlib', '-s', '-Wl,-Bsymbolic,-z,now,-z,norelro,-z,noseparate-code',
                    '-Wl,--version-script=' + open_map, '-lgcc']})
  mpi_staged += {'libpvm-rank': [rank_hook, '.'], 'libpvm-opens': [open_hook, '.']}
endif

mpi_stamps = []
foreach name, file : mpi_staged
  mpi_stamps += custom_target(input: file[0], output: name + '.staged', build_by_default: true,
    command: [files('../../packaging/stage.sh'), '@INPUT@', 'stage/lib/pvm3/mpi' / file[1],
              '@OUTPUT@'])
endforeach
alias_target('mpi-staged', mpi_stamps)

# The library has the binary interface of Open MPI on 64-bit Linux. It is installed in a directory
# of its own, where neither the compiler nor the loader looks.
have_mpi = system_name == 'linux' and cc.sizeof('void *') == 8
if not have_mpi
  subdir_done()
endif
mpi_dir = get_option('libdir') / 'pvm3/mpi'
mpi_inc = [include_directories('.', 'interface', '../common', '../transport', '../library'),
           pub_inc]

foreach layer : ['interface', 'object', 'datatype', 'matching', 'schedule', 'runtime', 'fileio',
                 'calls', 'abi']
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

# The library is not linked with -Bsymbolic, because executables hold copies of its predefined
# handles.
mpi_rpaths = {'build_rpath': '$ORIGIN:$ORIGIN/../..', 'install_rpath': '$ORIGIN:$ORIGIN/../..'}
libmpi = shared_library('mpi', mpi_pure_sources, mpi_runtime_sources, mpi_fileio_sources,
  mpi_calls_sources, mpi_abi_sources, mpi_h, api_h, link_whole: mpi_op_lib,
  include_directories: mpi_inc, dependencies: [pvm3_dep, settings_dep, system_dep, wire_dep],
  c_args: os_args + lto_args + load_args, gnu_symbol_visibility: 'hidden',
  link_args: lto_args + ['-Wl,--exclude-libs,ALL'], override_options: ['b_lundef=false'],
  soversion: '40', install: true, install_dir: mpi_dir, kwargs: mpi_rpaths)

# The target NAME.staged puts a file into this subdirectory of BUILD/stage/lib/pvm3/mpi.
mpi_staged = {'libmpi': [libmpi, '.'], 'mpi.h': [mpi_h, 'include']}
mpi_stamps = []
foreach name, file : mpi_staged
  mpi_stamps += custom_target(input: file[0], output: name + '.staged', build_by_default: true,
    command: [files('../../packaging/stage.sh'), '@INPUT@', 'stage/lib/pvm3/mpi' / file[1],
              '@OUTPUT@'])
endforeach
alias_target('mpi-staged', mpi_stamps)

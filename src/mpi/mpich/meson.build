# The library once more, with the binary interface of MPICH. Its pure layers know no interface, so
# their objects serve both. Programs are not built against it, and so its header is not installed.
mpich_inc = [include_directories('.', '..', '../../common', '../../transport', '../../library'),
             pub_inc]
mpich_h = custom_target(output: 'mpi.h', command: generate, depend_files: generator_files)
mpich_common_entries = custom_target(output: common_entry_names, command: generate,
                                     depend_files: generator_files)
mpich_rare_entries = custom_target(output: rare_entry_names, command: generate,
                                   depend_files: generator_files)
mpich_rare_lib = static_library('mpich_rare_entries', mpich_rare_entries, mpich_h, api_h,
                                include_directories: mpich_inc, kwargs: rare_entry_options)
# Optimising these would take longer than compiling all the rest.
mpich_f08_entries = custom_target(output: 'f08_entries.c', command: generate,
                                  depend_files: generator_files)
mpich_f08_lib = static_library('mpich_f08_entries', mpich_f08_entries, mpich_h, api_h,
  include_directories: mpich_inc,
  kwargs: rare_entry_options + {'override_options': ['optimization=0', 'debug=false']})

# A version in the suffix keeps Meson from making a second link named libmpi.so.
libmpich = shared_library('mpi.so', mpi_core_sources, '../abi/descriptor.c', '../abi/mpich.c',
  mpich_common_entries, mpich_h, name_suffix: '12', include_directories: mpich_inc,
  objects: [libmpi.extract_objects(mpi_pure_sources),
            mpich_rare_lib.extract_all_objects(recursive: false),
            mpich_f08_lib.extract_all_objects(recursive: false)],
  kwargs: mpi_core_options)
mpi_staged += {'libmpi12': [libmpich, '.']}

# Programs also ask for these libraries, which lead to that one. Debian has the names with "mpich".
foreach name : ['mpich', 'mpicxx', 'mpichcxx', 'mpifort', 'mpichfort']
  source = name.endswith('fort') ? '../abi/mpich_blocks.c' : '../abi/empty.c'
  companion = shared_library(name + '.so', source, mpich_h, name_suffix: '12', link_with: libmpich,
    include_directories: mpich_inc, c_args: os_args + '-DNEEDED_SYMBOL=MPI_UNWEIGHTED',
    gnu_symbol_visibility: 'hidden', override_options: ['optimization=0', 'debug=false'],
    install: true, install_dir: mpi_dir, kwargs: mpi_rpaths)
  mpi_staged += {'lib' + name: [companion, '.']}
endforeach

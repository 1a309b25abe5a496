mpi_abi_sources = files('entry.c', 'handle.c')
mpi_abi_sources += custom_target(output: ['c_entries.c', 'predefined.c'], command: generate,
                                 depend_files: generator_files)

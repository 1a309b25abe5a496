mpi_abi_sources = files('callbacks.c', 'datareps.c', 'direct.c', 'entry.c', 'fortran.c', 'handle.c',
                        'fortran_strings.c', 'keyvals.c')
mpi_abi_sources += custom_target(output: ['c_entries.c', 'predefined.c'], command: generate,
                                 depend_files: generator_files)
fortran_entries = custom_target(output: ['fortran_entries.c', 'f08_objects.c'], command: generate,
                                depend_files: generator_files)

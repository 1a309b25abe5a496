mpi_abi_sources = files('callbacks.c', 'datareps.c', 'direct.c', 'entry.c', 'fortran.c', 'handle.c',
                        'fortran_strings.c', 'keyvals.c')
# The sources that are generated for each binary interface. Optimising the many entry points in the
# second list any further would only slow the build.
common_entry_names = ['c_entries.c', 'predefined.c']
rare_entry_names = ['rare_entries.c', 'fortran_entries.c', 'f08_objects.c']
common_entries = custom_target(output: common_entry_names, command: generate,
                               depend_files: generator_files)
rare_entries = custom_target(output: rare_entry_names, command: generate,
                             depend_files: generator_files)

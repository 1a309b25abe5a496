api_h = custom_target(output: 'api.h', command: generate, depend_files: generator_files)
mpi_calls_sources = files()
mpi_calls_sources += files('environment.c', 'errors.c', 'info.c')

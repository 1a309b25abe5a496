mpi_runtime_sources = files('error.c', 'launcher.c')

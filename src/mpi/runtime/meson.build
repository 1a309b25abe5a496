mpi_runtime_sources = files('error.c')

mpi_datatype_sources = files('predefined.c')

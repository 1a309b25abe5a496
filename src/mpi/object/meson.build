mpi_object_sources = files('object.c')

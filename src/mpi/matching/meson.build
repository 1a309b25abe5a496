mpi_matching_sources = files()

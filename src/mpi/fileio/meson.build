mpi_fileio_sources = files()

mpi_matching_sources = files(
  'queue.c')

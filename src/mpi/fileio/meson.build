mpi_fileio_sources = files(
  'datarep.c', 'file.c', 'merge.c', 'server.c', 'store.c', 'transfer.c', 'view.c')

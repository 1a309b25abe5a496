mpi_window_sources = files('attached.c', 'mapping.c', 'origin.c', 'target.c', 'win.c')

mpi_schedule_sources = files()

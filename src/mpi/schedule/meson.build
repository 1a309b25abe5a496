mpi_schedule_sources = files(
  'factors.c', 'movement.c', 'reduction.c', 'schedule.c')
mpi_schedule_sources += collective_sources

mpi_runtime_sources = files(
  'aside.c', 'processes.c',
  'attributes.c', 'buffered.c', 'collective.c', 'comm.c', 'error.c', 'error_codes.c', 'group.c',
  'info.c', 'launcher.c', 'library.c', 'message.c', 'order.c', 'port.c', 'progress.c', 'request.c',
  'service.c', 'topology.c', 'world.c')

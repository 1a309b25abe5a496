api_h = custom_target(output: 'api.h', command: generate, depend_files: generator_files)
mpi_calls_sources = files(
  'attributes.c', 'blocks.c', 'bridge.c', 'collectives.c', 'comm_create.c', 'commits.c', 'comms.c',
  'environment.c', 'errors.c', 'file_access.c', 'file_gathering.c', 'file_manage.c',
  'file_together.c', 'file_view.c', 'generalized.c', 'graphs.c', 'grids.c', 'groups.c', 'info.c',
  'init.c', 'neighbours.c', 'op_local.c', 'pack.c', 'ports.c', 'probe.c', 'reductions.c', 'send.c',
  'spawn.c', 'statuses.c', 'tool.c', 'type_contents.c', 'type_create.c', 'type_inquire.c',
  'type_kinds.c', 'type_legacy.c', 'wait.c', 'win_access.c', 'win_create.c', 'win_epochs.c',
  'win_manage.c')

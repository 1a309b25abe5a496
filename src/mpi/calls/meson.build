api_h = custom_target(output: 'api.h', command: generate, depend_files: generator_files)
mpi_calls_sources = files()
mpi_calls_sources += files('environment.c', 'errors.c', 'info.c')
mpi_calls_sources += files(
  'attributes.c', 'blocks.c', 'collectives.c', 'comm_create.c', 'comms.c', 'generalized.c',
  'graphs.c', 'grids.c', 'groups.c', 'init.c', 'neighbours.c', 'probe.c', 'reductions.c', 'send.c',
  'wait.c')
mpi_calls_sources += files(
  'file_access.c', 'file_manage.c', 'file_together.c', 'file_view.c', 'op_local.c', 'pack.c',
  'type_create.c', 'type_inquire.c', 'type_kinds.c', 'type_legacy.c')
foreach name : ['buffered', 'collective', 'comm', 'group', 'library', 'message', 'port', 'progress',
                'request', 'topology', 'world']
  mpi_runtime_sources += files('../runtime' / name + '.c')
endforeach

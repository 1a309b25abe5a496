mpi_runtime_sources = files(
  'aside.c', 'attributes.c', 'background.c', 'buffered.c', 'collective.c', 'comm.c',
  'connections.c', 'duty.c', 'error.c', 'error_codes.c', 'group.c', 'info.c', 'interfaces.c',
  'launcher.c', 'library.c', 'mailbox.c', 'meeting.c', 'message.c', 'near.c', 'order.c', 'port.c',
  'processes.c', 'progress.c', 'recording.c', 'request.c', 'service.c', 'topology.c', 'turns.c',
  'world.c')

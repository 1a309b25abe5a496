core_lib = static_library('core', files('add.c', 'addfile.c', 'addhosts.c', 'addjob.c', 'alive.c',
  'answer.c', 'applied.c', 'child.c', 'command.c', 'conn.c', 'context.c', 'delete.c', 'download.c',
  'early.c',
  'effect.c', 'ended.c', 'enrol.c', 'everywhere.c', 'feed.c', 'flow.c', 'gate.c', 'group.c',
  'group_call.c', 'group_request.c', 'shm_barrier.c', 'halt.c', 'host.c', 'hoster.c', 'hostfile.c',
  'hostline.c', 'hostspec.c', 'info.c', 'inquiry.c', 'join.c', 'launch.c', 'leave.c', 'lend.c',
  'letter.c', 'life.c', 'lost.c', 'manager.c', 'master.c', 'mbox.c', 'mbox_request.c',
  'mbox_state.c', 'mcast.c', 'mcast_tree.c', 'member.c', 'mpp.c', 'node.c', 'notify.c', 'place.c',
  'reason.c', 'rejoin.c', 'replica.c', 'route.c', 'sender.c', 'service.c', 'share.c', 'spawn.c',
  'speak.c', 'start.c', 'suspend.c', 'task.c', 'tasker.c', 'tickle.c', 'tracing.c', 'voters.c',
  'wait.c'),
  include_directories: src_inc)
core_dep = declare_dependency(link_with: core_lib, include_directories: src_inc,
                              dependencies: [wire_dep, log_dep, detect_dep, pool_dep])

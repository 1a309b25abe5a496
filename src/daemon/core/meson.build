# The node, then its four rooms (docs/architecture.md).
core_sources = files(
  'download.c', 'effect.c', 'info.c', 'inquiry.c', 'node.c', 'node_io.c', 'reason.c', 'task_view.c',
  'node_state.c', 'tickle.c', 'timer.c', 'wait.c',

  'hosts/add.c', 'hosts/addfile.c', 'hosts/addhosts.c', 'hosts/addjob.c', 'hosts/alive.c',
  'hosts/answer.c', 'hosts/delete.c', 'hosts/halt.c', 'hosts/host.c', 'hosts/hoster.c',
  'hosts/hostfile.c', 'hosts/hostline.c', 'hosts/hostspec.c', 'hosts/join.c', 'hosts/leave.c',
  'hosts/losses.c',
  'hosts/lost.c', 'hosts/master.c', 'hosts/member.c', 'hosts/rejoin.c', 'hosts/suspend.c',
  'hosts/account.c', 'hosts/addresses.c', 'hosts/laptop.c', 'hosts/negotiate.c', 'hosts/voters.c',

  'replicated/all_applied.c', 'replicated/applied.c', 'replicated/command.c',
  'replicated/group.c', 'replicated/group_call.c', 'replicated/group_request.c',
  'replicated/holders.c',
  'replicated/roll.c',
  'replicated/mbox.c', 'replicated/mbox_request.c', 'replicated/mbox_state.c',
  'replicated/pending_barrier.c', 'replicated/replica.c', 'replicated/replicate.c',
  'replicated/service.c', 'replicated/shm_barrier.c',
  'replicated/rounds.c', 'replicated/view.c', 'replicated/view_barrier.c', 'replicated/view_end.c',

  'tasks/child.c', 'tasks/context.c', 'tasks/ended.c', 'tasks/enrol.c', 'tasks/launch.c',
  'tasks/life.c', 'tasks/manager.c', 'tasks/mpp.c', 'tasks/notify.c', 'tasks/place.c',
  'tasks/owner.c', 'tasks/remains.c', 'tasks/retire.c',
  'tasks/spawn.c', 'tasks/start.c', 'tasks/task.c', 'tasks/tasker.c', 'tasks/tracing.c',

  'messages/backlog.c', 'messages/conn.c', 'messages/flow.c', 'messages/full.c',
  'messages/mcast.c', 'messages/mcast_tree.c',
  'messages/route.c', 'messages/sender.c', 'messages/service_msg.c', 'messages/share.c',
  'messages/contact.c', 'messages/unknown_host.c')
core_lib = static_library('core', core_sources, include_directories: daemon_inc)
core_dep = declare_dependency(link_with: core_lib, include_directories: daemon_inc,
                              dependencies: [wire_dep, log_dep, detect_dep, pool_dep])

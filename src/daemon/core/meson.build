# The rooms, lowest first (docs/architecture.md), and the files above them.
core_sources = files(
  'hostfile/hostfile.c', 'hostfile/hostline.c', 'hostfile/hostspec.c',
  'tables/addresses.c', 'tables/answer.c', 'tables/applied.c', 'tables/backlog.c',
  'tables/effect.c', 'tables/group.c', 'tables/host.c', 'tables/lost.c', 'tables/mbox.c',
  'tables/mbox_state.c', 'tables/pending_barrier.c', 'tables/place.c', 'tables/roll.c',
  'tables/rounds.c', 'tables/sender.c', 'tables/view.c', 'tables/voters.c',
  'state/download.c', 'state/node_io.c', 'state/node_state.c', 'state/reason.c', 'state/task.c',
  'state/timer.c', 'state/wait.c',
  'messages/conn.c', 'messages/contact.c', 'messages/flow.c', 'messages/full.c', 'messages/mcast.c',
  'messages/mcast_tree.c', 'messages/route.c', 'messages/service_msg.c', 'messages/share.c',
  'messages/unknown_host.c',
  'tasks/child.c', 'tasks/context.c', 'tasks/ended.c', 'tasks/enrol.c', 'tasks/launch.c',
  'tasks/life.c', 'tasks/manager.c', 'tasks/mpp.c', 'tasks/notify.c', 'tasks/owner.c',
  'tasks/remains.c', 'tasks/retire.c', 'tasks/spawn.c', 'tasks/start.c', 'tasks/task_view.c',
  'tasks/tasker.c', 'tasks/tracing.c',
  'replicated/all_applied.c', 'replicated/command.c', 'replicated/holders.c',
  'replicated/mbox_request.c', 'replicated/replica.c', 'replicated/replicate.c',
  'replicated/service.c',
  'groups/group_call.c', 'groups/group_request.c', 'groups/shm_barrier.c', 'groups/view_barrier.c',
  'groups/view_end.c',
  'add/account.c', 'add/add.c', 'add/addfile.c', 'add/addhosts.c', 'add/addjob.c', 'add/hoster.c',
  'hosts/alive.c', 'hosts/delete.c', 'hosts/halt.c', 'hosts/join.c', 'hosts/laptop.c',
  'hosts/leave.c', 'hosts/losses.c', 'hosts/master.c', 'hosts/member.c', 'hosts/negotiate.c',
  'hosts/rejoin.c', 'hosts/suspend.c',
  'info.c', 'inquiry.c', 'node.c', 'tickle.c')
core_lib = static_library('core', core_sources, include_directories: daemon_inc)
core_dep = declare_dependency(link_with: core_lib, include_directories: daemon_inc,
                              dependencies: [wire_dep, log_dep, detect_dep, pool_dep])

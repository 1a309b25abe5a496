log_lib = static_library('log', files('accept.c', 'election.c', 'entries.c', 'followers.c',
  'lead.c', 'log.c', 'parents.c', 'parts.c', 'replicate.c', 'snapshot.c', 'tree.c', 'voters.c'),
  include_directories: daemon_inc)
log_dep = declare_dependency(link_with: log_lib, include_directories: daemon_inc,
                             dependencies: wire_dep)

durable_lib = static_library('durable', 'catalog.c', 'journal.c', 'leader.c', 'locator.c',
  'majority.c', 'predecessor.c', 'rejection.c', 'replication.c', 'retention.c',
  'succession.c', 'supervised_task.c',
  include_directories: batch_inc, dependencies: wire_dep, pic: true)
durable_dep = declare_dependency(link_with: durable_lib, include_directories: batch_inc,
                                 dependencies: wire_dep)

durable_lib = static_library('durable', files('locator.c', 'catalog.c', 'replication.c',
                                              'journal.c',
  'retention.c', 'succession.c'), include_directories: batch_inc, dependencies: wire_dep, pic: true)
durable_dep = declare_dependency(link_with: durable_lib, include_directories: batch_inc,
                                 dependencies: wire_dep)

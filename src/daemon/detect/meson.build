detect_lib = static_library('detect', files('detect.c', 'lease.c', 'post.c', 'renewal.c',
  'verdict.c', 'watch.c'), include_directories: daemon_inc)
detect_dep = declare_dependency(link_with: detect_lib, include_directories: daemon_inc,
                                dependencies: wire_dep)

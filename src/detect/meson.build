detect_lib = static_library('detect', files('detect.c', 'lease.c', 'post.c', 'renewal.c',
  'verdict.c', 'watch.c'), include_directories: src_inc)
detect_dep = declare_dependency(link_with: detect_lib, include_directories: src_inc,
                                dependencies: wire_dep)

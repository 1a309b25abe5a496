direct_sources = files('in.c', 'unacked.c', 'life.c', 'out.c', 'record.c')
direct_lib = static_library('direct', direct_sources, include_directories: transport_inc, pic: true)
direct_dep = declare_dependency(link_with: direct_lib, include_directories: transport_inc,
                                dependencies: wire_dep)

fabric_sources = files('fabric.c', 'in.c', 'out.c')
fabric_lib = static_library('fabric', fabric_sources, include_directories: transport_inc, pic: true)
fabric_dep = declare_dependency(link_with: fabric_lib, include_directories: transport_inc,
                                dependencies: direct_dep)

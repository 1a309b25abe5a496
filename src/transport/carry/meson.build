carry_lib = static_library('carry', files('carry.c', 'record.c'),
                           include_directories: transport_inc)
carry_dep = declare_dependency(link_with: carry_lib, include_directories: transport_inc,
                               dependencies: link_dep)

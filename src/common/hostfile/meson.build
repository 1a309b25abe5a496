hostfile_lib = static_library('hostfile', files('hostfile.c', 'hostline.c', 'hostspec.c',
                                                'ssh_options.c'),
                              include_directories: common_inc, pic: true)
hostfile_dep = declare_dependency(link_with: hostfile_lib, dependencies: base_dep)

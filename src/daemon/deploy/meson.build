deploy_lib = static_library('deploy', files('bundle.c', 'dialog.c', 'portable.c', 'scripts.c'),
                            c_args: embed_args, include_directories: daemon_inc)
deploy_dep = declare_dependency(link_with: deploy_lib, include_directories: daemon_inc,
                                dependencies: base_dep)

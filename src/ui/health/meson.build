health_lib = static_library('health', files('problems.c', 'waits.c', 'words.c'),
                            include_directories: ui_inc)
health_dep = declare_dependency(link_with: health_lib, include_directories: ui_inc,
                                dependencies: base_dep)

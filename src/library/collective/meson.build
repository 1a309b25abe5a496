# libgpvm3 compiles these itself, and takes only three files of base.
collective_sources = files('combine.c', 'exchange.c', 'history.c', 'line.c', 'ordered.c',
                           'plan.c', 'planner.c', 'run.c', 'spread.c', 'stripes.c',
                           'transpose.c')
collective_lib = static_library('collective', collective_sources, include_directories: library_inc,
                                pic: true)
collective_dep = declare_dependency(link_with: collective_lib, include_directories: library_inc,
                                    dependencies: base_dep)

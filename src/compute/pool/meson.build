pool_lib = static_library('pool', files('binding.c', 'policy.c', 'pool.c', 'slurm.c'),
                          include_directories: compute_inc)
pool_dep = declare_dependency(link_with: pool_lib, include_directories: compute_inc,
                              dependencies: base_dep)

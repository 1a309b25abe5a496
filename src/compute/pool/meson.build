pool_lib = static_library('pool', files('binding.c', 'coverage.c', 'demand.c',
                                        'policy.c', 'pool.c', 'slurm.c',
                                        'slurm_choices.c', 'slurm_end.c', 'slurm_limits.c',
                                        'slurm_request.c', 'slurm_retry.c', 'slurm_site.c'),
                          include_directories: compute_inc)
pool_dep = declare_dependency(link_with: pool_lib, include_directories: compute_inc,
                              dependencies: base_dep)

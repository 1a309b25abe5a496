# python/meson.build compiles these files too, with all that they need.
tenant_lib = static_library('tenant', files('measure.c', 'tenant.c'),
                            include_directories: compute_inc,
  pic: true, gnu_symbol_visibility: 'hidden', c_args: os_args + ['-D_DEFAULT_SOURCE'])
tenant_dep = declare_dependency(link_with: tenant_lib, dependencies: [resources_dep, system_dep])

# libgpvm3: has no need of libpvm3 of its own, as the original's (ABI-1): programs link both.
libgpvm_symbols = meson.project_source_root() / 'tests/abi/libgpvm3.symbols'
libgpvm3_map = custom_target('libgpvm3.map', output: 'libgpvm3.map', input: libgpvm_symbols,
                             capture: true, command: ['awk', map_script, '@INPUT@'])
libgpvm3 = both_libraries('gpvm3', 'collect.c', 'group.c', 'operator.c', 'traced.c',
  include_directories: [src_inc, pub_inc], override_options: ['b_lundef=false'],
  link_args: ['-Wl,--version-script=' + meson.current_build_dir() / 'libgpvm3.map'],
  link_depends: libgpvm3_map, soversion: '3', version: '3.4.6', install: true)
gpvm3_dep = declare_dependency(link_with: libgpvm3.get_shared_lib(), include_directories: pub_inc)
foreach program, source : {'pvm_gstat': 'gstat.c', 'pvmgroups': 'groups.c'}
  programs += executable(program, source, include_directories: src_inc, dependencies: task_dep,
    link_with: is_static ? libgpvm3.get_static_lib() : libgpvm3.get_shared_lib(),
    kwargs: task_options)
endforeach

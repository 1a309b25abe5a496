# libgpvm3: has no need of libpvm3 of its own, as the original's (ABI-1): programs link both.
libgpvm_symbols = meson.project_source_root() / 'tests/abi/libgpvm3.symbols'
libgpvm3_map = custom_target('libgpvm3.map', output: 'libgpvm3.map', input: libgpvm_symbols,
                             capture: true, command: ['awk', exports_script, '@INPUT@'])
libgpvm_sources = collective_sources + team_sources + files(
  'all.c', 'checkpoint.c', 'commit_files.c', 'counts.c', 'gather.c', 'group.c',
  'items.c', 'longs.c', 'participants.c', 'part.c', 'planned.c', 'reduce.c', 'refusal.c',
  'all_calls.c', 'digest.c', 'open_tree.c', 'split.c', 'team.c', 'traced.c')
# Loops over whole parts: worth the vector code that -O3 makes of them.
operators_lib = static_library('operators', 'extremes.c', 'operator.c', 'wide.c', pic: true,
  include_directories: [library_inc, pub_inc], override_options: ['optimization=3'])
libgpvm3 = shared_library('gpvm3', libgpvm_sources, link_whole: operators_lib,
  c_args: lto_args + os_args, dependencies: [system_dep, wire_dep],
  include_directories: [library_inc, pub_inc], override_options: ['b_lundef=false'],
  link_args: lto_args + [exports_option + meson.current_build_dir() / 'libgpvm3.map'],
  link_depends: libgpvm3_map, soversion: '3', version: '3.4.6', install: true)
# One object, as in libpvm3.a.
libgpvm_lib = static_library('libgpvm', libgpvm_sources, link_whole: operators_lib, pic: true,
                             dependencies: [system_dep, wire_dep],
                             c_args: os_args, include_directories: [library_inc, pub_inc])
libgpvm3_archive = custom_target('libgpvm3.a', output: 'libgpvm3.a',
  input: [libgpvm_lib, system_lib, wire_lib, base_lib, libgpvm_symbols],
  command: [files('../libpvm/archive.sh'), '@OUTPUT@', meson.current_build_dir() / 'libgpvm3.dir',
            archive_tools, '@INPUT@'],
  build_by_default: true, install: true, install_dir: get_option('libdir'))
gpvm3_dep = declare_dependency(link_with: libgpvm3, include_directories: pub_inc)
foreach program, source : {'pvm_gstat': 'gstat.c', 'pvmgroups': 'groups.c'}
  programs += executable(program, source, include_directories: library_inc, dependencies: task_dep,
    link_with: is_static ? libgpvm_lib : libgpvm3,
    kwargs: task_options)
endforeach

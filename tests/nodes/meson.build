# A libpvm3 for which all tasks of a host are on nodes of one machine: see nodes.h.
nodes_libraries = []
if have_fabric
  nodes_libpvm3 = shared_library('pvm3', libpvm_sources, client_sources, 'counts.c', soversion: '3',
    include_directories: libpvm_inc,
    c_args: os_args + ['-include', meson.current_source_dir() / 'nodes.h'],
    objects: client_xdr_lib.extract_all_objects(recursive: false),
    dependencies: [wire_dep, hostfile_dep, system_dep, share_dep, direct_dep, fabric_dep, o0])
  one_piece = shared_library('one_piece', 'one_piece.c', gnu_symbol_visibility: 'default',
    c_args: os_args + ['-Wno-unused-parameter'],
    dependencies: [libfabric_dep.partial_dependency(compile_args: true),
                   cc.find_library('dl', required: false)])
  nodes_libraries = [nodes_libpvm3, one_piece]
endif

wire_lib = static_library('wire', files('caller.c', 'frame.c', 'msgs.c', 'packed.c', 'rw.c',
  'reason.c', 'rounds.c', 'trace.c', 'version.c', 'written_file.c'),
                          include_directories: common_inc, pic: true)
wire_dep = declare_dependency(link_with: wire_lib, include_directories: common_inc,
                              dependencies: base_dep)

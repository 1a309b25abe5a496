# libpvmtrc: events of traced tasks, and files of them. The archive is one object, as libpvm3.a is.
trc_lib = static_library('trc', files('build.c', 'file.c', 'message.c', 'parse.c', 'timeline.c',
                         'writer.c'), include_directories: [ui_inc, pub_inc], pic: true,
                         dependencies: wire_dep)
trc_dep = declare_dependency(link_with: trc_lib, include_directories: [ui_inc, pub_inc],
                             dependencies: wire_dep)
trc_symbols = meson.project_source_root() / 'tests/abi/libpvmtrc.symbols'
libpvmtrc_archive = custom_target('libpvmtrc.a', output: 'libpvmtrc.a',
  input: [trc_lib, wire_lib, base_lib, trc_symbols],
  command: [files('../../library/libpvm/archive.sh'), '@OUTPUT@',
            meson.current_build_dir() / 'libpvmtrc.dir',
            archive_tools, '@INPUT@'],
  build_by_default: true, install: true, install_dir: get_option('libdir'))
install_headers('../../../include/pvmtrc.h')

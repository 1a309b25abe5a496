# libpvmjobs: the job queue. The archive is one object, as libpvm3.a is.
jobs_lib = static_library('jobs', files('queue.c'), include_directories: [src_inc, pub_inc],
                          pic: true)
jobs_dep = declare_dependency(link_with: [jobs_lib, base_lib], include_directories: pub_inc)
libpvmjobs_archive = custom_target('libpvmjobs.a', output: 'libpvmjobs.a',
  input: [jobs_lib, base_lib, meson.project_source_root() / 'tests/abi/libpvmjobs.symbols'],
  command: [files('../libpvm/archive.sh'), '@OUTPUT@', meson.current_build_dir() / 'libpvmjobs.dir',
            find_program('ld').full_path(), find_program('objcopy').full_path(),
            find_program('ar').full_path(), '@INPUT@'],
  build_by_default: true, install: true, install_dir: get_option('libdir'))
install_headers('../../include/pvmjobs.h')

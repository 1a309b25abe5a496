# libpvmjobs.a has two objects. Only the second, which publishes, needs libpvm3.
publish_lib = static_library('publish', files('api.c', 'drain.c', 'post.c', 'viewer.c'),
                             pic: true, c_args: '-D_POSIX_C_SOURCE=200809L',
                             include_directories: [batch_inc, pub_inc])
publish_dep = declare_dependency(link_with: publish_lib, dependencies: [jobs_dep, settings_dep])

jobs_symbols = meson.project_source_root() / 'tests/abi/libpvmjobs.symbols'
queue_archive = custom_target('queue.a', output: 'queue.a',
  input: [queue_lib, base_lib, jobs_symbols],
  command: [files('../../library/libpvm/archive.sh'), '@OUTPUT@',
            meson.current_build_dir() / 'queue.dir',
            archive_tools, '@INPUT@'])
libpvmjobs_archive = custom_target('libpvmjobs.a', output: 'libpvmjobs.a',
  input: [publish_lib, reports_lib, settings_lib, wire_lib, base_lib, jobs_symbols],
  command: [files('../../library/libpvm/archive.sh'), '--beside', queue_archive, '@OUTPUT@',
            meson.current_build_dir() / 'libpvmjobs.dir', archive_tools, '@INPUT@'],
  build_by_default: true, install: true, install_dir: get_option('libdir'))
install_headers('../../../include/pvmjobs.h')

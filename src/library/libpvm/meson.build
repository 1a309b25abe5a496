# libpvm3: a shared library that shows only the interface, and an archive of one object whose other
# symbols are local, so that a program may have functions of its own with our names.
libpvm_sources = files('control.c', 'daemon_route.c', 'handler.c', 'output.c', 'route.c', 'task.c',
  'api/api.c', 'api/api_buf.c', 'api/api_context.c',
  'api/api_group.c', 'api/api_handler.c', 'api/api_host.c',
  'api/api_info.c', 'api/api_mbox.c', 'api/api_msg.c', 'api/api_opt.c', 'api/api_proc.c',
  'api/api_packet.c',
  'api/api_service.c', 'api/api_team.c',
  'api/environment.c', 'api/error.c', 'api/halt_other.c', 'api/helpers.c', 'api/hold.c',
  'api/start.c', 'api/traced.c', 'common/clock.c',
  'common/conn.c', 'common/data.c',
  'common/find.c', 'common/latch.c', 'common/lock.c', 'common/quota.c', 'common/row.c',
  'common/list_memory.c', 'common/scm.c',
  'common/state.c', 'common/want.c', 'common/xport.c', 'trace/trace.c', 'wait/passive.c',
  'busy_wait.c', 'fast_path.c',
  'approach.c', 'guard.c', 'order.c', 'memory/attach.c', 'memory/barrier.c',
  'memory/fd_broker.c', 'memory/pairs.c', 'memory/pairs_in.c', 'memory/pairs_out.c',
  'memory/pipeline.c', 'memory/shm_route.c', 'network/connect.c',
  'network/direct.c', 'network/direct_state.c', 'network/exchange.c', 'network/fabric.c',
  'network/module.c', 'network/progress.c', 'network/sealing.c', 'network/sockets.c',
  'network/stall.c', 'network/stream.c', 'wait/budget.c', 'wait/spin.c', 'wait/wait.c')
libpvm_deps = [client_dep, hostfile_dep, settings_dep, system_dep, share_dep, direct_dep,
               fabric_dep]
libpvm_inc = [library_inc, pub_inc]
configure_file(input: 'folders.h.in', output: 'folders.h',
               configuration: {'libdir': get_option('prefix') / get_option('libdir')})
libpvm_lib = static_library('libpvm', libpvm_sources, include_directories: libpvm_inc,
                            c_args: os_args, pic: true, dependencies: libpvm_deps)
libpvm_dep = declare_dependency(link_with: libpvm_lib, include_directories: libpvm_inc,
                                dependencies: libpvm_deps)

symbols_file = meson.project_source_root() / 'tests/abi/libpvm3.symbols'
libpvm3_map = custom_target('libpvm3.map', output: 'libpvm3.map', input: symbols_file,
                            capture: true, command: ['awk', exports_script, '@INPUT@'])
# A small message crosses three layers. Link-time optimisation makes straight code of that, so the
# shared library compiles them once more. The archive does without, since any compiler may link it.
lto_sources = (libpvm_sources + client_sources + shm_sources + direct_sources + system_sources +
               files('../../common/base/buf.c', '../../common/wire/rw.c'))
# Every task pays for loading it, and without a PLT the loader would look up a hundred more symbols.
load_args = can_lto ? cc.get_supported_arguments('-fplt') : []
libpvm3 = shared_library('pvm3', can_lto ? lto_sources : [],
  link_whole: can_lto ? [] : libpvm_lib, dependencies: libpvm_deps,
  include_directories: libpvm_inc, c_args: os_args + lto_args + load_args,
  link_args: lto_args + [exports_option + meson.current_build_dir() / 'libpvm3.map'],
  override_options: system_name == 'freebsd' ? ['b_lundef=false'] : [], # programs define environ
  link_depends: libpvm3_map, soversion: '3', version: '3.4.6', install: true)
pvm3_dep = declare_dependency(link_with: libpvm3, include_directories: pub_inc)

# The archive keeps global only the names that the shared library exports.
if not is_darwin
  archive_tools = ['elf', find_program('ld').full_path(), find_program('objcopy').full_path()]
elif cc.get_linker_id().contains('lld')
  message('this linker cannot join objects, so the archives show their private names')
  archive_tools = ['plain', '-', '-']
else
  archive_tools = ['mach-o', ' '.join(cc.cmd_array()), find_program('nm').full_path()]
endif
archive_tools += find_program('ar').full_path()
libpvm3_archive = custom_target('libpvm3.a', output: 'libpvm3.a',
  input: [libpvm_lib, client_lib, share_lib, shm_lib, direct_lib, fabric_lib,
          hostfile_lib, system_lib, wire_lib, settings_lib, base_lib, symbols_file],
  command: [files('archive.sh'), '@OUTPUT@', meson.current_build_dir() / 'libpvm3.dir',
            archive_tools, '@INPUT@'],
  build_by_default: true, install: true, install_dir: get_option('libdir'))
# The library as our own programs link it.
task_dep = pvm3_dep
if is_static # link_with would add a run path, and a static program crashes on one
  task_dep = declare_dependency(link_args: libpvm3_archive.full_path(),
                                include_directories: pub_inc)
  task_options += {'link_depends': libpvm3_archive}
endif

module_options = {'link_args': is_darwin ? '-Wl,-exported_symbol,_pvm_*' : '-Wl,--exclude-libs,ALL',
                  'name_suffix': 'so', 'install': true,
                  'install_dir': get_option('libdir') / 'pvm3'}
modules = []
# The ciphers, loaded for the first direct TCP route.
if have_crypto
  modules += shared_module('pvm3seal', files('../../transport/crypto/module.c'),
                           dependencies: crypto_dep,
                           kwargs: module_options)
endif
# The libfabric endpoint, loaded for the first fabric route.
if have_fabric
  modules += shared_module('pvm3fabric', files('../../transport/ofi/ofi.c'),
                           include_directories: library_inc,
                           c_args: os_args, dependencies: [base_dep, libfabric_dep],
                           gnu_symbol_visibility: 'hidden', kwargs: module_options)
endif
install_headers('../../../include/pvm3.h', '../../../include/fpvm3.h',
                '../../../include/pvmproto.h',
                '../../../include/pvmtev.h', '../../../include/pvmall.h',
                '../../../include/pvmcoll.h', '../../../include/pvmteam.h',
                '../../../include/pvmstate.h')

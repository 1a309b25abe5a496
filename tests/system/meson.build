# The programs that the tests of this folder run. All are made in BUILD/tests/system.
system_programs = []
if is_variable('pvm3_dep')
  system_programs += executable('relay', 'faults/relay.c')
  system_programs += executable('probe', 'launch/probe.c', c_args: '-D_GNU_SOURCE')
  # In glibc the functions that they replace take a union of all address types.
  standin_args = ['-D_GNU_SOURCE', '-Wno-pedantic']
  unsanitized = ['b_sanitize=none'] # for what is preloaded into the system's programs too
  system_programs += shared_library('falseport', 'security/falseport.c', c_args: standin_args,
                                    dependencies: cc.find_library('dl', required: false),
                                    gnu_symbol_visibility: 'default')
  system_programs += shared_library('cutter', 'messages/cutter.c', c_args: standin_args,
                                    dependencies: [cc.find_library('dl', required: false),
                                                   dependency('threads'), o0],
                                    gnu_symbol_visibility: 'default')
  system_programs += shared_library('withhold', 'daemon/withhold.c', c_args: standin_args,
                                    dependencies: cc.find_library('dl', required: false),
                                    gnu_symbol_visibility: 'default')
  system_programs += shared_library('false_nvml', '../lib/false_nvml.c',
    c_args: os_args + '-Wno-missing-prototypes', gnu_symbol_visibility: 'default')
  system_programs += shared_library('false_uname', 'hosts/false_uname.c')
  if is_on_linux
    system_programs += shared_library('false_root', 'daemon/false_root.c', c_args: standin_args,
                                      gnu_symbol_visibility: 'default',
                                      override_options: unsanitized)
    system_programs += shared_library('false_pids', 'daemon/false_pids.c', c_args: standin_args,
                                      gnu_symbol_visibility: 'default',
                                      override_options: unsanitized)
    system_programs += shared_library('file_server', 'daemon/file_server.c', c_args: standin_args,
                                      dependencies: [dependency('dl'), dependency('threads')],
                                      gnu_symbol_visibility: 'default',
                                      override_options: unsanitized)
  endif
  system_programs += shared_library('false_cores', 'groups/false_cores.c', c_args: standin_args,
                                    dependencies: cc.find_library('dl', required: false),
                                    gnu_symbol_visibility: 'default',
                                    override_options: unsanitized)
  if is_on_linux
    system_programs += executable('long_messages', '../../bench/long_messages.c',
                                  c_args: '-D_GNU_SOURCE', dependencies: pvm3_dep)
  endif
  system_programs += shared_library('skew', 'hosts/skew.c', c_args: standin_args,
                                    dependencies: cc.find_library('dl', required: false),
                                    gnu_symbol_visibility: 'default')
  system_programs += shared_library('no_kallsyms', 'messages/no_kallsyms.c',
                                    c_args: standin_args + '-U_FILE_OFFSET_BITS',
                                    dependencies: cc.find_library('dl', required: false),
                                    gnu_symbol_visibility: 'default')
  if system_name == 'linux' and cc.has_header('gnu/libc-version.h')
    system_programs += shared_library('failing', 'groups/failing.c', include_directories: src_inc,
                                      c_args: standin_args + '-U_FILE_OFFSET_BITS',
                                      dependencies: cc.find_library('dl', required: false),
                                      gnu_symbol_visibility: 'default')
    system_programs += executable('failing_members', 'groups/failing_members.c',
                                  c_args: '-D_GNU_SOURCE',
                                  dependencies: [gpvm3_dep, pvm3_dep,
                                                 cc.find_library('dl', required: false)])
    system_programs += shared_library('disk_trace', 'detached/disk_trace.c',
                                      c_args: standin_args + ['-U_FILE_OFFSET_BITS',
                                                              '-U_FORTIFY_SOURCE'],
                                      dependencies: cc.find_library('dl', required: false),
                                      gnu_symbol_visibility: 'default',
                                      override_options: unsanitized)
  endif
  if have_recorder and is_variable('run_dep')
    system_programs += executable('watched', 'watch/watched.c', dependencies: [run_dep, o0])
  endif
  if have_pvmd
    system_programs += executable('attack_host', 'security/attack_host.c',
                                  c_args: ['-D_GNU_SOURCE'], include_directories: src_inc,
                                  dependencies: [link_dep, wire_dep, base_dep, crypto_dep, o0])
  endif
  system_programs += executable('killed_sender', 'faults/killed_sender.c', c_args: '-D_GNU_SOURCE',
                                dependencies: [pvm3_dep, o0,
                                               cc.find_library('dl', required: false)])
  # These check every byte of much data, which takes longer than to optimise them.
  optimised = ['across', 'direct', 'late', 'local_route', 'mailbox_size', 'native', 'soak']
  foreach path : ['console/traced', 'daemon/again', 'daemon/own_host', 'faults/chaos',
                  'faults/ends', 'faults/injection', 'faults/patient', 'hosts/rounds',
                  'hosts/scale', 'launch/travel', 'messages/across', 'messages/backlog',
                  'messages/big', 'messages/direct', 'messages/direct_calls',
                  'messages/direct_late', 'nodes/late',
                  'messages/direct_often', 'messages/echoes', 'messages/idle', 'messages/lent',
                  'messages/local_route', 'messages/mailbox_size', 'messages/no_descriptors',
                  'messages/short_tasks', 'messages/soak', 'messages/spawn_many', 'releases/mixed',
                  'releases/mailboxes', 'releases/wordsize',
                  'run/run_copy', 'run/run_old_worker']
    name = fs.name(path)
    system_programs += executable(name, path + '.c',
                                  dependencies: [pvm3_dep] + (name in optimised ? [] : [o0]),
                                  c_args: ['-D_POSIX_C_SOURCE=200809L', '-D_DEFAULT_SOURCE'])
  endforeach
  foreach path : ['detached/simulation',
                  'console/mistakes', 'console/waits', 'faults/workload', 'groups/groups',
                  'groups/late_messages', 'groups/long_sum', 'hosts/separate_hosts',
                  'launch/launched',
                  'messages/descriptors', 'nodes/native', 'nodes/node', 'releases/mixed_groups',
                  'releases/releases', 'teams/checked', 'teams/listed',
                  'teams/refused_threads', 'teams/seats']
    name = fs.name(path)
    system_programs += executable(name, path + '.c',
                                  dependencies: [gpvm3_dep, pvm3_dep, dependency('threads')] +
                                                (name in optimised ? [] : [o0]),
                                  c_args: ['-D_POSIX_C_SOURCE=200809L', '-D_DEFAULT_SOURCE'])
  endforeach
  # A static program starts faster. It loads no module, and the linker would warn of dlopen.
  if get_option('b_sanitize') == 'none' and cc.links('int main(void) {}', args: '-static')
    system_programs += executable('nothing', 'messages/nothing.c', link_args: '-static')
    system_programs += executable('short_tasks_static', 'messages/short_tasks.c',
                                  include_directories: pub_inc, link_depends: libpvm3_archive,
                                  link_args: ['-static', '-Wl,--wrap=dlopen',
                                              libpvm3_archive.full_path()],
                                  dependencies: dependency('threads'))
  endif
  system_programs += executable('overlap', 'groups/overlap.c',
                                dependencies: [gpvm3_dep, pvm3_dep, base_dep,
                                               dependency('threads')])
  system_programs += executable('wrong_numbers', 'messages/wrong_numbers.c',
                                c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, base_dep, o0])
  system_programs += executable('collectives', 'groups/collectives.c', c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, base_dep])
  system_programs += executable('team', 'teams/team.c', c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, dependency('threads'), o0])
  system_programs += executable('restarts', 'teams/restarts.c', c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, o0])
  system_programs += executable('command_team', 'folders/command_team.c',
                                c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, o0])
  system_programs += executable('team_files', 'teams/team_files.c', c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, o0])
  system_programs += executable('team_losses', 'teams/team_losses.c', c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, o0])
  netcdf = dependency('netcdf', method: 'pkg-config', required: false)
  sqlite = dependency('sqlite3', method: 'pkg-config', required: false)
  if netcdf.found() and sqlite.found()
    system_programs += executable('team_stores', 'teams/team_stores.c', c_args: '-D_DEFAULT_SOURCE',
                                  dependencies: [gpvm3_dep, pvm3_dep, netcdf, sqlite, o0])
  endif
  system_programs += executable('team_output', 'teams/team_output.c', c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, dependency('threads'), o0])
  system_programs += executable('gauss', 'groups/gauss.c', dependencies: [gpvm3_dep, pvm3_dep, o0])
  system_programs += executable('viewing', 'detached/viewing.c', c_args: os_args,
    dependencies: [console_dep, o0])
  if microhttpd.found()
    system_programs += executable('web_load', 'web/web_load.c', c_args: os_args,
                                  dependencies: [pvm3_dep, base_dep, o0])
    system_programs += executable('web_token', 'web/web_token.c', '../../src/ui/web/access.c',
                                  c_args: os_args, include_directories: ui_inc,
                                  dependencies: [os_dep, base_dep, o0])
  endif
  foreach path : ['groups/large_group', 'groups/misuse', 'groups/open_tree', 'groups/ported',
                  'groups/reduce', 'groups/rejoin', 'groups/roll']
    name = fs.name(path)
    system_programs += executable(name, path + '.c',
                                  dependencies: [gpvm3_dep, pvm3_dep, dependency('threads'), o0],
                                  c_args: ['-D_POSIX_C_SOURCE=200809L', '-D_DEFAULT_SOURCE'])
  endforeach
  system_programs += executable('views', 'groups/views.c', include_directories: src_inc,
                                c_args: os_args, dependencies: [gpvm3_dep, pvm3_dep, o0])
  system_programs += executable('threads', 'messages/threads.c', 'messages/threads_life.c',
                                dependencies: [pvm3_dep, dependency('threads'), o0],
                                c_args: ['-D_GNU_SOURCE'])
endif
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'system', env: test_env,
     timeout: 1800, priority: 5, depends: system_programs + nodes_libraries)

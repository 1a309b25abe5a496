# Real daemons, each test with virtual machines of its own. The programs they run are ordinary ones.
# Every *.py here is a test, but for those that end in _lib.py.
system_limits_s = {'across': 300, 'attack': 300, 'chaos': 500, 'crash': 300, 'direct': 400,
                   'farm': 240, 'groups': 400, 'here': 200, 'lease': 200, 'lent': 300,
                   'local_route': 400, 'masterkill': 300, 'mixed': 900, 'native': 600,
                   'injection': 300, 'injection_limits': 240, 'injection_links': 240,
                   'nodes': 400, 'nodes_slurm': 600, 'ssh': 180, 'wordsize': 600}
system_limits_s += {'manual': 400, 'readme': 900, 'run_faults': 400}
system_programs = []
if is_variable('pvm3_dep')
  system_programs += executable('relay', 'relay.c')
  # In glibc the functions that they replace take a union of all address types.
  standin_args = ['-D_GNU_SOURCE', '-Wno-pedantic']
  system_programs += shared_library('falseport', 'falseport.c', c_args: standin_args,
                                    dependencies: cc.find_library('dl', required: false),
                                    gnu_symbol_visibility: 'default')
  system_programs += shared_library('cutter', 'cutter.c', c_args: standin_args,
                                    dependencies: [cc.find_library('dl', required: false),
                                                   dependency('threads')],
                                    gnu_symbol_visibility: 'default')
  system_programs += shared_library('withhold', 'withhold.c', c_args: standin_args,
                                    dependencies: cc.find_library('dl', required: false),
                                    gnu_symbol_visibility: 'default')
  if have_pvmd
    system_programs += executable('attack_host', 'attack_host.c', c_args: ['-D_GNU_SOURCE'],
                                  include_directories: src_inc,
                                  dependencies: [link_dep, wire_dep, base_dep, crypto_dep])
  endif
  foreach name : ['across', 'again', 'chaos', 'big', 'direct', 'idle', 'lent', 'local_route',
                  'direct_calls', 'mixed', 'injection', 'own_host', 'patient',
                  'scale', 'soak', 'spawn_many', 'traced',
                  'wordsize', 'echoes', 'mailbox_size', 'run_copy']
    system_programs += executable(name, name + '.c', dependencies: pvm3_dep,
                                  c_args: ['-D_POSIX_C_SOURCE=200809L', '-D_DEFAULT_SOURCE'])
  endforeach
  foreach name : ['groups', 'mistakes', 'mixed_groups', 'native', 'node', 'releases', 'waits']
    system_programs += executable(name, name + '.c', dependencies: [gpvm3_dep, pvm3_dep],
                                  c_args: ['-D_POSIX_C_SOURCE=200809L', '-D_DEFAULT_SOURCE'])
  endforeach
  system_programs += executable('wrong_numbers', 'wrong_numbers.c', c_args: '-D_DEFAULT_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep, base_dep])
  system_programs += executable('single_copy', 'single_copy.c', c_args: '-D_GNU_SOURCE',
                                dependencies: [gpvm3_dep, pvm3_dep])
  if microhttpd.found()
    system_programs += executable('web_load', 'web_load.c', c_args: os_args,
                                  dependencies: [pvm3_dep, base_dep])
    system_programs += executable('web_token', 'web_token.c', '../../src/web/access.c',
                                  c_args: os_args, dependencies: [os_dep, base_dep])
  endif
  foreach name : ['reduce', 'trays']
    system_programs += executable(name, name + '.c',
                                  dependencies: [gpvm3_dep, pvm3_dep, dependency('threads')],
                                  c_args: ['-D_POSIX_C_SOURCE=200809L', '-D_DEFAULT_SOURCE'])
  endforeach
  system_programs += executable('threads', 'threads.c', 'threads_life.c',
                                dependencies: [pvm3_dep, dependency('threads')],
                                c_args: ['-D_GNU_SOURCE'])
endif
# These measure nothing, and one of them mostly waits: they run side by side. All others alone.
side_by_side = ['cluster', 'daemon_life', 'nodes_lost',
                'console_jobs', 'mistakes',
                'mixed', 'start_reasons', 'token']
side_by_side += ['install', 'manual', 'readme', 'wrong_numbers']
side_by_side += ['bare_host', 'deploy']
side_by_side += ['burst', 'fips', 'outage']
side_by_side += ['run_faults', 'run_usage']
side_by_side += ['web_page', 'web_server']
side_by_side += ['mixed_versions']
system_limits_s += {'web_page': 400, 'mixed_versions': 900}
found = run_command(names_in, meson.current_source_dir(), '.py', check: true)
foreach name : found.stdout().split()
  if not name.endswith('_lib')
    test(name, python, args: files(name + '.py'), suite: 'system', protocol: 'tap',
         env: test_env, timeout: system_limits_s.get(name, 150), is_parallel: name in side_by_side,
         depends: system_programs)
  endif
endforeach

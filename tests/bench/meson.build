# Checks that the benchmarks run and that hot calls do not grow. No test here measures time.
plain = get_option('b_sanitize') == 'none' and not get_option('b_coverage')
if plain and not get_option('fuzz') and is_variable('pvm3_dep') and host_machine.system() == 'linux'
  test('bench-quick', python, args: files('quick.py'), suite: 'bench', protocol: 'tap',
       env: test_env, timeout: 1800, priority: 10)
  test('bench-reach', python, args: files('reach_rows.py'), suite: ['bench', 'root', 'all'],
       protocol: 'tap', env: test_env, timeout: 900)
  test('bench-folders', python, args: files('folder_rows.py'), suite: ['bench', 'root', 'all'],
       protocol: 'tap', env: test_env, timeout: 900)
  test('packet-counts', python, args: files('packets.py'), suite: 'bench', protocol: 'tap',
       env: test_env, timeout: 1200, priority: 10)
  test('manual-figures', python, args: files('manual_figures.py'), suite: ['bench', 'root'],
       protocol: 'tap', env: test_env, timeout: 1800)
  growth_program = executable('growth', 'growth.c', '../unit/daemon/core/fake.c',
    '../unit/daemon/core/fake_effects.c', '../unit/daemon/core/fake_requests.c',
                              '../lib/core_probe.c', c_args: '-DFAKE_ROOM=16',
    include_directories: [pub_inc, '../..', '../unit/daemon/core'], dependencies: core_dep)
  test('growth', python, args: files('growth.py'), suite: ['bench', 'all'], protocol: 'tap',
       env: test_env, depends: growth_program)
  test('many-peers', python, args: files('peers.py'), suite: ['bench', 'all'], protocol: 'tap',
       env: test_env,
       depends: executable('peers', 'peers.c', dependencies: pvm3_dep, c_args: os_args))
  # Alone, because it waits for a moment in which two tasks have a processor each.
  test('system-call-counts', python, args: files('syscalls.py'), suite: 'bench', protocol: 'tap',
       env: test_env, timeout: 1800, priority: 20, is_parallel: false,
       depends: executable('syscalls', 'syscalls.c', c_args: os_args,
                           dependencies: [gpvm3_dep, pvm3_dep, dependency('threads')]))
  if host_machine.cpu_family() in ['x86_64', 'aarch64']
    icount_program = executable('icount', 'icount.c', dependencies: [gpvm3_dep, pvm3_dep],
                                c_args: ['-D_GNU_SOURCE'])
    icount_key = [host_machine.cpu_family(), platform,
                  cc.get_id() + '-' + cc.version().split('.')[0], get_option('buildtype')]
    icount_key += get_option('b_lto') ? ['lto'] : []
    icount_key += get_option('c_args')
    configure_file(input: 'icount.key.in', output: 'icount.key',
                   configuration: {'key': ' '.join(icount_key)})
    test('instruction-counts', python, args: files('icount.py'), suite: 'bench', protocol: 'tap',
         env: test_env, depends: icount_program)
  endif
endif

# Checks that the benchmarks run and that hot calls do not grow. No test here measures time.
plain = get_option('b_sanitize') == 'none' and not get_option('b_coverage')
if plain and not get_option('fuzz') and is_variable('pvm3_dep') and host_machine.system() == 'linux'
  executable('growth', 'growth.c', '../unit/daemon/core/fake.c',
    '../unit/daemon/core/fake_effects.c', '../unit/daemon/core/fake_requests.c',
    '../lib/core_probe.c', c_args: '-DFAKE_ROOM=16',
    include_directories: [pub_inc, '../..', '../unit/daemon/core'], dependencies: core_dep)
  executable('peers', 'peers.c', dependencies: pvm3_dep, c_args: os_args)
  executable('syscalls', 'syscalls.c', c_args: os_args,
             dependencies: [gpvm3_dep, pvm3_dep, dependency('threads')])
  if host_machine.cpu_family() in ['x86_64', 'aarch64']
    executable('icount', 'icount.c', dependencies: [gpvm3_dep, pvm3_dep], c_args: ['-D_GNU_SOURCE'])
    icount_key = [host_machine.cpu_family(), platform,
                  cc.get_id() + '-' + cc.version().split('.')[0], get_option('buildtype')]
    icount_key += get_option('b_lto') ? ['lto'] : []
    icount_key += get_option('c_args')
    configure_file(input: 'icount.key.in', output: 'icount.key',
                   configuration: {'key': ' '.join(icount_key)})
  endif
  test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'bench',
       env: test_env, timeout: 1800)
endif

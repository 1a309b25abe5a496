# The same tree in other builds and on other systems. Each is a check of its own that uses all
# processors, so they run one after another, and only in `make check-all`.
builds = ['builds', 'all', 'caller']
variant = [files('../../tools/variant.sh'), meson.project_build_root()]
foreach name, command : {'address and undefined behaviour sanitizers': variant + ['asan'],
                         'thread sanitizer': variant + ['tsan'],
                         'clang': variant + ['clang'],
                         'POSIX alone': variant + ['generic'],
                         'Debian 13': [files('../../tools/debian.sh'), '13']}
  test(name, find_program('sh'), args: command, suite: builds, is_parallel: false,
       timeout: 10800)
endforeach
test('macOS and the BSDs', python, suite: builds, protocol: 'tap', env: test_env,
     args: [files('../../tools/cross.py'), meson.project_build_root()], is_parallel: false,
     timeout: 10800)
test('newer Pythons', python, args: files('../python/versions.py'), suite: builds,
     protocol: 'tap', env: test_env, is_parallel: false, timeout: 10800)

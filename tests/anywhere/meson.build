# The tests that need nothing of Linux.
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'anywhere',
     env: test_env)
if platform != 'generic'
  test('system', executable('system_test', 'system_test.c', c_args: os_args,
                            include_directories: tap_inc, dependencies: system_dep),
       suite: 'anywhere', protocol: 'tap')
endif

# Debian's own PVM programs, unmodified, on our library and daemon.
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'debian',
     env: test_env, timeout: 1200, priority: 15)

# The same programs on Debian's PVM 3.4.6 (or its recorded outputs) and on ours must print the same.
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'conformance',
     env: test_env, timeout: 1200, priority: 30)

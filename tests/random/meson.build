# Random programs must answer as the original does.
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'conformance',
     env: test_env, timeout: 3600, priority: 5)

abi_env = test_env # a copy
abi_env.set('CC', ' '.join(cc.cmd_array()))
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'abi', env: abi_env,
     timeout: 120)

# The part `guests` of `make check-all`, on lib/guestbed.py.
test('pytest', python, args: pytest + meson.current_source_dir(), suite: ['guests', 'all', 'root'],
     env: test_env, timeout: 3600, priority: 300)
if have_fabric
  executable('leaving', 'leaving.c', dependencies: [pvm3_dep, o0])
endif

# Models of the protocols, explored in every order (explore.h), and mutations that must break them.
model_lib = static_library('model', files('explore.c', 'machine.c', 'prove.c'),
                           include_directories: tap_inc, dependencies: base_dep)
foreach name : ['barrier', 'deal', 'ring', 'waiter']
  model = executable('model_' + name, files(name + '.c'), link_with: model_lib,
                     dependencies: base_dep)
  test('model_' + name, model, suite: 'model', protocol: 'tap', timeout: 900)
endforeach

test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'model',
     env: test_env, timeout: 1800)

# The real code with marked points, for tests that interrupt it there.
shm_points_lib = static_library('shm_points', shm_sources, c_args: '-DSHM_POINTS',
                                include_directories: src_inc)
if platform == 'linux'
  orders = executable('orders_pair', files('orders.c', 'orders_pair.c'),
                      c_args: os_args + ['-DSHM_POINTS'], include_directories: [src_inc, tap_inc],
                      link_with: shm_points_lib, dependencies: base_dep)
  test('orders_pair', orders, suite: 'model', protocol: 'tap', timeout: 300)
endif

foreach name : ['catchout', 'error', 'find', 'lock', 'task']
  test('libpvm-' + name, executable('libpvm_' + name + '_test', name + '_test.c', c_args: os_args,
       include_directories: tap_inc, dependencies: [libpvm_dep, o0]), protocol: 'tap',
       suite: ['unit', 'threads'] + (name == 'find' ? ['root'] : []))
endforeach
test('libpvm-spin', executable('libpvm_spin_test', 'spin_test.c', c_args: os_args,
     include_directories: tap_inc, dependencies: [libpvm_dep, o0]), suite: 'unit', protocol: 'tap')

foreach name : ['bundle', 'dialog', 'portable']
  test('deploy_' + name, executable('deploy_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [deploy_dep, o0]), suite: 'unit',
       protocol: 'tap')
endforeach

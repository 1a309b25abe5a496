foreach name : ['problems', 'waits']
  test('health/' + name, executable('health_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [health_dep, o0]), suite: 'unit',
       protocol: 'tap')
endforeach

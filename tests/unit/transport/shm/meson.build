foreach name : ['barrier', 'corrupt', 'extended', 'heap', 'inbox', 'lend', 'memory', 'pair',
                'stress']
  test('shm_' + name, executable('shm_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [shm_dep, dependency('threads'), o0]),
       suite: ['unit'] + (name == 'stress' ? ['threads'] : []), protocol: 'tap')
endforeach

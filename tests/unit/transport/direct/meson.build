foreach name : ['life', 'record', 'stream']
  test('direct-' + name, executable('direct_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [direct_dep, toycrypto_dep, o0]), suite: 'unit',
       protocol: 'tap', timeout: 120)
endforeach

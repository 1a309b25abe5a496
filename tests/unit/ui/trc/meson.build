foreach name : ['file', 'message', 'timeline']
  test('trc_' + name, executable('trc_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [trc_dep, o0]), suite: 'unit', protocol: 'tap')
endforeach

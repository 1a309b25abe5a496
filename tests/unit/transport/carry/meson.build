foreach name : ['carry', 'record']
  test_program = executable('carry_' + name + '_test', name + '_test.c',
                            include_directories: tap_inc, dependencies: [carry_dep, o0])
  test('carry_' + name, test_program, suite: 'unit', protocol: 'tap')
endforeach

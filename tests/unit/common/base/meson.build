foreach name : ['arena', 'buf', 'command_words', 'environment', 'heap', 'json', 'list', 'log',
                'map', 'mem', 'open_record', 'program', 'report', 'rng', 'setting', 'size', 'str',
                'vmname']
  test('base_' + name, executable('base_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [base_dep, o0]), suite: 'unit', protocol: 'tap')
endforeach

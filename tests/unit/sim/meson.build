if is_variable('sim_dep')
  foreach name : ['busy', 'clock', 'fault', 'jobs', 'trace', 'net', 'overload', 'promise',
                  'stories', 'storm']
    test('sim_' + name, executable('sim_' + name + '_test', name + '_test.c',
                                   dependencies: [sim_dep, jobs_dep, o0],
                                   include_directories: tap_inc),
         suite: 'sim', protocol: 'tap', timeout: 120)
  endforeach
endif

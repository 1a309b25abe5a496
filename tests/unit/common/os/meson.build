if have_os
  foreach name : ['cache', 'child', 'clock', 'digest', 'dir', 'expand', 'limits', 'logfile', 'loop',
                  'errand', 'spill', 'starter', 'stream', 'udp', 'unixsock']
    test_program = executable('os_' + name + '_test', name + '_test.c',
      include_directories: tap_inc, dependencies: [os_dep, o0],
      c_args: os_args + (platform == 'linux' ? [] : ['-D_DEFAULT_SOURCE']))
    test('os_' + name, test_program, protocol: 'tap',
         suite: ['unit'] + (name in ['errand', 'logfile'] ? ['threads'] : []) +
                (name in ['dir', 'unixsock'] ? ['root'] : [])) # they meet another user
  endforeach
  if platform == 'linux' and cc.has_header_symbol('sys/resource.h', '__GLIBC__')
    # program_files offers its own C library to /bin/sh, which a cross build's does not fit.
    foreach name : ['limits_files'] + (meson.is_cross_build() ? [] : ['program_files'])
      test('os_' + name, executable('os_' + name + '_test', name + '_test.c',
             include_directories: tap_inc, dependencies: [os_dep, o0], c_args: os_args),
           suite: 'unit', protocol: 'tap')
    endforeach
  endif
  if platform == 'linux'
    foreach name, args : {'sandbox': [], 'old_headers': ['-DOLD_HEADERS']}
      test_program = executable('os_' + name + '_test', 'sandbox_test.c',
        include_directories: tap_inc, dependencies: [os_dep, o0], c_args: os_args + args)
      test('os_' + name, test_program, suite: 'unit', protocol: 'tap')
    endforeach
  endif
endif

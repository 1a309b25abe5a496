foreach name : have_crypto ? ['gcrypt', 'openssl'] : []
  test_program = executable('crypto_@0@_test'.format(name), name + '_test.c', c_args: os_args,
                            include_directories: [tap_inc, include_directories('../link')],
                            dependencies: [link_dep, crypto_dep])
  test('crypto_' + name, test_program, suite: 'unit', protocol: 'tap', timeout: 120)
endforeach

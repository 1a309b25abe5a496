if have_crypto
  test_program = executable('crypto_openssl_test', 'openssl_test.c', c_args: os_args,
                            include_directories: [tap_inc, include_directories('../link')],
                            dependencies: [toycrypto_dep, crypto_dep, o0])
  test('crypto_openssl', test_program, suite: 'unit', protocol: 'tap', timeout: 120)
endif

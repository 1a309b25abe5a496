# The only layer that knows OpenSSL; absent when libcrypto 3 is.
libcrypto_dep = dependency('libcrypto', version: '>=3.0', required: get_option('daemon'),
                           static: is_static)
have_crypto = libcrypto_dep.found()
if have_crypto
  crypto_lib = static_library('crypto_openssl', files('aead.c', 'openssl.c'),
                              c_args: os_args, include_directories: transport_inc,
                              dependencies: libcrypto_dep, pic: true)
  crypto_dep = declare_dependency(link_with: crypto_lib, include_directories: transport_inc,
                                  dependencies: [base_dep, libcrypto_dep])
endif

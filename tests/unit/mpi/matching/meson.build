if have_mpi
  test('matching', executable('matching_test', 'queue_test.c', include_directories: tap_inc,
       dependencies: [mpi_pure_dep, o0]), suite: 'unit', protocol: 'tap')
endif

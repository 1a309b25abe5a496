if have_mpi
  test('schedule', executable('schedule_test', 'schedule_test.c', include_directories: tap_inc,
       dependencies: [mpi_pure_dep, o0]), suite: 'unit', protocol: 'tap')
endif

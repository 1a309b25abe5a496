if not have_mpi
  subdir_done()
endif
foreach name : ['limits', 'op', 'typemap']
  test('datatype-' + name, executable('datatype_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [mpi_pure_dep, o0]), suite: 'unit',
       protocol: 'tap')
endforeach

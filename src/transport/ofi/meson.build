# The only layer that knows libfabric, made by src/library/libpvm as a module; absent when that is.
libfabric_dep = dependency('libfabric', version: '>=1.9', required: get_option('fabric'))
have_fabric = libfabric_dep.found()
if not have_fabric
  message('without libfabric: tasks on nodes of a multiprocessor exchange messages by the daemon')
endif

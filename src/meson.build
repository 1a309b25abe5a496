# Link-time optimisation, for the paths of a message in the library and of a packet in the daemon.
lto_args = ['-flto=auto', '-fno-plt', '-fno-semantic-interposition']
can_lto = (get_option('optimization') in ['2', '3'] and get_option('b_sanitize') == 'none' and
           cc.has_multi_link_arguments(lto_args))
lto_args = can_lto ? lto_args : []

# Each group is an include root, and its meson.build names the other roots that it may use.
groups = ['common', 'transport', 'compute', 'daemon', 'library', 'mpi', 'batch', 'ui']
foreach group : groups
  subdir(group)
endforeach
src_inc = include_directories(groups) # for the simulator and the tests

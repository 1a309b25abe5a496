test('xport-unix', executable('xport_unix_test', 'unix_test.c', c_args: os_args,
     include_directories: tap_inc, dependencies: [libpvm_dep, o0]), suite: 'xport', protocol: 'tap')

# One battery for every row of the table of routes.
battery = executable('battery', 'battery.c', c_args: os_args, include_directories: tap_inc,
                     dependencies: [libpvm_dep, o0])
batteries = {'daemon': battery, 'shm': battery, 'tcp': battery}
if have_fabric
  batteries += {'fabric': executable('battery_nodes', 'battery.c', c_args: os_args,
    include_directories: [tap_inc, libpvm_inc], dependencies: [libpvm_deps, o0],
    objects: nodes_libpvm3.extract_all_objects(recursive: false))}
endif
foreach row, program : batteries
  test('route-' + row, python, args: [files('battery.py'), program, row], suite: 'xport',
       protocol: 'tap', env: test_env, timeout: 120)
endforeach

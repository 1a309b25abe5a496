test('xport-unix', executable('xport_unix_test', 'unix_test.c', c_args: os_args,
     include_directories: tap_inc, dependencies: [libpvm_dep, o0]), suite: 'xport', protocol: 'tap')

# One battery for every row of the table of routes.
batteries = [executable('battery', 'battery.c', c_args: os_args, include_directories: tap_inc,
                        dependencies: [libpvm_dep, o0])]
if have_fabric
  batteries += executable('battery_nodes', 'battery.c', c_args: os_args,
    include_directories: [tap_inc, libpvm_inc], dependencies: [libpvm_deps, o0],
    objects: nodes_libpvm3.extract_all_objects(recursive: false))
endif
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'xport',
     env: test_env, depends: batteries)

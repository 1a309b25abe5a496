# One program per file of src/ui/console that needs no virtual machine.
console_src = meson.project_source_root() / 'src/ui/console'
foreach unit, extra : {'common/line': [], 'common/alias': ['common/line.c'], 'common/job': [],
                       'common/reader': [], 'tasks/lines': [],
                       'tasks/linked': [], 'launch/verdict': ['common/job.c'],
                       'tasks/spawnopts': ['common/line.c'], 'checkpoint/format': []}
  name = fs.name(unit)
  sources = [name + '_test.c', console_src / (unit + '.c')]
  foreach file : extra
    sources += console_src / file
  endforeach
  test('console/' + name,
       executable('console_' + name + '_test', sources, c_args: os_args,
                  include_directories: [tap_inc, src_inc, pub_inc],
                  dependencies: [base_dep, durable_dep, settings_dep, o0],
                  link_with: run_shared_lib),
       suite: 'unit', protocol: 'tap')
endforeach
mpirun_sources = []
foreach name : ['command_line', 'host_entries', 'map_policy', 'parameters', 'mapping',
                'spawn_request']
  mpirun_sources += console_src / 'mpirun' / name + '.c'
endforeach
test('console/mpirun',
     executable('console_mpirun_test', 'mpirun_test.c', mpirun_sources, c_args: os_args,
                include_directories: [tap_inc, src_inc, pub_inc],
                dependencies: [base_dep, hostfile_dep, settings_dep, o0],
                link_with: run_shared_lib),
     suite: 'unit', protocol: 'tap')

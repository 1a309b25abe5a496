run_units = ['baseline', 'channel', 'cutter', 'failure_rule', 'group', 'health', 'host_choice',
             'host_list', 'display', 'joblog_index', 'launch_description',
             'median', 'mirror', 'pacing', 'placement_facts', 'placement_rule', 'records', 'script',
             'spelling', 'sharing_rule', 'termseq', 'tree', 'verdict', 'write_log', 'writers_rule']
foreach name : is_variable('run_dep') ? run_units : []
  test('run_' + name, executable('run_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, c_args: os_args, dependencies: [run_dep, o0]),
       suite: 'unit', protocol: 'tap')
endforeach

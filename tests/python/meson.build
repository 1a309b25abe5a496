# No test can write into the build folder, and without bytecode each worker compiles the package.
if have_python
  custom_target('python-bytecode', output: 'bytecode.stamp', capture: true, build_by_default: true,
    input: python_targets,
    command: [python, '-m', 'compileall', '-fq', meson.project_build_root() / 'python/pvm'])
endif
python_tags = {
  'generic': ['actors', 'data', 'executor', 'job', 'kill', 'messages', 'needs', 'pairs', 'teams',
              'values'],
  'newer': ['actors', 'copies', 'current-code', 'data', 'errors', 'executor', 'messages', 'values',
            'worker'],
}
# The Python package, by pytest. run.py runs its arguments side by side: these tests mostly sleep.
foreach name, files : {
  'executor': ['test_executor.py', 'test_cpython.py'],
  'copies': ['test_copies.py', 'test_modules.py'],
  'current-code': ['test_current_code.py', 'test_module_objects.py'],
  'bare': ['test_bare.py', 'test_ship.py'],
  'generated': ['test_generated.py'],
  'hosts': ['test_hosts.py', 'test_options.py'],
  'job': ['test_job.py', 'test_status.py'],
  'needs': ['test_needs.py', 'test_temporary.py'],
  'messages': ['test_messages.py', 'test_lib.py'],
  'errors': ['test_errors.py', 'test_command.py', 'test_pool.py', 'test_directory.py',
             'test_placement.py', 'test_fingerprint.py'],
  'worker': ['test_exceptions.py', 'test_members.py', 'test_process.py', 'test_dealing.py'],
  'data': ['test_data.py'],
  'actors': ['test_actors.py'],
  'values': ['test_values.py', 'test_losses.py'],
  'teams': ['test_teams.py'],
  'libraries': ['test_libraries.py'],
  'pairs': ['test_pairs.py'],
  'graphs': ['test_graphs.py'],
  'kill': ['test_kill.py'],
  'uses': ['test_docs.py'],
}
  suites = ['python']
  foreach tag, names : python_tags
    suites += name in names ? [tag] : []
  endforeach
  test('python ' + name, python, args: [files('run.py'), files], suite: suites, protocol: 'tap',
       env: test_env, priority: 25, timeout: 600)
endforeach
test('python accounts', python, args: [files('run.py'), 'test_accounts.py'],
     suite: ['python', 'root'], protocol: 'tap', env: test_env, priority: 10, timeout: 600)
test('python sshd', python, args: [files('run.py'), 'test_sshd.py'],
     suite: ['python', 'root', 'all'], protocol: 'tap', env: test_env, priority: 10, timeout: 600)
foreach name : ['apart', 'notebook', 'types']
  test('python ' + name, python, args: [files('run.py'), f'test_@name@.py'],
       suite: ['python', 'all'], protocol: 'tap', env: test_env, priority: 30, timeout: 600)
endforeach
test('python packaging', python, args: [files('run.py'), 'test_packaging.py'],
     suite: ['python', 'all'], protocol: 'tap', env: test_env, priority: 30, timeout: 1200)

# The Python package, by pytest. run.py runs its arguments side by side: these tests mostly sleep.
cpython = []
foreach name : ['TestExecutor', 'TestWait', 'TestAsCompleted', 'TestShutdown', 'TestInitializer',
                'TestFailingInitializer']
  cpython += 'test_cpython.py::' + name
endforeach
foreach name, files : {
  'packaging': ['test_packaging.py'],
  'executor': ['test_executor.py', 'test_hosts.py', 'test_job.py'] + cpython,
  'messages': ['test_messages.py', 'test_lib.py', 'test_errors.py', 'test_pool.py'],
  'uses': ['test_kill.py', 'test_command.py', 'test_docs.py', 'test_notebook.py'],
}
  test('python ' + name, python, args: [files('run.py'), files], suite: 'python', protocol: 'tap',
       env: test_env, timeout: 400)
endforeach

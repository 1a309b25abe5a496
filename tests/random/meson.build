# Random programs must answer as the original did. The schedule needs unnamed semaphores.
if host_machine.system() == 'linux'
  test('random-programs', python, args: files('run.py'), suite: 'conformance', protocol: 'tap',
       timeout: 300, env: test_env)
endif

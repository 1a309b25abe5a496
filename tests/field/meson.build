# Each test_NAME.py is the test field/NAME, by pytest.
field_tags = {
  'cluster_slurm': ['all', 'root'],
  'large_data': ['all'],
  'oracles_programs': ['all'],
  'oracles_tasks': ['all'],
  'packages': ['all'],
  'recipes': ['all'],
}
found = run_command(names_in, meson.current_source_dir(), '.py', check: true)
foreach stem : found.stdout().split()
  if not stem.startswith('test_')
    continue
  endif
  name = stem.substring(5)
  test(name, python, args: files('run.py', stem + '.py'), protocol: 'tap', env: test_env,
       suite: ['field'] + field_tags.get(name, []), timeout: 1800,
       priority: name in ['tools', 'packages'] ? 30 : 5,
       depends: system_programs)
endforeach

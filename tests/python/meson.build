# No test can write into the build folder, and without bytecode each worker compiles the package.
if have_python
  custom_target('python-bytecode', output: 'bytecode.stamp', capture: true, build_by_default: true,
    input: python_targets,
    command: [python, '-m', 'compileall', '-fq', meson.project_build_root() / 'python/pvm'])
endif
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'python',
     env: test_env, timeout: 1200, priority: 15)

foreach name : ['__init__.py', '_package_settings.py',
                '_digest.py', '_failure.py', '_pickling.py', '_protocol.py',
                '_first_values.py', '_hooks.py', '_module_state.py', '_starts.py', '_tables.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

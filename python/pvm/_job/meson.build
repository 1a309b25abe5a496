foreach name : ['__init__.py', '_files.py', '_leader.py', '_store.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

foreach name : ['__init__.py', '_directory.py', '_fingerprint.py', '_object_cache.py',
                '_object_server.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

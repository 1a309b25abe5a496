foreach name : ['__init__.py', '_archive.py', '_cache.py', '_hostfile.py', '_installer.py',
                '_interpreter.py', '_mirror.py', '_processors.py', '_seed.py', '_ship.py',
                '_spawn_script.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

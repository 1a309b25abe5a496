foreach name : ['__init__.py', '_adoption.py', '_belongings.py', '_by_value.py', '_cargo.py',
                '_code.py', '_helpers.py', '_importer.py', '_mirror.py', '_modules.py',
                '_reducers.py', '_script.py', '_sharing.py', '_sources.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += fs.copyfile(name)
  endif
endforeach

foreach name : ['__init__.py', '_leader.py', '_store.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += fs.copyfile(name)
  endif
endforeach

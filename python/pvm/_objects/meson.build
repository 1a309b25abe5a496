foreach name : ['__init__.py', '_depot.py', '_directory.py', '_porter.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += fs.copyfile(name)
  endif
endforeach

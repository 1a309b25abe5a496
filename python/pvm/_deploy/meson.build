foreach name : ['__init__.py', '_cache.py', '_check.py', '_shipment.py', '_spread.py', '_supply.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += fs.copyfile(name)
  endif
endforeach

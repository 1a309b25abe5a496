foreach name : ['__init__.py', '_call.py', '_engine.py', '_items.py', '_lacks.py', '_lane.py',
                '_loop.py', '_map.py', '_pool.py', '_publication.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += fs.copyfile(name)
  endif
endforeach

foreach name : ['__init__.py', '_arrays.py', '_blob.py', '_constants.py', '_host_marks.py',
                '_imported.py', '_launch.py', '_lifetime.py', '_locks.py', '_logs.py',
                '_memory.py', '_process.py', '_regions.py', '_session.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += fs.copyfile(name)
  endif
endforeach

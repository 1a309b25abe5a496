foreach name : ['__init__.py', '_actor.py', '_call.py', '_engine.py', '_folder_engine.py',
                '_items.py', '_missed_files.py', '_own_folder.py',
                '_cluster.py', '_interrupts.py',
                '_lending.py', '_lineage.py', '_loop.py', '_map.py', '_missing_packages.py',
                '_pending_calls.py', '_placement.py', '_pool.py', '_results.py', '_status.py',
                '_health.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

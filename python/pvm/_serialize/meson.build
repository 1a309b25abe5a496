foreach name : ['__init__.py', '_by_value.py', '_code.py', '_data_watch.py',
                '_importer.py', '_module_merge.py', '_module_objects.py',
                '_modules.py', '_object_refs.py', '_patches.py', '_reachable_code.py',
                '_reducers.py', '_remote_main.py', '_script.py', '_sharing.py', '_sources.py',
                '_named_objects.py', '_saves.py', '_settings.py', '_to_client.py',
                '_versions.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

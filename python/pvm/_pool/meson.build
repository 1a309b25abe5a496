foreach name : ['__init__.py', '_actor.py', '_call.py', '_cluster.py', '_engine.py', '_health.py',
                '_interrupts.py', '_items.py', '_lending.py', '_lineage.py', '_loop.py', '_map.py',
                '_mixed_pool.py', '_pending_calls.py', '_records.py',
                '_placement.py', '_pool.py', '_results.py', '_spawner.py', '_status.py',
                '_verdicts.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

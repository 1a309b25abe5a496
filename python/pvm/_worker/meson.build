foreach name : ['__init__.py', '_children.py', '_instance.py', '_needs.py', '_origin.py',
                '_eviction.py', '_in_copy.py', '_in_job.py', '_outside.py',
                '_runner.py', '_uses.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

foreach name : ['__init__.py', '_accounts.py', '_arrays.py', '_blob.py', '_host_marks.py',
                '_reasons.py',
                '_imported.py', '_launch.py', '_lifetime.py', '_locks.py', '_logs.py',
                '_memory.py', '_old_libc.py', '_process.py', '_regions.py', '_session.py',
                '_folder.py', '_folder_service.py']
  if python_installs
    install_data(name, install_dir: python_package_dir / subpackage)
  else
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endif
endforeach

python_include = python_pvm_source / 'include'
python_targets += custom_target('_constants.py', output: '_constants.py', capture: true,
  depend_files: [python_include / 'pvm3.h', python_include / 'pvmall.h',
                 python_include / 'pvmteam.h'],
  command: [is_variable('python') ? python : find_program('python3'), files('../../constants.py'),
            python_include],
  build_by_default: true,
  install: python_installs, install_dir: get_variable('python_package_dir', '') / subpackage)

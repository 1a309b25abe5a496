# The package. ../meson.build includes this to make a wheel, and the top folder to make a copy in
# the build folder for tests and benches. They set origin, python_core_deps, python_core_inc,
# python_core_needs and, to install it, python_package_dir.
python_modules = [
  '__init__.py', '__main__.py', '_check.py', '_core.pyi', '_dask.py', '_former_names.py',
  '_memmap.py', 'actors.py', 'ends.py', 'errors.py', 'executor.py', 'groups.py', 'job.py',
  'joblib.py', 'lib.py', 'machine.py', 'mailboxes.py', 'messages.py', 'py.typed', 'task.py',
  'teams.py', 'typed.py', 'worker.py']
python_installs = is_variable('python_package_dir')
# fs.copyfile() would start Meson once for each file.
copied_module = {'command': ['cp', '-f', '@INPUT@', '@OUTPUT@'], 'build_by_default': true}
# The complete wheel has libpvm3 there, and so has a copy that has travelled (_archive.py).
own_runtime = declare_dependency(link_args: '-Wl,-rpath,' + origin / '_runtime/lib')

# The package's own build sets pvm_source, the folder of PVM's source.
python_pvm_source = meson.project_source_root() / get_variable('pvm_source', '.')
# Rules of the daemon that the package follows too. The daemon's own libraries would need libuv.
daemon_rules = static_library('daemon_rules', python_pvm_source / 'src/common/base/log.c',
  python_pvm_source / 'src/common/base/environment.c',
  python_pvm_source / 'src/common/base/open_record.c',
  python_pvm_source / 'src/common/os/node_notice.c',
  python_pvm_source / 'src/common/os/program_owner.c',
  python_pvm_source / 'src/common/hostfile/hostfile.c',
  python_pvm_source / 'src/common/hostfile/hostline.c',
  python_pvm_source / 'src/common/hostfile/ssh_options.c',
  python_pvm_source / 'src/common/hostfile/hostspec.c',
  include_directories: python_core_inc, c_args: '-D_GNU_SOURCE',
  gnu_symbol_visibility: 'hidden')
# Meson 1.0 has no limited_api, so the file gets its name by hand.
python_targets = [shared_module('_core', '../core/calls.c', '../core/changes.c',
  '../core/environment.c',
  '../core/items.c', '../core/message.c', '../core/module.c', '../core/parts.c',
  '../core/process.c', '../core/queue.c', '../core/run.c', '../core/account_client.c',
  '../core/admission.c',
  '../core/succession.c', '../core/mapping.c', '../core/tables.c', '../core/tenure.c',
  '../core/record.c', '../core/watcher.c',
  name_prefix: '', name_suffix: get_variable('python_core_suffix', 'abi3.so'),
  gnu_symbol_visibility: 'hidden', include_directories: python_core_inc, link_with: daemon_rules,
  dependencies: [own_runtime] + python_core_deps + [dependency('threads'), dependency('dl')],
  link_depends: python_core_needs,
  install: python_installs, install_dir: get_variable('python_package_dir', ''))]
if python_installs
  install_data(python_modules, install_dir: python_package_dir)
else
  foreach name : python_modules
    python_targets += custom_target(input: name, output: name, kwargs: copied_module)
  endforeach
endif
foreach subpackage : ['_admission',
                      '_base', '_api', '_deploy', '_objects', '_serialize', '_worker', '_pool',
                      '_copies', '_job']
  subdir(subpackage)
endforeach

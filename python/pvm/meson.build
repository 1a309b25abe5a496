# The package. ../meson.build includes this to make a wheel, and the top folder to make a copy in
# the build folder for tests and benches. They set origin, python_core_deps, python_core_needs
# and, to install it, python_package_dir.
python_modules = [
  '__init__.py', '__main__.py', '_adoption.py', '_arrays.py', '_belongings.py',
  '_blob.py', '_by_value.py', '_cache.py', '_call.py', '_cargo.py',
  '_check.py', '_children.py', '_code.py', '_constants.py', '_core.pyi', '_dask.py', '_depot.py',
  '_digest.py', '_directory.py', '_engine.py', '_failure.py', '_helpers.py', '_imported.py',
  '_importer.py', '_instance.py', '_items.py', '_lacks.py', '_lane.py', '_launch.py', '_leader.py',
  '_lifetime.py', '_logs.py', '_loop.py', '_map.py', '_memmap.py', '_memory.py', '_mirror.py',
  '_modules.py', '_needs.py', '_origin.py',
  '_pickling.py', '_pool.py', '_porter.py', '_process.py',
  '_protocol.py', '_publication.py',
  '_reducers.py', '_runner.py', '_script.py', '_session.py', '_sharing.py',
  '_shipment.py', '_sources.py', '_spread.py', '_starts.py', '_store.py', '_supply.py',
  'actors.py', 'ends.py', 'errors.py', 'executor.py', 'groups.py',
  'job.py', 'joblib.py', 'lib.py', 'machine.py', 'mailboxes.py', 'messages.py', 'py.typed',
  'task.py', 'typed.py', 'worker.py']
python_installs = is_variable('python_package_dir')
# The complete wheel has libpvm3 there, and so has a copy that has travelled (_shipment.py).
own_runtime = declare_dependency(link_args: '-Wl,-rpath,' + origin / '_runtime/lib')

# Meson 1.0 has no limited_api, so the file gets its name by hand.
python_targets = [shared_module('_core', '../core/calls.c', '../core/environment.c',
  '../core/items.c', '../core/message.c', '../core/module.c', '../core/parts.c',
  '../core/process.c', '../core/queue.c', '../core/run.c', '../core/account_client.c',
  '../core/succession.c',
  name_prefix: '', name_suffix: get_variable('python_core_suffix', 'abi3.so'),
  gnu_symbol_visibility: 'hidden',
  dependencies: [own_runtime] + python_core_deps + [dependency('threads'), dependency('dl')],
  link_depends: python_core_needs,
  install: python_installs, install_dir: get_variable('python_package_dir', ''))]
if python_installs
  install_data(python_modules, install_dir: python_package_dir)
else
  foreach name : python_modules
    python_targets += fs.copyfile(name)
  endforeach
endif

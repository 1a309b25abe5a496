# The generic build on Linux, with the faults of other systems. tools/variant.sh preloads the shim
# for all tests, and names a Linux build in PVM_TEST_LINUX_BUILD.
if platform != 'generic' or not is_on_linux or not have_pvmd
  subdir_done()
endif
# In glibc the functions that it replaces take a union of all address types.
shim = shared_module('shim', 'shim.c', name_prefix: '', c_args: ['-D_GNU_SOURCE', '-Wno-pedantic'],
                     dependencies: dependency('dl'))
# The shim acts on programs whose names begin with pvm and lack _test.
faults = executable('pvm_faults', 'faults_test.c', c_args: os_args,
                    include_directories: tap_inc, dependencies: [os_dep, libpvm_dep])
test('faults', faults, suite: 'generic', protocol: 'tap', env: {'LD_PRELOAD': shim.full_path()},
     depends: shim)
test('pytest', python, args: pytest + meson.current_source_dir(), suite: 'generic',
     env: test_env, depends: system_programs)

# The layout that old makefiles expect in PVM_ROOT: $prefix/lib/pvm3, filled with links to the
# installed files. Its lib has only archives, because those makefiles set no rpath.
arch = cc.get_define('ARCH_NAME', include_directories: src_inc,
                     prefix: '#include "pvmd/common/arch.c"').strip('"')
pvmgetarch = executable('pvmgetarch', 'pvmgetarch.c', '../src/daemon/pvmd/common/arch.c',
                        include_directories: src_inc, kwargs: program_options)
programs += pvmgetarch
if get_option('classic')
  root = get_option('prefix') / 'lib/pvm3'
  install_data('aimk', install_dir: root / 'lib', install_mode: 'rwxr-xr-x')
  install_symlink('aimk', install_dir: get_option('bindir'), pointing_to: '../lib/pvm3/lib/aimk')
  configure_file(input: 'arch.def.in', output: arch + '.def',
                 configuration: {'PVM_ARCH': arch, 'ARCHLIB': system_libraries,
                                 'SHARED': is_darwin ? '-dynamiclib' : '-shared'},
                 install_dir: root / 'conf')
  programs += executable('pvmgs', 'pvmgs.c', include_directories: src_inc, kwargs: program_options)
  foreach name : ['pvm', 'pvmd', 'pvmgetarch', 'pvmgs']
    install_symlink(name, install_dir: root / 'lib',
                    pointing_to: '../../..' / get_option('bindir') / name)
  endforeach
  # Configure scripts look for these where the original had them.
  install_symlink('pvmgs', install_dir: root / 'bin' / arch, pointing_to: '../../lib/pvmgs')
  foreach name, target : {'pvm': 'pvm', 'pvmd3': 'pvmd', 'pvmgs': 'pvmgs'}
    install_symlink(name, install_dir: root / 'lib' / arch, pointing_to: '..' / target)
  endforeach
  install_symlink('include', install_dir: root, pointing_to: '../..' / get_option('includedir'))
  foreach name : ['libpvm3.a', 'libgpvm3.a', 'libfpvm3.a', 'libpvmtrc.a']
    install_symlink(name, install_dir: root / 'lib' / arch,
                    pointing_to: '../../../..' / get_option('libdir') / name)
  endforeach
  # The prefix itself serves as PVM_ROOT too. Without these the linker would pass over
  # -L$(PVM_ROOT)/lib/$(PVM_ARCH) in silence, and take the system's library.
  foreach name : [arch, 'aimk', 'pvm', 'pvmd', 'pvmgetarch', 'pvmgs']
    install_symlink(name, install_dir: 'lib', pointing_to: 'pvm3/lib' / name)
  endforeach
endif

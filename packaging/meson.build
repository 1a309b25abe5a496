# How other build systems find an installation: pkg-config and CMake. The files name every folder
# relative to their own, so they work after the prefix was moved. Only in /usr do programs need no
# run path; anywhere else the loader would miss the library, or take Debian's of the same name.
libdir = get_option('libdir')
up_to_prefix = '..'
foreach part : libdir.split('/')
  up_to_prefix = up_to_prefix / '..'
endforeach
is_system = get_option('prefix') == '/usr' and not get_option('pkgconfig.relocatable')
folders = {
  'prefix': (is_system or fs.is_absolute(libdir) ? get_option('prefix')
                                                 : '${pcfiledir}' / up_to_prefix),
  'libdir': '${prefix}' / libdir,
  'includedir': '${prefix}' / get_option('includedir'),
  'system_libraries': system_libraries,
  'rpath': is_system ? '' : ' '.join(runpath_option + ['-Wl,-rpath,${libdir}']),
}
foreach name : ['pvm3.pc', 'fpvm3.pc']
  configure_file(input: name + '.in', output: name, configuration: folders,
                 install_dir: libdir / 'pkgconfig')
endforeach

cmake_prefix = (fs.is_absolute(libdir) ? get_option('prefix')
                                       : '${_pvm3_here}/..' / up_to_prefix)
configure_file(input: 'PVM3Config.cmake.in', output: 'PVM3Config.cmake',
               configuration: {'includedir': cmake_prefix / get_option('includedir'),
                               'runpath_option': ';'.join(runpath_option), 'suffix': shared_suffix},
               install_dir: libdir / 'cmake/PVM3')
install_data('PVM3ConfigVersion.cmake', install_dir: libdir / 'cmake/PVM3')

# A file and not a macro, because the archive and the rpm hold the same programs.
if get_option('installed_by') != ''
  configure_file(output: 'installed_by', command: ['echo', get_option('installed_by')],
                 capture: true, install_dir: 'lib/pvm3')
endif

# Outside /usr, systemd finds the units of users in share/: in ~/.local and in /usr/local.
if host_machine.system() == 'linux'
  in_usr = get_option('prefix') == '/usr'
  configure_file(input: 'pvm@.service.in', output: 'pvm@.service',
                 configuration: {'bindir': get_option('prefix') / get_option('bindir')},
                 install_dir: (in_usr ? 'lib' : get_option('datadir')) / 'systemd/user')
  install_data('tmpfiles.conf', rename: 'pvm.conf', install_dir: 'lib/tmpfiles.d')
endif

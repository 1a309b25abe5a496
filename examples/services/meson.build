# Tasks that take over part of the daemons' work.
foreach name : ['hoster', 'tasker', 'manager']
  executable(name, name + '.c', c_args: ['-D_GNU_SOURCE'], dependencies: pvm3_dep)
endforeach
install_data('hoster.c', 'tasker.c', 'manager.c', 'README.md',
             install_dir: get_option('datadir') / 'doc' / 'pvm' / 'examples' / 'services')

# Ordinary PVM programs: the public headers and the library, nothing else.
if is_variable('pvm3_dep')
  m_dep = cc.find_library('m', required: false)
  example_args = is_darwin or is_bsd ? [] : ['-D_POSIX_C_SOURCE=200809L', '-D_DEFAULT_SOURCE']
  foreach name, sources : {'hello': ['hello.c'], 'hello_other': ['hello_other.c'],
                           'hosts': ['hosts.c'], 'picture': ['picture.c', 'scene.c', 'png.c']}
    executable(name, sources, c_args: example_args, dependencies: [pvm3_dep, m_dep],
               override_options: ['optimization=2']) # or the demo takes a minute to draw
  endforeach
  install_data('hello.c', 'hello_other.c', 'hosts.c', 'picture.c', 'scene.c', 'scene.h', 'png.c',
               'png.h', 'hello.f90', 'slurm.sh',
               install_dir: get_option('datadir') / 'doc' / 'pvm' / 'examples')
  subdir('farm')
  subdir('services')
  subdir('tutorial')
endif

generate = [find_program('python3'), '-B', files('generate.py'), '@OUTPUT@']
generator_files = files('calls.txt', 'constants.txt', 'mpich_constants.txt', 'mpi.h.in',
                        'entries.py', 'f08.py', 'fortran.py', 'headers.py', 'mpich.py', 'table.py')
mpi_h = custom_target(output: 'mpi.h', command: generate, depend_files: generator_files,
                      install: true, install_dir: mpi_dir / 'include')
mpif_h = custom_target(output: 'mpif.h', command: generate, depend_files: generator_files,
                       install: true, install_dir: mpi_dir / 'include')
mpi_staged += {'mpi.h': [mpi_h, 'include'], 'mpif.h': [mpif_h, 'include']}
# The modules need no object files, because libmpi has all their symbols.
foreach name : ['mpi', 'mpi_f08']
  source = custom_target(output: name + '.f90', command: generate, depend_files: generator_files,
                         install: true, install_dir: mpi_dir / 'include')
  mpi_staged += {name + '.f90': [source, 'include']}
  if fortran.found()
    module = custom_target(input: source, output: name + '.mod',
                           command: [fortran, '-fsyntax-only', '-J', '@OUTDIR@', '@INPUT@'],
                           install: true, install_dir: mpi_dir / 'include')
    mpi_staged += {name + '.mod': [module, 'include']}
  endif
endforeach

# For pvm_state(3). PVM's own directory for headers may hold those of other packages too.
team_files = {}
foreach name : ['pvm3.h', 'pvmall.h', 'pvmteam.h', 'pvmstate.h', 'fpvm3.h']
  team_files += {name: meson.project_source_root() / 'include' / name}
endforeach
if fortran.found()
  team_files += {'pvm3.mod': fpvm_modules[0], 'pvmstate.mod': fpvm_modules[3]}
endif
foreach name, file : team_files
  copy = custom_target(input: file, output: name, command: ['cp', '@INPUT@', '@OUTPUT@'],
                       install: true, install_dir: mpi_dir / 'include')
  mpi_staged += {name: [copy, 'include']}
endforeach

foreach name : ['mpicc', 'mpicxx', 'mpic++', 'mpifort', 'mpif77', 'mpif90', 'mpiexec', 'mpirun']
  wrapper = custom_target(input: 'wrapper.sh', output: name, command: ['cp', '@INPUT@', '@OUTPUT@'],
                          install: true, install_dir: mpi_dir / 'bin')
  mpi_staged += {name: [wrapper, 'bin']}
endforeach

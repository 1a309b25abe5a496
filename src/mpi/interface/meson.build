generate = [find_program('python3'), '-B', files('generate.py'), '@OUTPUT@']
generator_files = files('calls.txt', 'constants.txt', 'mpi.h.in', 'entries.py', 'fortran.py',
                        'headers.py', 'table.py')
mpi_h = custom_target(output: 'mpi.h', command: generate, depend_files: generator_files,
                      install: true, install_dir: mpi_dir / 'include')
mpif_h = custom_target(output: 'mpif.h', command: generate, depend_files: generator_files,
                       install: true, install_dir: mpi_dir / 'include')
mpi_f90 = custom_target(output: 'mpi.f90', command: generate, depend_files: generator_files,
                        install: true, install_dir: mpi_dir / 'include')
foreach name, file : {'mpi.h': mpi_h, 'mpif.h': mpif_h, 'mpi.f90': mpi_f90}
  mpi_staged += {name: [file, 'include']}
endforeach
# The module has only constants and interfaces, and so no code.
if fortran.found()
  mpi_mod = custom_target(input: mpi_f90, output: 'mpi.mod',
                          command: [fortran, '-fsyntax-only', '-J', '@OUTDIR@', '@INPUT@'],
                          install: true, install_dir: mpi_dir / 'include')
  mpi_staged += {'mpi.mod': [mpi_mod, 'include']}
endif

foreach name : ['mpicc', 'mpicxx', 'mpic++', 'mpifort', 'mpif77', 'mpif90', 'mpiexec', 'mpirun']
  wrapper = custom_target(input: 'wrapper.sh', output: name, command: ['cp', '@INPUT@', '@OUTPUT@'],
                          install: true, install_dir: mpi_dir / 'bin')
  mpi_staged += {name: [wrapper, 'bin']}
endforeach

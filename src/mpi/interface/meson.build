generate = [find_program('python3'), '-B', files('generate.py'), '@OUTPUT@']
generator_files = files('calls.txt', 'constants.txt', 'mpi.h.in', 'entries.py', 'headers.py',
                        'table.py')
mpi_h = custom_target(output: 'mpi.h', command: generate, depend_files: generator_files,
                      install: true, install_dir: mpi_dir / 'include')

mpi_datatype_sources = files('accumulate.c', 'construct.c', 'datatype.c', 'derive.c', 'elements.c',
                             'external.c', 'predefined.c', 'section.c', 'strips.c')
# The loops of reductions need the vector code that -O3 makes of them.
mpi_op_lib = static_library('mpi_op', 'op.c', include_directories: mpi_inc, pic: true,
                            gnu_symbol_visibility: 'hidden', override_options: ['optimization=3'])

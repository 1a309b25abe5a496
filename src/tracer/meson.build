# The tracer is a task like any other; trcsort needs no virtual machine at all.
tracer_common = files('hosts.c', 'mask.c', 'outfile.c') # for the console and pvmweb too
executable('tracer', tracer_common, 'sink.c', 'tracer.c', c_args: os_args,
           dependencies: [trc_dep, pvm3_dep], install: true,
           install_rpath: '$ORIGIN' / '..' / get_option('libdir'))
executable('trcsort', 'outfile.c', 'trcsort.c', c_args: os_args,
           dependencies: trc_dep, install: true)

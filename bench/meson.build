# This bench needs an internal layer. contestants.py compiles the others.
if is_variable('shm_dep') and platform == 'linux'
  executable('bench_ring', 'ring.c', build_by_default: false, c_args: os_args,
             include_directories: include_directories('../tests/unit/transport/shm'),
             dependencies: [shm_dep, dependency('threads')], override_options: ['optimization=2'])
endif

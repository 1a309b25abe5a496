# One folder per layer, in the order of docs/architecture.md: a layer sees only those before it.
foreach layer : ['base', 'wire', 'link', 'log', 'detect', 'pool', 'core', 'client', 'shm', 'direct',
                 'fabric', 'share', 'ofi', 'crypto', 'os', 'pvmd', 'libpvm', 'libgpvm', 'libfpvm',
                 'jobs', 'run', 'trc', 'tracer', 'console', 'web']
  if fs.exists(layer / 'meson.build')
    subdir(layer)
  endif
endforeach

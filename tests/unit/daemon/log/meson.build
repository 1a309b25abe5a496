# cluster.c: several logs and a bag of messages in virtual time.
log_cluster = static_library('log_cluster', 'cluster.c', dependencies: log_dep,
                             include_directories: src_inc)
foreach name : ['log', 'tree', 'voters', 'election', 'stories', 'splits', 'cluster']
  if fs.exists(name + '_test.c')
    test('log_' + name, executable('log_' + name + '_test', name + '_test.c',
         include_directories: tap_inc, link_with: log_cluster, dependencies: [log_dep, o0]),
         suite: 'unit', protocol: 'tap', timeout: 120)
  endif
endforeach

# Optimised: most of their time goes into the network that net.h simulates.
foreach name : ['credit', 'exchanges', 'far', 'frame', 'loss', 'mesh', 'mesh_bulk', 'mesh_chaos',
                'mesh_crowd', 'mesh_faults', 'overload',
                'notes', 'paths', 'ranges', 'recipes', 'relay', 'replay', 'rest', 'toycrypto']
  test_program = executable('link_' + name + '_test', name + '_test.c',
                            include_directories: tap_inc, dependencies: toycrypto_dep)
  test('link_' + name, test_program, suite: 'unit', protocol: 'tap',
       priority: name in ['mesh_crowd', 'paths'] ? 4 : 0)
endforeach

foreach name : ['bufs', 'direct', 'handlers', 'life', 'manager', 'match', 'mbox', 'opts', 'pack',
                'packf', 'queue', 'request', 'roll', 'route', 'send', 'seq', 'thread',
                'trace', 'timeout', 'xdr', 'forget', 'parts', 'receipt', 'tokens', 'fence',
                'chain', 'halves']
  test('client-' + name, executable('client_' + name + '_test', name + '_test.c',
       include_directories: [tap_inc, pub_inc, '../../../..'], dependencies: [client_dep, o0]),
       suite: 'unit', protocol: 'tap')
endforeach

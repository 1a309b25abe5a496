foreach name : ['detect', 'lease', 'verdict', 'watch']
  test('detect_' + name, executable('detect_' + name + '_test', name + '_test.c',
       include_directories: tap_inc, dependencies: [detect_dep, o0]), suite: 'unit',
       protocol: 'tap')
endforeach
test('detect_crowd', executable('detect_crowd_test', 'crowd_test.c', 'crowd.c',
     include_directories: tap_inc, dependencies: detect_dep), suite: 'unit', protocol: 'tap',
     priority: 5)

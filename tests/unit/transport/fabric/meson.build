test('fabric', executable('fabric_test', 'fabric_test.c', include_directories: tap_inc,
     dependencies: fabric_dep), suite: 'unit', protocol: 'tap', timeout: 120)

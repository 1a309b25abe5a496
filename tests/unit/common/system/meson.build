if have_os and is_on_linux
  false_nvml = []
  foreach name, lacks : {'false_nvml': [], 'false_nvml_unfit': ['-DnvmlDeviceGetPciInfo_v3=a'],
      'false_nvml_bare': ['-DnvmlDeviceGetComputeMode=a', '-DnvmlDeviceGetName=b',
                          '-DnvmlDeviceGetUUID=c', '-DnvmlDeviceGetMemoryInfo=d']}
    false_nvml += shared_library(name, '../../../lib/false_nvml.c',
      c_args: [os_args, lacks, '-Wno-missing-prototypes'], gnu_symbol_visibility: 'default')
  endforeach
  foreach name : ['proctable'] + (platform == 'linux' ? ['allowance', 'gpus', 'logout', 'machine']
                                                      : [])
    test_program = executable('system_' + name + '_test', name + '_test.c',
      dependencies: [os_dep, o0],
      include_directories: [tap_inc, '../os'], c_args: os_args + ['-D_DEFAULT_SOURCE'])
    test('system_' + name, test_program, suite: 'unit', protocol: 'tap',
         args: name == 'gpus' ? false_nvml : [])
  endforeach
endif
# One contract for both folders, so that posix/ is compiled and run in every build.
posix_args = ['-D_XOPEN_SOURCE=700', '-D_DEFAULT_SOURCE']
posix_lib = static_library('system_posix', posix_sources, include_directories: src_inc,
                           c_args: '-D_GNU_SOURCE', dependencies: o0)
posix_dep = declare_dependency(link_with: posix_lib, compile_args: '-DIS_POSIX',
                               dependencies: [base_dep, dependency('threads'),
                                              dependency('dl'), o0])
foreach name, dep : {'posix': posix_dep} + (platform == 'linux' ? {'linux': system_dep} : {})
  test_program = executable('system_' + name + '_test', 'contract_test.c', dependencies: [dep, o0],
                            include_directories: tap_inc, c_args: posix_args)
  test('system_' + name, test_program, suite: 'unit', protocol: 'tap')
endforeach

foreach name : ['capture', 'file', 'folder_mark', 'netif']
  test_program = executable('system_' + name + '_test', name + '_test.c', c_args: os_args,
                            dependencies: [system_dep, o0], include_directories: tap_inc)
  test('system_' + name, test_program, suite: 'unit', protocol: 'tap')
endforeach

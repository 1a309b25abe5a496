# One program per file of src/ui/console that needs no virtual machine.
console_src = meson.project_source_root() / 'src/ui/console'
foreach name, extra : {'line': [], 'alias': ['line.c'], 'spawnopts': ['line.c'], 'job': [],
                       'lines': [], 'linked': [], 'reader': [], 'spelling': []}
  sources = [name + '_test.c', console_src / (name + '.c')]
  foreach file : extra
    sources += console_src / file
  endforeach
  test('console/' + name,
       executable('console_' + name + '_test', sources, c_args: os_args,
                  include_directories: [tap_inc, src_inc, pub_inc], dependencies: [base_dep, o0]),
       suite: 'unit', protocol: 'tap')
endforeach

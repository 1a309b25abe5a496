base_lib = static_library('base', files('arena.c', 'buf.c', 'check.c', 'command_words.c',
  'environment.c', 'elf.c', 'facts.c', 'heap.c', 'json.c', 'log.c', 'logtext.c', 'map.c',
  'folder_service.c', 'mounted.c', 'processor.c', 'locales.c',
  'elf_fit.c', 'loader.c', 'mem.c', 'open_record.c', 'owner.c', 'ports.c', 'program.c', 'ranks.c',
  'report.c', 'rng.c',
  'setting.c', 'size.c', 'software.c', 'str.c', 'thresholds.c', 'units.c', 'utf8.c', 'vmname.c',
  'word_list.c'),
  include_directories: common_inc, pic: true)
base_dep = declare_dependency(link_with: base_lib, include_directories: common_inc)
configure_file(input: 'version.h.in', output: 'version.h',
               configuration: {'version': meson.project_version()})

# Every page in this folder. Each is found by all names in its NAME section and by the Fortran calls
# in its synopsis; routines that are in none lead to the page of them all.
fortran_pages = {}
aliases = [] # in lower case: man ignores the case of names, and so do some file systems
foreach page : run_command('ls', meson.current_source_dir(), check: true).stdout().split()
  if fs.stem(page) == page or page in ['alias.in', 'meson.build']
    continue
  endif
  install_man(page)
  section = page.split('.')[-1]
  text = fs.read(page)
  foreach line : text.split('.Nd ')[0].split('\n')
    if line.startswith('.Nm ') and line.split(' ')[1] + '.' + section != page
      aliases += line.split(' ')[1].to_lower()
      install_man(configure_file(input: 'alias.in', output: line.split(' ')[1] + '.' + section,
                                 configuration: {'page': 'man' + section / page}))
    endif
  endforeach
  foreach line : text.split('\n')
    if line.startswith('.Li call pvmf')
      fortran_pages += {line.split('(')[0].split(' ')[2]: page}
    endif
  endforeach
endforeach
foreach line : fs.read('../../src/library/libfpvm/fpvm.def').split('\n')
  routine = line.startswith('FORTRAN') ? line.split('(')[1].split(',')[0] : ''
  if routine != '' and routine not in aliases
    install_man(configure_file(input: 'alias.in', output: routine + '.3', configuration:
                               {'page': 'man3' / fortran_pages.get(routine, 'pvm_fortran.3')}))
  endif
endforeach

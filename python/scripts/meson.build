# Only the complete wheel has these: beside an installed PVM they would hide its programs.
foreach name : ['pvm', 'pvmd']
  fs.copyfile('launcher.py', name, install: true, install_dir: get_option('bindir'))
endforeach

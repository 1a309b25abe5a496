# The console is a task like any other: base for its own needs, else only the public interface.
console_sources = files('alias.c', 'cmds.c', 'cmds_env.c', 'cmds_host.c', 'cmds_look.c',
  'cmds_mbox.c', 'cmds_run.c', 'cmds_spawn.c', 'cmds_task.c', 'cmds_trace.c', 'cmds_vm.c',
  'cmds_wait.c', 'complete.c', 'ends.c', 'events.c', 'facts.c', 'job.c', 'lastlog.c', 'launch.c',
  'line.c', 'main.c', 'notice.c', 'out.c', 'paths.c', 'reader.c', 'record.c', 'spawnopts.c',
  'spelling.c', 'startup.c', 'text.c', 'wait.c')
console_common = files('facts.c', 'out.c', 'paths.c', 'spawnopts.c', 'text.c') # for pvmweb too

if not get_option('console').disabled()
  libedit = dependency('libedit', required: get_option('console'))
  if libedit.found()
    console_sources += files('edit.c')
  else
    console_sources += files('edit_none.c')
    warning('console without line editing, history and completion: libedit was not found')
  endif
  # The library of this tree once it is there; the interface is the same with an installed one.
  if is_variable('pvm3_dep')
    console_pvm3 = pvm3_dep
  else
    console_pvm3 = cc.find_library('pvm3', required: get_option('console'))
  endif
  if console_pvm3.found()
    pvm_console = executable('pvm', console_sources + tracer_common, c_args: os_args,
      include_directories: [src_inc, pub_inc],
      dependencies: [base_dep, trc_dep, libedit, console_pvm3], install: true,
      # Its own library, whatever else of that name the machine has.
      install_rpath: '$ORIGIN' / '..' / get_option('libdir'))
    install_data('pvm.bash', rename: 'pvm',
                 install_dir: get_option('datadir') / 'bash-completion' / 'completions')
    install_data('pvm.fish', install_dir: get_option('datadir') / 'fish' / 'vendor_completions.d')
    install_data('_pvm', install_dir: get_option('datadir') / 'zsh' / 'site-functions')
  endif
endif

# The console is a task like any other: base for its own needs, else only the public interface.
console_sources = files('alias.c', 'cmds.c', 'cmds_env.c', 'cmds_host.c', 'cmds_look.c',
  'cmds_mbox.c', 'cmds_run.c', 'cmds_spawn.c', 'cmds_task.c', 'cmds_trace.c', 'cmds_vm.c',
  'cmds_wait.c', 'complete.c', 'ends.c', 'events.c', 'inquire.c', 'job.c', 'lastlog.c', 'launch.c',
  'line.c', 'main.c', 'notice.c', 'reach.c', 'reader.c', 'record.c',
  'spelling.c', 'startup.c', 'versions.c', 'wait.c')
console_sources += files('catch.c', 'follow.c', 'inherit.c', 'lines.c', 'linked.c', 'owned.c',
  'stuck.c') # for `pvm PROGRAM`
console_sources += files('cmds_runs.c', 'runs_detached.c') # for `pvm runs`
console_sources += files('daemon_options.c', 'own_job.c', 'unqueue.c', 'cmds_settings.c')
console_sources += files('cmds_help.c', 'drain.c', 'syntax.c', 'candidates.c')
console_sources += files('overview.c', 'overview_text.c') # for status and why
console_sources += files('cmds_check.c', 'examine.c', 'trial.c', 'verdict.c') # for `pvm check`

# The part that pvmweb uses too.
console_lib = static_library('console', 'facts.c', 'out.c', 'paths.c', 'spawnopts.c', 'text.c',
  'run_text.c', tracer_common, c_args: os_args, include_directories: pub_inc,
  dependencies: [settings_dep, system_dep, trc_dep, publish_dep])
console_dep = declare_dependency(link_with: console_lib,
  dependencies: [health_dep, settings_dep, system_dep, trc_dep, publish_dep, task_dep])

if not get_option('console').disabled()
  libedit = dependency('libedit', required: get_option('console'), static: is_static)
  if libedit.found()
    console_sources += files('edit.c')
  else
    console_sources += files('edit_none.c')
    warning('console without line editing, history and completion: libedit was not found')
  endif
  pvm_console = executable('pvm', console_sources, c_args: os_args,
    dependencies: [console_dep, pool_dep, libedit], link_with: run_folder_lib,
    kwargs: task_options)
  programs += pvm_console
  foreach file, path : {'pvm.bash': 'bash-completion/completions/pvm',
                        'pvm.fish': 'fish/vendor_completions.d/pvm.fish',
                        '_pvm': 'zsh/site-functions/_pvm'}
    install_data(file, rename: path, install_dir: get_option('datadir'), install_tag: 'programs')
  endforeach
endif

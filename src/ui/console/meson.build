# The console is a task like any other: base for its own needs, else only the public interface.
console_sources = files(
  'common/alias.c', 'common/inquire.c', 'common/job.c', 'common/lastlog.c', 'common/line.c',
  'common/reader.c', 'common/shared_hosts.c', 'common/usage.c', 'common/versions.c',
  'tasks/drain.c', 'tasks/ends.c', 'tasks/events.c', 'tasks/notice.c', 'tasks/record.c',
  'tasks/lines.c', 'tasks/unqueue.c', 'tasks/wait.c',
  'status/overview.c', 'status/overview_text.c', 'status/own_job.c', 'status/reach.c',
  'checkpoint/format.c', 'checkpoint/saver.c', 'checkpoint/request.c', 'checkpoint/store.c',
  'checkpoint/holds.c', 'checkpoint/inputs.c', 'checkpoint/job_files.c', 'checkpoint/outputs.c',
  'checkpoint/rollbacks.c', 'checkpoint/search.c', '../../common/os/ignore.c',
  'check/check_facts.c', 'check/check_hosts.c', 'check/check_text.c',
  'commands/cmds.c', 'commands/cmds_check.c', 'commands/cmds_env.c', 'commands/cmds_help.c',
  'commands/cmds_host.c', 'commands/cmds_look.c', 'commands/cmds_mbox.c', 'commands/cmds_run.c',
  'commands/cmds_runs.c', 'commands/cmds_settings.c', 'commands/cmds_spawn.c',
  'commands/cmds_task.c', 'commands/cmds_trace.c', 'commands/cmds_vm.c', 'commands/cmds_wait.c',
  'commands/cmds_clean.c', 'commands/daemon_options.c', 'commands/syntax.c',
  'commands/python_jobs.c',
  'launch/allocations.c',
  'launch/catch.c', 'launch/follow.c', 'launch/inherit.c', 'launch/launch.c',
  'launch/detach.c', 'launch/options.c',
  'launch/job_hosts.c', 'tasks/linked.c', 'launch/owned.c',
  'launch/folder_copies.c', 'launch/recoveries.c',
  'launch/shared_files.c', 'launch/spawning.c', 'launch/start.c',
  'launch/stuck.c', 'launch/verdict.c', 'launch/mpirun.c', 'launch/rank_hosts.c', 'launch/ranks.c',
  'launch/web_report.c',
  'mpirun/command_line.c', 'mpirun/host_entries.c', 'mpirun/map_policy.c', 'mpirun/mapping.c',
  'mpirun/parameters.c', 'mpirun/parameter_files.c', 'mpirun/spawn_request.c',
  'restart_check/commits.c', 'restart_check/ignored.c', 'restart_check/restart_check.c',
  'restart_check/results.c', 'restart_check/texts.c', 'restart_check/trial.c',
  'restart_check/work_folder.c',
  'edit/candidates.c', 'edit/complete.c',
  'main.c', 'startup.c', '../tracer/sink.c')

# The part that pvmweb uses too.
console_lib = static_library('console', 'common/out.c', 'tasks/paths.c',
                             'tasks/spawnopts.c', 'common/text.c',
  'common/run_text.c', tracer_common, c_args: os_args, include_directories: pub_inc,
  dependencies: [settings_dep, system_dep, trc_dep, publish_dep])
console_dep = declare_dependency(link_with: console_lib,
  dependencies: [health_dep, settings_dep, system_dep, trc_dep, publish_dep, task_dep])

if not get_option('console').disabled()
  libedit = dependency('libedit', required: get_option('console'), static: is_static)
  if libedit.found()
    console_sources += files('edit/edit.c')
  else
    console_sources += files('edit/edit_none.c')
    warning('console without line editing, history and completion: libedit was not found')
  endif
  pvm_console = executable('pvm', console_sources, c_args: os_args,
    dependencies: [console_dep, durable_dep, pool_dep, leader_lock_dep, libedit],
    link_with: run_shared_lib,
    kwargs: task_options)
  programs += pvm_console
  foreach file, path : {'pvm.bash': 'bash-completion/completions/pvm',
                        'pvm.fish': 'fish/vendor_completions.d/pvm.fish',
                        '_pvm': 'zsh/site-functions/_pvm'}
    install_data(file, rename: path, install_dir: get_option('datadir'), install_tag: 'programs')
  endforeach
endif

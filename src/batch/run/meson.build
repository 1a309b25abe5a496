# The controller and the workers of `pvm run`. src/batch/runs makes the program pvm-run of them.
run_args = os_args + ['-D_DEFAULT_SOURCE']
# The part that the console uses too.
run_shared_lib = static_library('run_shared', 'util/file.c', 'util/folder.c', 'util/text.c',
                                'options/host_choice.c', 'options/host_list.c',
                                'options/hostfiles.c', 'options/launch_description.c',
                                'protocol/ask.c', 'protocol/host_marks.c',
                                'protocol/host_meaning.c',
                                'protocol/named_hosts.c', 'util/quantity.c', 'util/spelling.c',
                                'protocol/rollback_message.c',
                                'protocol/folder_client.c', 'util/slurm_job.c', 'util/sync_batch.c',
                                'util/folder_programs.c', 'options/per_host.c',
                                c_args: run_args, include_directories: [batch_inc, pub_inc],
                                dependencies: [base_dep, hostfile_dep, system_dep])
# The part that the Python package uses too.
leader_lock_lib = static_library('leader_lock', 'protocol/leader_lock.c', c_args: run_args,
                                 include_directories: pub_inc,
                          dependencies: durable_dep, pic: true)
leader_lock_dep = declare_dependency(link_with: leader_lock_lib, dependencies: durable_dep)
if have_os
  run_deps = [settings_dep, wire_dep, publish_dep, os_dep, pool_dep, task_dep, accounting_dep,
              leader_lock_dep]
  run_sources = files(
    'util/first_names.c', 'util/folder_state.c', 'util/keyset.c', 'util/median.c', 'util/rewrite.c',
    'util/outward_links.c', 'util/same_path.c',
    'util/spool.c', 'util/system.c', 'util/termseq.c', 'util/tree.c',
    'options/cells.c', 'options/field.c', 'options/unsupported.c', 'options/host_options.c',
    'options/options.c', 'options/script.c', 'options/secrets.c', 'options/separator.c',
    'options/shell.c', 'options/placeholders.c', 'options/template.c', 'options/variables.c',
    'protocol/block.c', 'protocol/channel.c', 'protocol/display.c', 'protocol/machine.c',
    'protocol/copy_records.c', 'protocol/live_run.c', 'protocol/protocol.c', 'protocol/records.c',
    'protocol/used_files.c',
    'mirror/chunker.c', 'mirror/download.c', 'mirror/hashing.c', 'mirror/incoming.c',
    'mirror/messages.c', 'mirror/mirror.c', 'mirror/pair_table.c', 'mirror/progress.c',
    'mirror/spares.c', 'mirror/turn.c', 'mirror/upload.c',
    'storing/backup_expiry.c', 'storing/backup_place.c', 'storing/failed_files.c',
    'storing/file_receiver.c', 'storing/folder_modes.c', 'storing/placement.c',
    'storing/placement_facts.c', 'storing/placement_rule.c', 'storing/replaced.c',
    'storing/result_log.c', 'storing/returned.c',
    'storing/appending.c', 'storing/write_log.c', 'storing/writers.c', 'storing/writers_rule.c',
    'watch/watch.c',
    'verdict/briefing.c', 'verdict/facts.c', 'verdict/file_identity.c', 'verdict/imports.c',
    'verdict/judge.c', 'verdict/location.c', 'verdict/ownership.c', 'verdict/packages.c',
    'verdict/sentences.c', 'verdict/witness.c',
    'files/bare_copy.c', 'files/baseline.c', 'files/collect.c', 'files/folder_copy.c',
    'files/in_place.c', 'files/intake.c', 'files/kept_links.c', 'files/loans.c',
    'files/named_code.c', 'files/named_files.c', 'files/outside_files.c', 'files/outside_places.c',
    'files/read_only.c', 'files/rollback.c', 'files/scratch.c', 'files/sender.c',
    'files/tree_place.c', 'files/uses.c',
    'plan/carry_over.c', 'plan/plan.c', 'plan/read_only_advice.c', 'plan/renewal.c',
    'plan/run_outside.c', 'plan/slurm_script.c', 'plan/snapshot.c', 'plan/stale.c',
    'protocol/launch_job.c', 'launch/launch_tree.c', 'launch/standby_copy.c',
    'launch/standby_feed.c',
    'worker/grants.c', 'worker/guard.c', 'worker/job_processes.c', 'worker/job_program.c',
    'loader/ask_program.c', 'worker/job_loading.c', 'loader/load.c',
    'worker/job_locales.c', 'loader/same_build.c',
    'worker/job_folder.c', 'worker/named_paths.c', 'worker/reattach.c',
    'worker/job_watch.c', 'worker/remains.c', 'worker/share.c',
    'worker/probe.c', 'worker/slot.c', 'worker/starter.c', 'worker/stdin_pipe.c',
    'worker/eviction.c', 'worker/way_out.c', 'worker/worker.c', 'worker/workplace.c',
    'copies/agent.c', 'copies/arrivals.c', 'copies/entry.c', 'copies/first_change.c',
    'copies/fleet.c', 'copies/host_copy.c', 'copies/live_tree.c', 'copies/offer.c',
    'copies/held_files.c', 'copies/part.c', 'copies/service.c', 'copies/visit.c',
    'copies/sharing.c', 'copies/sharing_rule.c', 'copies/site.c', 'copies/site_report.c',
    'copies/hub.c', 'copies/usage.c', 'copies/verdicts.c', 'copies/versions.c',
    'output/committer.c', 'output/last_output.c', 'output/pending_file.c',
    'output/escape.c', 'output/joblog.c', 'output/joblog_index.c', 'output/output.c',
    'output/printer.c', 'output/results.c', 'output/results_table.c', 'output/resume.c',
    'input/command.c', 'input/cutter.c', 'input/descriptor.c', 'input/feed.c', 'input/group.c',
    'input/input.c', 'input/source.c', 'input/splitter.c', 'input/table.c',
    'controller/attached.c', 'controller/controller.c', 'controller/description.c',
    'controller/notes.c', 'controller/dispatch.c', 'gateway/gateway.c',
    'controller/handover.c', 'controller/health.c', 'controller/host_folders.c',
    'controller/host_states.c', 'controller/offers.c', 'controller/takeover.c',
    'controller/pacing.c', 'gateway/readd_hosts.c', 'controller/remote.c',
    'controller/clusters.c', 'controller/cuts.c', 'gateway/recruit.c',
    'controller/run_status.c', 'controller/interruption.c', 'controller/verdicts.c')
  starter = fs.read('worker/starter.sh').replace('\\', '\\\\').replace('"', '\\"')
  configure_file(input: 'starter_text.h.in', output: 'starter_text.h',
                 configuration: {'text': starter.replace('\n', '\\n')})
  run_lib = static_library('run', run_sources, c_args: run_args, dependencies: run_deps,
                           link_with: run_shared_lib)
  run_dep = declare_dependency(link_with: run_lib, dependencies: run_deps, compile_args: run_args)
endif

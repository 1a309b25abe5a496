# pvm-run: `pvm run` with its workers, and the detached runs. A daemon finds it beside itself.
if have_os
  runs_sources = files(
    'journal/drop.c', 'journal/index.c', 'journal/known_runs.c', 'journal/outcome.c',
    'journal/lasting_proofs.c',
    'journal/registry.c', 'journal/request.c', 'journal/spec.c', 'journal/stage.c',
    'journal/remarks.c', 'journal/store.c',
    'clean/backups.c', 'clean/ended_runs.c', 'clean/leftovers.c', 'clean/sweep.c',
    'replica/awaiting.c', 'replica/journal_store.c', 'replica/primary.c', 'replica/replica.c',
    'replica/staged_folder.c',
    'query/child_channel.c', 'query/query_server.c', 'query/remote_query.c', 'query/replay.c',
    'query/run_client.c', 'query/checkpoint_request.c',
    'results/answer.c', 'results/conflicts.c', 'results/fetch.c', 'results/manifest.c',
    'results/render.c',
    'results/judging.c', 'results/verify.c', 'results/latest_checkpoint.c',
    'verbs/after.c', 'verbs/history.c', 'verbs/job_list.c', 'verbs/launch.c', 'verbs/resend.c',
    'verbs/restart.c', 'verbs/session.c', 'verbs/steer.c', 'verbs/summary.c', 'verbs/survey.c',
    'verbs/packer.c', 'verbs/push.c', 'verbs/verbs.c')
  runs_lib = static_library('runs', runs_sources, dependencies: run_dep)
  runs_dep = declare_dependency(link_with: runs_lib, dependencies: run_dep)
  programs += executable('pvm-run', 'main.c', dependencies: runs_dep, kwargs: task_options)
endif

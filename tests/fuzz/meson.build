# Every build replays each harness over its corpus, mutations of it, and seeded inputs. With
# -Dfuzz=true (clang) each is also a libFuzzer program for tools/variant.sh.
fuzz_console = files('../../src/ui/console/common/alias.c', '../../src/ui/console/common/job.c',
                     '../../src/ui/console/common/line.c', '../../src/ui/console/tasks/spawnopts.c')
fuzz_inc = [src_inc, pub_inc, tap_inc, include_directories('../..', '../unit/daemon/core')]
harnesses = { # dependency, more sources, libraries, rounds of made-up inputs
  'account': [resources_dep, [], [], '5000'],
  'answer': [core_dep, [], [], '100000'],
  'carry': [carry_dep, [], [], '20000'],
  'checkpoint': [durable_dep, files('../../src/ui/console/checkpoint/format.c'), [], '8000'],
  'checkpoint_files': [[wire_dep, system_dep, settings_dep],
                       files('../../src/ui/console/checkpoint/inputs.c',
                             '../../src/ui/console/checkpoint/outputs.c'),
                       [run_shared_lib], '5000'],
  'client': [client_dep, [], [], '100000'],
  'deploy': [deploy_dep, [], [], '20000'],
  'detect': [detect_dep, [], [], '100000'],
  'direct': [direct_dep, [], [], '100000'],
  'fabric': [fabric_dep, [], [], '100000'],
  'console_line': [base_dep, fuzz_console, [], '50000'],
  'fences': [client_dep, [], [], '10000'],
  'frame': [wire_dep, files('../../src/daemon/pvmd/agent/frame_body.c'), [], '100000'],
  'hostfile': [core_dep, [], [], '50000'],
  'job_ranges': [jobs_dep, [], [], '20000'],
  'link_frames': [link_dep, [], [], '100000'],
  'link_mesh': [toycrypto_dep, [], [], '1000'],
  'log': [log_dep, [], [], '20000'],
  'report': [base_dep, [], [], '100000'],
  'machine': [core_dep, [], [core_fake], '1000'],
  'msgs': [wire_dep, [], [], '100000'],
  'owner': [[system_dep, wire_dep], files('../../src/ui/console/tasks/linked.c'), [], '20000'],
  'packf': [client_dep, [], [], '50000'],
  'ps': [base_dep, files('../../src/common/system/posix/proctable.c'), [], '20000'],
  'run_report': [jobs_dep, [], [], '20000'],
  'setting': [base_dep, [], [], '3000'],
  'shm_ring': [shm_dep, [], [], '100000'],
  'slurm': [pool_dep, [], [], '20000'],
  'trace': [trc_dep, [], [], '50000'],
  'web_request': [base_dep, files('../../src/ui/web/request.c'), [], '50000'],
  'node': [core_dep, [], [core_fake], '1000'],
}
if is_variable('run_dep')
  harnesses += {'run': [run_dep, [], [], '20000'], 'run_script': [run_dep, [], [], '5000'],
                'journal': [runs_dep, [], [], '20000'],
                'journal_index': [runs_dep, [], [], '20000']}
endif
if is_variable('fs_dep')
  harnesses += {'directory': [fs_dep, [], [], '20000'], 'software': [fs_dep, [], [], '20000']}
endif
replay_main = static_library('replay', 'replay.c', c_args: os_args, include_directories: fuzz_inc,
                             dependencies: base_dep)
foreach name, parts : harnesses
  sources = [files(name + '.c')] + parts[1]
  corpus = run_command('find', meson.current_source_dir() / 'corpus' / name, '-type', 'f',
                       check: false).stdout().strip()
  replay = executable('replay_' + name, sources, c_args: os_args,
                      objects: replay_main.extract_objects('replay.c'),
                      include_directories: fuzz_inc, link_with: parts[2],
                      dependencies: [parts[0], base_dep])
  test('replay_' + name, replay, suite: 'fuzz', protocol: 'tap', timeout: 120,
       args: [parts[3]] + (corpus == '' ? [] : corpus.split('\n')))
  if get_option('fuzz')
    executable('fuzz_' + name, sources, c_args: os_args, link_args: '-fsanitize=fuzzer',
               include_directories: fuzz_inc, link_with: parts[2],
               dependencies: [parts[0], base_dep])
  endif
endforeach

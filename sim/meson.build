# The tests of links use the toy ciphers too.
toycrypto_dep = declare_dependency(include_directories: include_directories('..'),
  link_with: static_library('toycrypto', 'toycrypto.c', include_directories: '..',
                            dependencies: link_dep),
  dependencies: link_dep)

# All but main.c is a library, so that tests in C can use it. It links only pure layers.
if is_variable('core_dep') and is_variable('link_dep') and is_variable('client_dep')
  sim_lib = static_library('simulator',
    files('attach.c', 'barrier.c', 'barrier_call.c', 'barrier_cost.c', 'carrier.c', 'collective.c',
      'context.c', 'detached.c', 'fault.c', 'group.c', 'host.c', 'mbox.c', 'net.c', 'outage.c',
      'message_text.c', 'page.c', 'plans.c', 'processor.c',
      'pool.c', 'proc.c', 'program.c', 'promise.c', 'promise_host.c', 'random_faults.c',
      'scale.c', 'script.c', 'shell.c', 'soak.c', 'spawn.c', 'starter.c',
      'ssh.c', 'swarm.c', 'task.c', 'team.c', 'team_check.c', 'team_member.c',
      'trace.c', 'watchdog.c', 'workload.c', 'world.c', '../tests/lib/core_probe.c'),
    include_directories: [src_inc, include_directories('..')],
    dependencies: [core_dep, toycrypto_dep, carry_dep, client_dep, collective_dep, durable_dep,
                   jobs_dep, shm_dep, team_dep])
  sim_dep = declare_dependency(link_with: sim_lib,
    include_directories: [src_inc, include_directories('..')],
    dependencies: [core_dep, toycrypto_dep, carry_dep, client_dep, collective_dep, durable_dep,
                   jobs_dep, shm_dep, team_dep])
  pvmsim = executable('pvmsim', 'main.c', 'seeds.c', dependencies: sim_dep)
endif

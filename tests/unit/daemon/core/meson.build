# A tiny shell (fake.c) drives node_step(); one program for each subject.
probe_inc = include_directories('../../../..') # for sim/probe.h
core_fake = static_library('core_fake', 'drawn.c', 'fake.c', 'fake_effects.c', 'fake_requests.c',
                           '../../../lib/core_probe.c', dependencies: core_dep,
                           include_directories: [src_inc, probe_inc])
foreach name : ['answer', 'hostfile', 'host', 'place', 'task', 'sender', 'enrol', 'spawn', 'route',
                'backlog', 'retire',
                'mcast_chain',
                'mcast', 'flow', 'notify', 'output', 'info', 'add', 'delete', 'member', 'halt',
                'join', 'machine', 'memory', 'share', 'mbox', 'command', 'mailbox',
                'voters', 'lost', 'leave', 'group', 'pending_barrier', 'groups', 'context',
                'service', 'tracing', 'inquiry', 'holders', 'owner', 'node_state',
                'laptop', 'addresses', 'occupant', 'team', 'sources', 'demands']
  if fs.exists(name + '_test.c')
    test('core_' + name, executable('core_' + name + '_test', name + '_test.c',
         include_directories: [tap_inc, probe_inc], link_with: core_fake,
         dependencies: [core_dep, o0]),
         suite: 'unit', protocol: 'tap', timeout: 120)
  endif
endforeach

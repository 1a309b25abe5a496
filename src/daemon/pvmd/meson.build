have_pvmd = have_os and have_crypto
if have_pvmd
  pvmd_sources = files(
    'common/arch.c', 'common/bound_child.c', 'common/signal_probe.c', 'common/node_channel.c',
    'common/node_listener.c', 'common/proxy.c', 'common/tunnel.c',
    'watchdog/watchdog.c', 'watchdog/watchdog_process.c',
    'agent/fd_broker.c', 'agent/node_agent.c', 'agent/node_dial.c', 'agent/notices.c',
    'agent/placeholder.c', 'agent/body_receiver.c', 'agent/body_sender.c', 'agent/body_store.c',
    'agent/frame_body.c', 'agent/task_conns.c',
    'state/config.c', 'state/daemon.c', 'state/daemonize.c', 'state/own_scope.c',
    'state/poolconf.c', 'state/supervise.c', 'state/token.c',
    'state/path_errand.c',
    'state/program_holds.c',
    'carry/incoming.c', 'carry/carrier.c', 'carry/carriers.c', 'carry/handover.c',
    'carry/login.c', 'carry/paths.c', 'carry/stream.c',
    'conns/barrier.c', 'conns/conn.c', 'conns/conns.c', 'conns/share.c', 'conns/share_in.c',
    'conns/share_out.c',
    'nodes/allocation.c', 'nodes/batch.c', 'nodes/node_launcher.c',
    'nodes/pool.c', 'nodes/pool_check.c', 'nodes/pool_state.c', 'nodes/remote_node.c',
    'nodes/remote_placeholder.c', 'nodes/extra.c', 'nodes/scheduler.c', 'nodes/sizing.c',
    'hosts/bundle_cache.c', 'hosts/bundle_file.c', 'hosts/bundle_make.c', 'hosts/deploy.c',
    'hosts/bundle_libc.c', 'hosts/launcher.c',
    'hosts/hosts.c',
    'hosts/lookup.c', 'hosts/own_addresses.c', 'hosts/peers.c',
    'hosts/token_join.c', 'hosts/visit.c',
    'tasks/descendants.c', 'tasks/folder_entry.c',
  'tasks/look.c', 'tasks/owned.c',
    'tasks/program_cache.c', 'tasks/program_search.c', 'tasks/programs.c', 'tasks/samples.c',
    'tasks/own_library.c', 'tasks/users_software.c',
    'tasks/offers.c', 'tasks/rank_libraries.c', 'tasks/other_build.c', 'tasks/sent_locales.c',
    'tasks/program_fit.c', 'tasks/program_lend.c', 'tasks/program_question.c', 'tasks/tasks.c',
    'daemon_signals.c', 'loop.c', 'names.c', 'profile.c', 'rejoin.c', 'succession.c',
    'upgrade.c')
  pvmd_args = os_args + (platform == 'linux' ? [] : ['-D_DEFAULT_SOURCE'])
  pvmd_deps = [base_dep, wire_dep, link_dep, carry_dep, log_dep, core_dep, crypto_dep, os_dep,
               direct_dep, deploy_dep, settings_dep, share_dep, accounting_dep]
  configure_file(input: 'root.h.in', output: 'root.h',
                 configuration: {'root': get_option('pvm_root'), 'libdir': get_option('libdir')})
  pvmd_lib = static_library('pvmd', pvmd_sources, c_args: pvmd_args + embed_args,
                            include_directories: daemon_inc,
    dependencies: pvmd_deps)
  pvmd_dep = declare_dependency(link_with: pvmd_lib,
    dependencies: pvmd_deps)
  # A packet passes dozens of small functions. They are compiled once more, so that they inline.
  packet_sources = link_sources + files('../../common/base/map.c', '../../common/base/mem.c',
                                        '../../common/wire/rw.c')
  # As a copy on a host without PVM it finds its libraries there: src/daemon/deploy/portable.h.
  in_bundle = {'build_rpath': origin / 'lib', 'install_rpath': origin / 'lib'}
  pvmd_exe = executable('pvmd', files('main.c'), can_lto ? packet_sources : [],
                        c_args: pvmd_args + (can_lto ? lto_args + ['-O3'] : []),
                        dependencies: [pvmd_dep, declare_dependency(link_args: lto_args)],
                        kwargs: program_options + (is_static ? {} : in_bundle))
  programs += pvmd_exe
endif

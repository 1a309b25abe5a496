uv_dep = dependency(is_static ? ['libuv-static', 'libuv'] : 'libuv', version: '>=1.30',
                    required: get_option('daemon'), static: is_static)
have_os = uv_dep.found()
if have_os
  os_deps = [settings_dep, system_dep, uv_dep]
  # Only its header is used: see digest.c.
  xxhash_dep = dependency('libxxhash', version: '>=0.8').partial_dependency(compile_args: true)
  os_lib = static_library('os', files('child.c', 'clock.c', 'command.c', 'dir.c', 'errand.c',
    'dirwatch.c', 'expand.c', 'fds.c', 'freezer.c', 'limits.c', 'logfile.c', 'loop.c',
    'outqueue.c', 'presence.c', 'resolve.c', 'session.c', 'spill.c', 'spill_process.c',
    'spawn.c', 'starter.c', 'starter_manual.c', 'starter_ssh.c', 'stream.c', 'udp.c',
    'cache.c', 'child_find.c', 'child_request.c', 'ignore.c', 'inventory.c',
    'digest.c', 'file_digest.c', 'inventory_listing.c', 'old_digest.c',
    'fitted.c', 'program_files.c', 'program_owner.c', 'revalidate.c', 'node_notice.c',
    'locale_files.c', 'rank_files.c', 'software_files.c', 'ssh_identities.c', 'ssh_keys.c',
    'udp_batch.c', 'unixsock.c', 'watchpid.c', 'child_input.c', 'linger.c', 'process_attributes.c'),
    link_whole: load_hook_lib,
    c_args: os_args + (platform == 'linux' ? [] : ['-D_DEFAULT_SOURCE']),
    include_directories: common_inc, dependencies: [os_deps, xxhash_dep])
  os_dep = declare_dependency(link_with: os_lib, include_directories: common_inc,
                              dependencies: os_deps)
endif

# pvm-fs: serves the user's files through FUSE. It is a program of its own, so that nothing else
# needs libfuse.
fuse_option = get_option('fuse').require(have_os and platform == 'linux',
                                         error_message: 'pvm-fs needs the daemon and Linux')
fuse_dep = dependency('fuse3', version: '>=3.10', required: fuse_option, static: is_static,
                      include_type: 'system')
if fuse_dep.found()
  fs_sources = files(
    'common/holder.c', 'common/peer.c', 'common/session.c',
    'directory/agent.c', 'directory/anchor.c', 'directory/appends.c', 'directory/calls.c',
    'directory/contents.c', 'directory/handles.c', 'directory/messages.c', 'directory/moves.c',
    'directory/nodes.c', 'directory/operations.c', 'directory/scope.c', 'directory/server.c',
    'directory/store.c',
    'software/agent.c', 'software/blocks.c', 'software/choice.c', 'software/anchor.c',
    'software/listings.c', 'software/messages.c', 'software/own.c', 'software/requests.c',
    'software/server.c', 'software/settings.c', 'software/tree.c')
  fs_lib = static_library('fs', fs_sources, dependencies: [run_dep, fuse_dep])
  fs_dep = declare_dependency(link_with: fs_lib, dependencies: [run_dep, fuse_dep])
  programs += executable('pvm-fs', 'main.c', dependencies: fs_dep, kwargs: task_options)
elif not fuse_option.disabled()
  warning('hosts cannot use your software or one directory: libfuse 3 was not found ' +
          '(Debian: libfuse3-dev)')
endif

# pvmweb: the command `pvm web`. It is a program of its own, so nothing else needs an HTTP library.
web_option = get_option('web').require(have_os, error_message: 'pvm web needs the daemon')
microhttpd = dependency('libmicrohttpd', version: '>=0.9.71', required: web_option,
                        static: is_static)
if microhttpd.found()
  programs += executable('pvmweb', 'access.c', 'actions.c', 'address.c', 'answers.c', 'findings.c',
    'hosts.c', 'main.c', 'model.c', 'mpi_runs.c', 'page_files.c', 'recorder.c', 'request.c',
    'runs.c', 'server.c', 'stored.c', 'waits.c', c_args: os_args + embed_args, kwargs: task_options,
    dependencies: [console_dep, os_dep, microhttpd], link_with: run_shared_lib)
elif not web_option.disabled()
  warning('no `pvm web`: libmicrohttpd was not found (Debian: libmicrohttpd-dev)')
endif

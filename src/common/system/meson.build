# Each need has a header. NEED.c has the code for all systems. The rest is in NEED.c of this
# system's folder, or else of posix/.
system_needs = ['affinity', 'alarm', 'allocator', 'allowance', 'caches', 'capture', 'children',
  'datagrams', 'descriptors', 'disk', 'doorbell', 'gpus', 'library', 'logout', 'machine', 'memfile',
  'passing', 'peer', 'proctable', 'rand', 'scheduling', 'self', 'signals', 'start', 'tcp', 'traits',
  'waitset', 'wakeup', 'word', 'freed', 'netif', 'step', 'mapped_file',
  'changes', 'file', 'filesystem', 'folder_mark', 'open_file', 'own_files', 'private_mount', 'walk',
  'fuse_device', 'served_file', 'peer_memory', 'record_file']

is_on_linux = host_machine.system() == 'linux'
system_sources = []
posix_sources = [] # for the tests
foreach need : system_needs
  file = need + '.c'
  common = fs.exists(file) ? files(file) : []
  posix = fs.exists('posix' / file) ? files('posix' / file) : []
  own = platform / file
  system_sources += [common, fs.exists(own) ? files(own) : posix]
  posix_sources += [common, posix]
endforeach
if platform == 'linux'
  system_sources += files('linux/gpu_files.c', 'linux/nvml.c')
endif
# Single functions that posix/ keeps apart, so that darwin/ and bsd/ can replace them alone.
foreach file : ['closing.c', 'memory_use.c', 'peer_pid.c', 'proc_files.c']
  if platform != 'linux'
    system_sources += files((fs.exists(platform / file) ? platform : 'posix') / file)
  endif
  posix_sources += files('posix' / file)
endforeach
if platform == 'linux'
  system_sources += files('linux/scope.c')
endif
# The recorder of open_hook.h. Its library, in src/mpi, shares |open_sources| with the watcher.
have_recorder = platform == 'linux' and cc.sizeof('void *') == 8
posix_sources += files('posix/open_attach.c')
if have_recorder
  open_sources = files('linux/open_calls.c', 'linux/open_names.c', 'linux/open_notes.c',
                       'linux/open_program.c', 'linux/open_view.c')
  system_sources += open_sources + files('linux/open_attach.c', 'linux/open_watched.c',
                                         'linux/open_tracer.c', 'linux/open_watcher.c')
else
  system_sources += files('posix/open_attach.c')
endif
# The libraries of load_hook.h. Before glibc 2.34, dlsym() is in libdl. dlopen() needs a tail call.
if platform == 'linux'
  hook_options = {'include_directories': common_inc, 'implicit_include_directories': false,
    'c_args': ['-D_GNU_SOURCE', '-fno-stack-protector', '-fno-sanitize=all', '-fno-builtin', '-O2',
               '-foptimize-sibling-calls'],
    'link_args': ['-nostdlib', '-s', '-Wl,-Bsymbolic'] +
                 (glibc_minor == '' ? [] : ['-Wl,--no-as-needed', '-l:libdl.so.2']),
    'override_options': ['b_sanitize=none', 'b_coverage=false', 'b_lto=false']}
  hook = shared_module('hook', 'linux/hook_library.c', kwargs: hook_options)
  stub = shared_module('stub', 'linux/stub_library.c', c_args: '-fno-sanitize=all',
    link_args: ['-nostdlib', '-s', '-Wl,--build-id,-z,norelro'], # elf_fit() replaces the note
    override_options: ['b_sanitize=none', 'b_coverage=false', 'b_lto=false'])
  # A source can wait for a generated file, but not for a library.
  hook_sources = files('linux/load_hook.c')
  foreach library : [hook, stub]
    hook_sources += custom_target(input: library, output: library.name() + '.bin',
                                  command: ['cp', '@INPUT@', '@OUTPUT@'])
  endforeach
else
  hook_sources = files('posix/load_hook.c')
endif
load_hook_lib = static_library('load_hook', hook_sources, include_directories: common_inc,
  c_args: embed_args + ['--embed-dir=' + meson.current_build_dir()])
system_lib = static_library('system_layer', system_sources, include_directories: common_inc,
                            pic: true,
  gnu_symbol_visibility: 'hidden', implicit_include_directories: false,
  c_args: os_args + (is_on_linux ? ['-D_GNU_SOURCE'] : ['-D_DEFAULT_SOURCE']))
# Before glibc 2.34 threads and the loader are libraries of their own, as shm_open() is on NetBSD.
system_dep = declare_dependency(link_with: system_lib, link_args: is_bsd ? '-lrt' : [],
                                dependencies: [base_dep, dependency('threads'), dependency('dl')])

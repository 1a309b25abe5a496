# Processes that share memory, of which one dies at a marked point or is hostile. The code of
# src/transport/shm has its points here; src/transport/share is the same, linked to it.
peers_lib = static_library('peers',
  files('peers.c', '../../src/transport/share/segment.c'),
  c_args: os_args + ['-DSHM_POINTS'], include_directories: src_inc,
  link_with: shm_points_lib, dependencies: [settings_dep, system_dep])
test('kill_pair',
     executable('kill_pair', files('kill_pair.c'), c_args: os_args + ['-DSHM_POINTS'],
                include_directories: [src_inc, tap_inc],
                link_with: [peers_lib, shm_points_lib], dependencies: base_dep),
     suite: 'kill', protocol: 'tap', timeout: 300)
test('hostile',
     executable('hostile', files('hostile.c'), c_args: os_args + ['-DSHM_POINTS'],
                include_directories: [src_inc, tap_inc],
                link_with: [peers_lib, shm_points_lib], dependencies: base_dep),
     suite: 'kill', protocol: 'tap', timeout: 120)
foreach name : ['kill_pair', 'hostile']
  executable(name + '_planted', files(name + '.c', 'planted.c'),
             c_args: os_args + ['-DSHM_POINTS', '-Dshm_pair_send=planted_send'],
             include_directories: [src_inc, tap_inc], link_with: [peers_lib, shm_points_lib],
             dependencies: base_dep)
endforeach
# hostile under the sanitizers, in every build where the compiler has them.
sanitize = ['-fsanitize=address,undefined', '-fno-sanitize-recover=all']
if get_option('b_sanitize') == 'none' and cc.links('int main(void) { return 0; }', args: sanitize)
  hostile_asan = executable('hostile_asan', files('hostile.c', 'peers.c',
    '../../src/transport/share/segment.c', '../../src/common/base/buf.c',
    '../../src/common/base/check.c', '../../src/common/base/mem.c', '../../src/common/base/rng.c',
    '../../src/common/base/str.c'), shm_sources,
    c_args: os_args + sanitize + ['-DSHM_POINTS', '-O1'], link_args: sanitize,
    include_directories: [src_inc, tap_inc], dependencies: [settings_dep, system_dep])
  test('hostile_asan', hostile_asan, suite: 'kill', protocol: 'tap', timeout: 240)
endif

link_sources = files('acks.c', 'congestion.c', 'contact.c', 'credit.c', 'exchanges.c', 'frame.c',
  'handshake.c', 'hellos.c', 'inlane.c', 'link.c', 'link_flows.c', 'link_handshake.c',
  'link_paths.c', 'link_receive.c', 'link_relay.c', 'link_dormant.c',
  'link_send.c', 'loss.c', 'mesh.c', 'mtu.c', 'noise.c', 'outlane.c', 'pacer.c', 'ranges.c',
  'replay.c', 'rtt.c', 'session.c')
link_lib = static_library('link', link_sources, include_directories: transport_inc, pic: true)
link_dep = declare_dependency(link_with: link_lib, include_directories: transport_inc,
                              dependencies: [base_dep, wire_dep])

# The conversions are loops over whole messages: worth the vector code that -O3 makes of them.
client_xdr_lib = static_library('client_xdr', files('xdr.c'), include_directories: library_inc,
  pic: true, override_options: ['optimization=3'], gnu_symbol_visibility: 'hidden')
client_sources = files('bufs.c', 'direct.c', 'group.c', 'handlers.c', 'life.c', 'manager.c',
                       'match.c', 'mbox.c', 'msg.c', 'opts.c', 'out.c', 'pack.c', 'packf.c',
                       'queue.c', 'queue_index.c', 'reason.c', 'receipt.c', 'refuse.c', 'request.c',
                       'parts.c', 'relayed.c', 'roll.c', 'send.c',
                       'seq.c', 'thread.c', 'timeout.c', 'tokens.c', 'upload.c', 'view.c',
  'trace.c', 'bypass.c', 'forget.c', 'membership.c', 'tid_set.c', 'fence.c', 'marks.c',
  'debt.c', 'hold.c', 'cause.c', 'chain.c', 'label.c', 'halves.c')
client_lib = static_library('client', client_sources, include_directories: library_inc, pic: true,
  objects: client_xdr_lib.extract_all_objects(recursive: false))
client_dep = declare_dependency(link_with: client_lib, include_directories: library_inc,
                                dependencies: wire_dep)

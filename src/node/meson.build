node_sources = files('admission.cpp', 'cluster.cpp', 'events.cpp', 'fork.cpp', 'former_member.cpp',
  'inquiries.cpp', 'lone_cluster.cpp', 'memory_of_cluster.cpp', 'messages.cpp', 'node.cpp', 'peer_book.cpp',
  'ring_adoption.cpp', 'rooms.cpp', 'start.cpp', 'status.cpp')

# One library with the six modules that only the node calls, for the same reason as the protocols'.
node_planted = [expiry_planted, health_planted, erasure_planted, admin_planted, feed_planted, sites_planted]
node_sound = static_library('node_sound', expiry_sources, health_sources, erasure_sources, admin_sources,
  node_sources,
  build_by_default: false, dependencies: protocols)
node_lib = static_library('node', node_planted,
  objects: [node_sound.extract_all_objects(recursive: false), sites_sound.extract_all_objects(recursive: false)],
  cpp_args: callback_args, dependencies: protocols)
node = declare_dependency(link_with: node_lib, dependencies: protocols)

topology_sources = files(
  'cluster_record.cpp', 'epoch_watch.cpp', 'founder.cpp', 'founding.cpp', 'imbalance.cpp', 'intent.cpp', 'joiner.cpp', 'joiners.cpp', 'new_lineage.cpp', 'participant.cpp', 'proposer.cpp',
  'register.cpp', 'ring_book.cpp', 'secret_rollover.cpp')
topology_planted = files('acceptor.cpp', 'conductor.cpp', 'incarnation.cpp', 'voter_watch.cpp')
topology_sound = static_library('topology_sound', topology_sources, build_by_default: false,
  include_directories: src_include, dependencies: [fmt, port])
topology_lib = static_library('topology', topology_planted, objects: topology_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [fmt, port])
topology = declare_dependency(link_with: topology_lib, include_directories: src_include, dependencies: [port])

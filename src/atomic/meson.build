atomic_sources = files('ceiling.cpp', 'receipt_cache.cpp', 'receipt_gaps.cpp', 'receipt_log.cpp', 'round.cpp',
  'router.cpp', 'service.cpp')
atomic_planted = files('acceptor.cpp', 'handover.cpp', 'operations.cpp', 'proposer.cpp', 'register.cpp', 'sync.cpp')
atomic_sound = static_library('atomic_sound', atomic_sources, build_by_default: false,
  include_directories: src_include, dependencies: [port, fmt])
atomic_lib = static_library('atomic_keys', atomic_planted, objects: atomic_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, fmt])
atomic = declare_dependency(link_with: atomic_lib, include_directories: src_include, dependencies: [port])

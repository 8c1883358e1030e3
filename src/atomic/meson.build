atomic_sources = files('ceiling.cpp', 'receipts.cpp', 'retired_receipts.cpp', 'router.cpp', 'service.cpp',
  'subscriptions.cpp', 'watches.cpp')
atomic_planted = files('acceptor.cpp', 'batch.cpp', 'clock_guard.cpp', 'handover.cpp', 'operations.cpp', 'proposer.cpp',
  'register.cpp', 'round.cpp', 'sync.cpp')
atomic_sound = static_library('atomic_sound', atomic_sources, build_by_default: false,
  include_directories: src_include, dependencies: [port, fmt])
atomic_lib = static_library('atomic_keys', atomic_planted, objects: atomic_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, fmt])
atomic = declare_dependency(link_with: atomic_lib, include_directories: src_include, dependencies: [port])

repair_sources = files('backoff.cpp', 'descent.cpp', 'exchange.cpp', 'hint_flows.cpp', 'look.cpp', 'looks.cpp', 'marks.cpp', 'peer_views.cpp', 'repair.cpp',
  'repair_findings.cpp', 'responder.cpp', 'scrub.cpp', 'trees.cpp')
repair_planted = files('gaps.cpp', 'reaper.cpp')
repair_sound = static_library('repair_sound', repair_sources, build_by_default: false,
  include_directories: src_include, dependencies: [port, causal, transfer])
repair_lib = static_library('repair', repair_planted, objects: repair_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, causal, transfer])
repair = declare_dependency(link_with: repair_lib, include_directories: src_include, dependencies: [port, causal, transfer])

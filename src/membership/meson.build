membership_sources = files(
  'bounds.cpp', 'flap_detector.cpp', 'config.cpp', 'courier.cpp', 'dissemination.cpp', 'rumours.cpp', 'members.cpp',
  'membership.cpp', 'precedence.cpp', 'probe.cpp', 'push_pull.cpp', 'relay.cpp', 'rotation.cpp', 'stranger.cpp',
  'suspicion.cpp', 'view.cpp')
membership_planted = files('outreach.cpp', 'self.cpp')
membership_sound = static_library('membership_sound', membership_sources, build_by_default: false,
  include_directories: src_include, dependencies: [port, fmt])
membership_lib = static_library('membership', membership_planted, objects: membership_sound.extract_all_objects(recursive: false),
  include_directories: src_include, dependencies: [port, fmt])
membership = declare_dependency(link_with: membership_lib, include_directories: src_include, dependencies: [port, fmt])

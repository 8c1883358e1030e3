membership_sources = files(
  'flap_detector.cpp', 'config.cpp', 'courier.cpp', 'dissemination.cpp', 'rumours.cpp', 'members.cpp',
  'precedence.cpp', 'probe.cpp', 'push_pull.cpp', 'relay.cpp', 'rotation.cpp', 'stranger.cpp',
  'former_members.cpp', 'node_names.cpp', 'suspicion.cpp', 'view.cpp')
membership_planted = files('membership.cpp', 'outreach.cpp', 'self.cpp')
